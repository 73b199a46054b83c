#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs the first recipe of kith-containers(7) as printed, under Debian's Docker in a private network.
# The image is BusyBox, so no registry is asked.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${tap_failed:?}"
programs=$top_srcdir/build-check-docker
page=$top_srcdir/man/kith-containers.7

# As process 1 of a namespace, the test leaves no process and no mount behind.
if [ $$ -ne 1 ]; then
	if ! unshare --mount --pid --net --fork true 2>/dev/null; then
		skip "the recipe runs under Docker" "this needs root and namespaces"
		done_testing
		exit
	fi
	sh "$top_srcdir/contrib/dist/unpack.sh" "$programs" docker.io busybox-static >&2 || exit 99
	work=$(mktemp -d) || exit 99
	unshare --mount-proc --net --pid --kill-child sh "$0" "$work"
	status=$?
	rmdir "$work" /sys/fs/cgroup/"kith-${work##*/}" /sys/fs/cgroup/*/"kith-${work##*/}" 2>/dev/null
	exit $status
fi

work=$1
PATH=$work/bin:${top_builddir:?}:$programs/bin:$PATH:/usr/sbin
needs_tools "the recipe runs under Docker" dnsmasq curl iptables-nft
mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs "$work" && cd "$work" || exit 99
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY KITH_VIA
export KITH_SOCKET="$work/dock.sock" DOCKER_CONFIG="$work/client"

until_true() {
	deadline_s=$(($(date +%s) + 60))
	until "$@" >/dev/null 2>&1; do
		[ "$(date +%s)" -lt $deadline_s ] || { "$@"; return; }
		sleep 0.2
	done
}
on_peer() { ip netns exec peer env KITH_SOCKET="$work/peer.sock" "$@"; }
inside() { docker exec "$(docker ps -q)" /busybox "$@"; }

add_network() {
	ip link set lo up && ip netns add peer && ip link add eth0 up type veth peer name eth0 netns peer &&
		ip addr add 192.0.2.2/24 dev eth0 && ip route add default dev eth0 &&
		on_peer sh -ec 'ip link set lo up; ip link set eth0 up; ip addr add 192.0.2.1/24 dev eth0'
}

# The server listens only once the file /go exists. As process 1 it would ignore SIGTERM.
add_image() {
	mkdir image && cp "$programs/bin/busybox" image/ && echo page >image/index.html &&
		echo 'until /busybox test -e /go; do /busybox sleep 0.1; done; exec /busybox httpd -f' >image/webd &&
		tar -c -C image . | docker import -c 'CMD ["/busybox", "sh", "/webd"]' - web
}

start_docker() {
	mkdir bin && cp "$programs/usr/bin/tini-static" bin/docker-init &&
		printf '#!/bin/sh\nXTABLES_LIBDIR=%s exec iptables-nft "$@"\n' \
			"$(find "$programs/usr/lib" /usr/lib -type d -name xtables | head -n 1)" >bin/iptables &&
		chmod +x bin/iptables && echo "{\"deprecated-key-path\": \"$work/key.json\"}" >docker.json || return
	# containerd writes to /opt.
	unshare --mount sh -c 'mount -t tmpfs tmpfs /opt && exec dockerd "$@"' - --config-file docker.json \
		--data-root "$work/data" --storage-driver vfs --cgroup-parent "/kith-${work##*/}" >docker.log 2>&1 &
	until_true docker info
}

start_cluster() {
	kith -q init prod --no-member --seed 192.0.2.1 </dev/null && : >kith.conf || return
	for name in peer dock; do
		kith -q admit $name | kith -q join - --state $name || return
	done
	on_peer kithd -c kith.conf --state peer --socket "$work/peer.sock" >peer.log 2>&1 &
	kithd -c kith.conf --state dock --socket "$KITH_SOCKET" >dock.log 2>&1 &
	on_peer "$programs/bin/busybox" httpd -p 5432 -h image &&
		on_peer kith wait ready && on_peer kith register db:5432 && kith wait 'service db==1'
}

for step in add_network start_docker add_image start_cluster; do
	$step >$step.log 2>&1 || { tail ./*.log; exit 99; }
done
sed -n '/^interface=docker0/,/^\.Ed/p' "$page" | sed '$d' >dnsmasq.conf
dnsmasq --conf-file=dnsmasq.conf --no-resolv --pid-file= || exit 99

example() { sh -c "exec $2" >run.log 2>&1 & }
eval "$(python3 -B "$top_srcdir/tests/lab/examples.py" "$page" "FROM THE ENGINE'S HOST")"
run=$!
check "the container starts" until_true inside true
check "Docker's proxy accepts on loopback without a server" bash -c ': </dev/tcp/127.0.0.1/8080'
check "the check fails meanwhile" until_true sh -c 'kith check web | grep refused'
check "so another host does not get the instance" on_peer kith wait 'service web==0' --for 0s
inside touch /go
check "it does once the server listens" on_peer kith wait 'service web==1' --for 30s
check "and the address works" test "$(on_peer curl -sS "http://$(on_peer kith --plain dns web.service A |
	cut -f 4):8080/")" = page
for target in db:5432 web:8080; do
	check "a program in the container reaches $target by its name" \
		test "$(inside wget -qO- "http://${target%:*}.service.kith.internal:${target#*:}/")" = page
done
kill "$run"
check "the stop signal ends the container" until_true sh -c '! docker ps -aq | grep .'
check "and the registration" on_peer kith wait 'service web==0'
[ "$tap_failed" -eq 0 ] || diag "$(tail ./*.log)"
done_testing
