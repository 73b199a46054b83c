#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds the archive for arm64 and amd64 in a container of Debian 13, and forms a cluster of both.
# The base image comes from debootstrap.

. "${top_srcdir:?}/tests/install/lib.sh"
. "$top_srcdir/tests/install/engine.sh"
: "${cache:?}" "${work:?}"

import_image() { tar -c -C "$work/trixie" --exclude='./var/lib/apt/lists/*' . | engine import -q - localhost/base; }

# apt needs this machine's network, and the volumes keep the libraries for the next run.
mkdir -p "$work/bin" "$cache/musl-amd64" "$cache/musl-arm64"
cat >"$work/bin/podman" <<WRAPPER
#!/bin/sh
shift
exec $(command -v podman) --root "$work/engine/root" --runroot /run/engine run --pull never --network host \\
	-v "$cache/musl-amd64:/kith/build-musl" -v "$cache/musl-arm64:/kith/build-musl-aarch64-linux-gnu" "\$@"
WRAPPER
chmod +x "$work/bin/podman"

new_debian trixie trixie
need "a bare Debian 13 becomes an image" import_image
need "git clone" git clone -q "$top_srcdir" "$work/trixie/root/source"
for machine in arm64 amd64; do
	need "the archive for $machine builds there" env PATH="$work/bin:$PATH" \
		sh "$work/trixie/root/source/contrib/dist/archive" --image localhost/base $machine
done
need "a host gets qemu" prepare trixie 'apt-get install -y --no-install-recommends qemu-user file'
boot trixie 1 sleep infinity
check "both archives have the clone's version" on trixie "
	for machine in aarch64 x86_64; do
		ls source/build-archive/kith-$(sh "$work/trixie/root/source/contrib/dist/deb-version")-linux-\$machine.tar.gz
	done"
check "the three programs are for arm64, and have build ids" on trixie '
	tar xzf source/build-archive/*-aarch64.tar.gz
	test $(file kith/*bin/* kith/libexec/kith/kith-check | grep -c "aarch64.*static-pie.*BuildID") = 3'
need "the archive for amd64 installs, and runs an HTTP check" on trixie '
	source/build-archive/kith/install; kith init prod --seed 192.0.2.1
	kithd -o http.listen=127.0.0.1:5485 >log 2>&1 &
	kith wait ready --for 1m; kith register page:5484 --check-http http://127.0.0.1:5485/
	kith wait "service page==1" --for 1m'
check "an arm64 member joins, and each member lists the other's service" on trixie '
	arm="qemu-aarch64 kith/bin/kith --socket /root/arm.sock"
	kith admit arm | $arm join - --state /root/arm
	qemu-aarch64 kith/sbin/kithd --state /root/arm --socket /root/arm.sock -o dns.listen= \
		-o network.listen=192.0.2.1:5494 >arm.log 2>&1 &
	$arm wait "service page==1" --for 1m; $arm register web:80; kith wait "service web==1" --for 1m'
done_testing
