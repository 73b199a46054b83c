# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Sourcing this starts Debian's Docker and two members in a private network. The caller goes on as the
# member dock, at 192.0.2.2, and `on_peer` runs a command on the other. The image web is BusyBox, so no
# registry is asked. Needs root.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${tap_failed:?}"
programs=$top_srcdir/build-check-docker

# As process 1 of a namespace, the test leaves no process and no mount behind.
if [ $$ -ne 1 ]; then
	if ! unshare --mount --pid --net --fork true 2>/dev/null; then
		skip "kith runs beside Docker" "this needs root and namespaces"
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
needs_tools "kith runs beside Docker" curl iptables-nft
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
		chmod +x bin/iptables && echo "{\"deprecated-key-path\": \"$work/key.json\"}" >docker.json &&
		mount --make-rshared /run && mount --make-rshared "$work" && run_dockerd
}

# containerd writes to /opt. The containers' mounts outlast dockerd.
run_dockerd() {
	unshare --mount --propagation unchanged sh -c 'mount -t tmpfs tmpfs /opt && exec dockerd "$@"' - \
		--config-file docker.json --live-restore \
		--data-root "$work/data" --storage-driver vfs --cgroup-parent "/kith-${work##*/}" >>docker.log 2>&1 &
	# shellcheck disable=SC2034 # for the caller
	dockerd=$!
	until_true docker info
}

start_cluster() {
	kith -q init prod --no-member --seed 192.0.2.1 </dev/null && : >kith.conf || return
	for name in peer dock; do
		kith -q admit $name | kith -q join - --state $name || return
	done
	on_peer kithd -c kith.conf --state peer --socket "$work/peer.sock" >peer.log 2>&1 &
	kithd -c kith.conf --state dock --socket "$KITH_SOCKET" >dock.log 2>&1 &
	on_peer kith wait 'members>=2' && kith wait ready
}

for step in add_network start_docker add_image start_cluster; do
	$step >$step.log 2>&1 || { tail ./*.log; exit 99; }
done
