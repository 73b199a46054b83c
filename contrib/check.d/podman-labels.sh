#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Labels register the containers and pods of podman, with and without root, from the packages under systemd.
# shellcheck disable=SC2016 # the hosts expand the scripts

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}"
. "$top_srcdir/tests/install/engines.sh"

need "a host gets podman and kith" prepare_engine podman crun catatonit netavark uidmap slirp4netns
printf '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n' \
	>"$work/fresh/etc/containers/storage.conf"
printf '[containers]\ncgroups = "disabled"\ndefault_ulimits = []\n' >"$work/fresh/etc/containers/containers.conf"
printf '[control]\napp-group = users\n' >"$work/fresh/etc/kith/conf.d/apps.conf"
need "two hosts form a cluster" start_members web-1 web-2

image='tar -c -C /tmp/image . | podman import -c "CMD [\"/busybox\", \"sh\", \"/replica\"]" - nginx'
# serves SERVICE COUNT: the other host lists so many instances, and each of them answers.
serves() {
	on web-2 "kith wait 'service $1==$2'; kith -p dns $1.service SRV | awk '\$3 == \"SRV\" { print \$6 }' >ports
		test \$(wc -l <ports) = $2; for port in \$(cat ports); do curl -fm 5 192.0.2.11:\$port; done"
}

need "the engine gets the image" on web-1 "cp -r image /tmp; $image"
check "without an engine, the unit names the cure" on web-1 'systemctl disable --now podman.socket podman.service
	rm -f /run/podman/podman.sock; systemctl enable --now kith-containers'
check "in its log" until_true on web-1 'journalctl -u kith-containers | grep "systemctl start podman.socket"'
on web-1 'systemctl enable --now podman.socket' 2>/dev/null
check "two containers start" on web-1 'for n in 1 2; do podman run -d --name web-$n -p 80 -l kith.service=web nginx; done'
check "and serve" serves web 2
check "a pod starts" on web-1 'podman pod create --share net -p 80 api; podman run -d --pod api -l kith.service=api nginx'
check "and serves at the pod's port" serves api 1
on web-1 'podman stop web-1' >/dev/null 2>&1
check "a stopped container leaves" serves web 1
check "a container with a HEALTHCHECK starts" on web-1 '
	podman run -d --name checked -p 80 -l kith.service=checked --health-cmd "[\"/busybox\", \"test\", \"-e\", \"/up\"]" \
		--health-interval 1s --health-retries 1 nginx'
check "and is omitted while that fails" until_true on web-2 'kith -p services --all checked | grep "HEALTHCHECK fails"'
on web-1 'podman exec checked /busybox touch /up' 2>/dev/null
check "and serves once it passes" serves checked 1
check "a restart of the engine's service changes nothing" on web-1 'systemctl restart podman.service; podman start web-1'
check "and later containers are listed" serves web 2

as_user() { on web-1 "su -l dev -c 'export XDG_RUNTIME_DIR=/tmp/dev; mkdir -p /tmp/dev; set -e; $1'"; }
# A user may mount proc only while one mount of it has no part covered.
on web-1 'useradd -m -G users dev; chmod 666 /dev/net/tun
	mkdir -m 700 /run/whole; mkdir /run/whole/proc; mount -t proc proc /run/whole/proc' 2>/dev/null
if as_user "$image; podman run -d -p 80 -l kith.service=own nginx" >"$work/rootless.log" 2>&1; then
	as_user '{ podman system service -t 0 & kith containers --engine /tmp/dev/podman/podman.sock & } >log 2>&1' 2>/dev/null
	check "a rootless container serves" serves own 1
	check "beside root's" serves web 2
	as_user 'podman stop -a' >/dev/null 2>&1
	check "and leaves when it stops" on web-2 "kith wait 'service own==0'"
else
	skip "a rootless container serves" "rootless podman does not start: $(tail -n 1 "$work/rootless.log")"
fi
done_testing
