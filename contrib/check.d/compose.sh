#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs the first sections of kith-containers(7) as printed, on two hosts with the packages, systemd, Docker
# and Compose. A container calls the stack through the proxy, while the stack scales and is updated.
# shellcheck disable=SC2016 # the hosts expand the scripts

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}"
needs_tools "the recipes run under Compose" docker-compose
. "$top_srcdir/tests/install/engines.sh"

need "a host gets Docker and kith" prepare_engine docker.io dnsmasq-base
install -D "$(command -v docker-compose)" "$work/fresh/usr/libexec/docker/cli-plugins/docker-compose"
shown '^services:' >"$work/fresh/root/compose.yaml"
# The test's root is no disk for overlays, and the usual name server is on web-1.
shown '^{"dns"' | sed 's/10\.0\.0\.2/192.0.2.11/; s/^{/{"storage-driver": "vfs", /' >"$work/daemon.json"
install -D "$work/daemon.json" "$work/fresh/etc/docker/daemon.json"
need "two hosts form a cluster" start_members web-1 web-2
on web-1 'systemd-run dnsmasq -k -R -h -z -a 192.0.2.11 --host-record=www.example.org,192.0.2.80' 2>/dev/null

image='tar -c -C image . | docker import -c "CMD [\"/busybox\", \"sh\", \"/replica\"]" - nginx'
for host in web-1 web-2; do
	echo 'nameserver 192.0.2.11' >"$work/$host/etc/resolv.conf"
	need "$host gets the image" on $host "$image"
	need "and follows the recipe for names" follow $host 'NAMES INSIDE CONTAINERS'
	need "and the first recipe" follow $host DESCRIPTION
	need "and the recipe for the proxy" follow $host 'CALLING A SERVICE'
done
check "both hosts list six replicas" on web-2 "kith wait 'service web==6'"

cat >"$work/web-2/root/client.yaml" <<YAML
name: client
services:
  client:
    image: nginx
    init: true
    $(shown '^extra_hosts')
    command:
      - /busybox
      - sh
      - -c
      - until [ -e /stop ]; do /busybox wget -qO- http://web 2>&1; /busybox usleep 10000; done
YAML
on web-2 'docker compose -f client.yaml up -d' 2>/dev/null
inside() { on web-2 "docker exec client-client-1 /busybox $1"; }
calls() { on web-2 'docker logs client-client-1' 2>/dev/null; }
reaches() { [ "$(calls | tail -n $((3 * $1)) | sort -u | grep -c '^[0-9a-f]*$')" = "$1" ]; }
has_called() { calls | grep -qx "$1"; }

check "a container of Compose resolves kith's names" inside 'nslookup -type=a web.service.kith.internal | grep 192.0.2.12'
check "and other names" inside 'nslookup -type=a www.example.org | grep 192.0.2.80'
check "the second machine gets no answer at that address" on web-1 '
	ip netns add other; ip link add out up type veth peer name in netns other; ip address add 10.9.0.1/24 dev out
	ip netns exec other sh -ec "ip link set in up; ip address add 10.9.0.2/24 dev in; ip route add default via 10.9.0.1
		busybox nslookup -type=a www.example.org 192.0.2.11
		! busybox nslookup -type=a -timeout=1 web.service.kith.internal 169.254.1.1"'
check "the container reaches all six through the proxy" until_true reaches 6

on web-1 'tar -c -C image . | docker import -c "CMD [\"/busybox\", \"httpd\", \"-fp5432\", \"-h/\"]" - postgres' >/dev/null 2>&1
shown '^  db:' >>"$work/web-1/root/compose.yaml"
for host in web-1 web-2; do
	check "$host follows the recipe for a primary" follow $host 'A DATABASE PRIMARY'
done
check "a container of the other host reaches the primary" until_true on web-2 '
	docker run --rm --add-host db:host-gateway nginx /busybox wget -qO- http://db:5432/replica'
shown '^  canary:' >>"$work/web-1/root/compose.yaml"
on web-1 'docker tag nginx nginx:alpine'
check "a canary starts" follow web-1 'A CANARY'
check "with its share" on web-2 "kith wait 'service web==7'; kith wait 'service web==1 where meta.kith-share=\"5%\"'"
check "and gets calls" until_true has_called "$(on web-1 'docker compose ps -q canary' 2>/dev/null | cut -c 1-12)"
check "the trial ends" on web-1 "docker compose rm -sf canary; sed -i '/^  canary:/,\$d' compose.yaml
	kith wait 'service web==6'"

check "the stack scales up" on web-1 "docker compose up -d --scale web=6; kith wait 'service web==9'"
check "and the calls follow" until_true reaches 9
check "it scales down" on web-1 "docker compose up -d --scale web=3; kith wait 'service web==6'"
for host in web-1 web-2; do
	on $host "date >image/version; $image" >/dev/null 2>&1
	check "$host updates as the page says" follow $host UPDATES
	check "and runs only the new image" on $host 'test $(docker ps -q -f ancestor=nginx -f name=web | wc -l) = 3'
done
check "the units restart and reload" on web-2 '
	systemctl restart kithd kith-containers; systemctl reload kith-proxy; kith wait "service web==6"
	not journalctl -u kithd -g "config.warning"'
check "a bad file fails the reload" on web-2 'cp /etc/kith/proxy.conf .; echo 80 >>/etc/kith/proxy.conf
	not systemctl reload kith-proxy; cp proxy.conf /etc/kith'
check "an upgrade leaves the proxy running" on web-2 'pid=$(systemctl show -P MainPID kith-proxy)
	dpkg -i kithd_*.deb; test $pid = $(systemctl show -P MainPID kith-proxy); kith wait "service web==6"'
on web-2 'docker run -d --name mounter -v /run/kith:/run/kith nginx; systemctl stop kithd' >/dev/null 2>&1
check "the second server answers while kithd is stopped" inside 'nslookup -type=a www.example.org | grep 192.0.2.80'
check "and that query does not start kithd" on web-2 'not systemctl is-active kithd'
check "a container that mounts /run/kith sees the next kithd" on web-2 '
	systemctl start kithd; docker exec mounter /busybox test -S /run/kith/kithd.sock; kith wait "service web==6"'
check "an ordinary user in a container reads through that directory" on web-2 '
	printf "[control]\nread-group = *\n" >>/etc/kith/kith.conf; systemctl restart kithd; kith wait "service web==6"
	as_user() { docker run --rm -u 1000 -v /run/kith:/run/kith -v /usr:/usr -v /lib:/lib -v /lib64:/lib64 nginx "$@"; }
	as_user kith services web; not as_user kith drain web
	as_user curl -f --unix-socket /run/kith/http-app.sock http://localhost/kith/v1/services'
check "names resolve again" inside 'nslookup -type=a web.service.kith.internal | grep 192.0.2.12'
check "the calls reach the six new replicas" until_true reaches 6
check "kithd has the proxy's counters" until_true on web-2 '
	curl -s --unix-socket /run/kith/http.sock http://localhost/metrics | grep "result=\"failed\"} 0"'
inside 'touch /stop' 2>/dev/null
failed=$(calls | grep -vc '^[0-9a-f]*$')
diag "$failed of $(calls | wc -l) calls failed" "$(calls | grep -v '^[0-9a-f]*$' | sort | uniq -c)"
check "no call failed but one that a stopping server had accepted" test "$failed" -le 9
check "an ordinary user gets the cure for the engine's socket" on web-1 '
	timeout 2 setpriv --reuid 1000 --regid 1000 --clear-groups kith containers 2>&1 | grep "may not open.*--engine"'

halt web-1 KILL
WITH_LAB=yes boot web-1 11 /lib/systemd/systemd
check "after a power cut, the stopped containers are deregistered" until_true on web-2 "
	kith wait 'member web-1 alive' --for 0s; test \$(kith -p services --all web | wc -l) = 3"
check "and the host's units work again" until_true on web-1 'curl -fm 2 172.17.0.1; busybox nslookup -type=a web.service.kith.internal 169.254.1.1'
done_testing
