#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds the Containerfile with podman and crun, and runs the image as kith-containers(7) shows. A root
# from debootstrap stands in for the base image, so no registry is asked. The containers get the
# private network of this test as their host's network.
#
# It takes the packages of deb-build.sh if that has run.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${cache:?}" "${work:?}"

[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"

# The hosts that the workstation admits. They boot before the engine makes the cgroups read-only.
new_host fresh
cp "$cache"/packages/*.deb "$work/fresh/root"
# shellcheck disable=SC2016 # the host expands it
need "a host gets systemd, ssh and kith" prepare fresh '
	cd /root; printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
	apt-get install -y --no-install-recommends systemd openssh-server ./*.deb; rm /usr/sbin/policy-rc.d
	ssh-keygen -qt ed25519 -N "" -f .ssh/id_ed25519; cp .ssh/id_ed25519.pub .ssh/authorized_keys
	echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts; : >/etc/machine-id'
for n in 1 2; do
	new_host web-$n fresh
	boot web-$n 1$n /lib/systemd/systemd
	need "web-$n runs sshd" until_true on web-$n 'systemctl is-active ssh'
done
new_host laptop
boot laptop 10 sleep infinity

. "$top_srcdir/tests/install/engine.sh"
containerfile=$top_srcdir/contrib/container/Containerfile

import_base() { tar -c -C "$cache/base" . | engine import - "$(sed -n 's/^FROM //p' "$containerfile")"; }
need "the base image is imported" import_base
# Only Docker's image format keeps the health check. A build step in a chroot needs no cgroup.
need "the image builds" engine build --format docker --isolation chroot --pull=never -t kith \
	-f "$containerfile" "$cache/packages"

ip_in host "link add eth0 type veth peer name eth1" "addr add 192.0.2.1/24 dev eth0" "link set eth0 up" \
	"link set eth1 up" "route add default dev eth0"
run() { engine run --network "ns:$work/host.net" --read-only --cap-drop ALL "$@"; }

start_seed() {
	run -v seed:/var/lib/kith -w /var/lib/kith --hostname seed kith \
		kith init prod --config /var/lib/kith/etc --seed 192.0.2.1 &&
		run -d --name seed -v seed:/var/lib/kith -w /var/lib/kith kith kithd &&
		engine exec seed kith ticket --ttl 90d >"$work/web.join" && chown 5484 "$work/web.join"
}
start_web() {
	run -d --name web --hostname "$1" -v kith:/var/lib/kith -v "$work/web.join:/run/secrets/ticket:ro" \
		-e KITHD_CLUSTER_SEED=192.0.2.1 -e KITHD_NETWORK_LISTEN=192.0.2.1:5494 \
		-e KITHD_DNS_LISTEN=127.0.0.1:5496 -e "KITHD_NODE_TAG=start=$1" kith &&
		until_true engine exec seed kith members web "tag:start=$1"
}
stops_cleanly() { engine stop web && [ "$(engine inspect -f '{{.State.ExitCode}}' web)" = 0 ]; }
has_members() { [ "$(engine exec seed kith members --all --plain | wc -l)" = "$1" ]; }

need "a container creates a cluster" start_seed
need "another joins with a ticket" start_web web
check "kithd is its process 1, as user 5484" engine exec web sh -c '
	grep -x kithd /proc/1/comm && grep "^Uid:.5484" /proc/1/status'
check "the image's health check passes" engine healthcheck run web
check "the engine stops it cleanly" stops_cleanly
engine rm web >/dev/null
check "a new container with the same volume starts" start_web other
check "and is the same member" has_members 2
engine rm -af >/dev/null

# Runs the manual's own lines, with the names and addresses of this test's hosts.
as_workstation() (
	# shellcheck disable=SC2317 # the manual calls it
	podman() { shift && engine run --network "ns:$work/laptop.net" "$@" || exit; }
	HOME=$work/fresh/root
	cd "$work/laptop/root" || exit
	eval "$(sed -n '/^kith() {/,/^\.Ed/{/^\.Ed/d; s/\\e/\\/; p}' "$top_srcdir/man/kith-containers.7")"
	eval "$(sed -n 's/^mac\$ //p' "$top_srcdir/man/kith-containers.7" |
		sed 's/10\.77\.0\.2/192.0.2.11/; s/@a/@192.0.2.11/; s/@b/@192.0.2.12/; s/ a / web-1 /; s/ b / web-2 /')"
)
need "as a workstation, the image creates a cluster, admits two hosts and revokes one" as_workstation
check "the authority outlasts the containers" test -s "$work/laptop/root/prod.authority"
check "the first host runs" on web-1 'kith wait "member web-1 alive"'
check "the second is revoked" until_true on web-2 'not systemctl is-active kithd; journalctl -u kithd | grep revoked'
check "an upgrade does not advise the start of a member that was stopped" on web-1 '
	systemctl stop kithd; dpkg -i kithd_*.deb >said; not grep "systemctl start kithd" said'
done_testing
