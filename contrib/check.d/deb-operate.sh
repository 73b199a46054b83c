#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs a cluster by the manual, on fresh hosts with packages, systemd and ssh. Each operator's step
# is read from its page. After the README's two hosts, four hosts are made ready for production, a
# second zone joins, the first host is lost, replaced and removed, another is retired, and two more
# are provisioned. At last, three hosts of the previous release are upgraded under lookups.
#
# As on a cloud image, root cannot log in, and the user ops has sudo. Nor does sshd forward anything.
#
# It takes the packages of deb-build.sh if that has run.

. "${top_srcdir:?}/tests/install/lib.sh"
. "$top_srcdir/contrib/dist/previous.sh"
: "${cache:?}" "${work:?}" "${tap_failed:?}"

release=${previous:?}
addresses='web-1:1 web-2:2 web-3:3 web-4:4 web-5:5 web-6:6 web-7:7 db-1:11 a:21 b:22 admin:99'
first='web-1 web-2 web-3 web-4'

build_release() {
	git clone -qn "$top_srcdir" "$work/release" && git -C "$work/release" checkout -q $release &&
		DEB_BUILD_OPTIONS=noopt sh "$work/release/contrib/dist/deb" "$work/old" && mv "$work/old" "$cache/$release"
}

# example HOST COMMAND: runs one command of a page; an empty HOST means $here.
# Each command gets a new shell, so admin's later examples repeat its last export.
exported=:
example() {
	case $2 in export\ *) exported=${2%% &&*} ;; esac
	case $1 in admin) script="$exported; $2" ;; *) script=$2 ;; esac
	need "${1:-$here}: $(printf %s "$2" | tr -s '\n ' ' ')" on "${1:-$here}" "$script"
}
examples() { python3 -B "$top_srcdir/tests/support/examples.py" "$top_srcdir/man/$1" "$2"; }

# follow PAGE SECTION [PATTERN]: runs the section's commands, or those that match.
follow() {
	steps=$(examples "$1" "$2" | grep -e "${3-}")
	need "$1 has commands under $2" test -n "$steps"
	eval "$steps"
}

install_on() { here=$1 && follow kith-install.7 'DEBIAN PACKAGES' 'apt install'; }
packages_of() { on "$1" 'dpkg-query -Wf "\${Package}=\${Version}\n" "*kith*"' 2>/dev/null | grep -v '=$' | xargs; }

# watch_lookups HOST ADDRESS: looks the service up in every local way until the file done appears.
watch_lookups() {
	on "$1" "python3 lookups.py $2 sh -c 'touch watching; until test -e done; do sleep 0.1; done'" \
		>"$work/$1.lookups" 2>&1 &
	echo $! >"$work/$1.watcher"
	need "lookups run on $1" until_true test -e "$work/$1/root/watching"
}

# shows_upgraded COUNT: that many members run the build of old-1, which is upgraded first. Until a release
# raises the version, only that id tells this build from the previous one.
shows_upgraded() {
	on old-3 "kith --plain status --all | cut -f2,4 >builds
		grep -cw -e \"\$(grep -w old-1 builds | cut -f2)\" builds | grep -x $1; test \$(wc -l <builds) = 3"
}

# ---- fresh hosts

[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"
build=$(dpkg-deb -f "$cache"/packages/kithd_*.deb Version)
new_host fresh
cp -R "$cache/packages" "$work/fresh/root/build-deb"
cp "$top_srcdir/tests/system/process/lookups.py" "$work/fresh/root"
for pair in $addresses; do
	echo "192.0.2.${pair#*:} ${pair%:*}"
done >>"$work/fresh/etc/hosts"
# The booted hosts cannot reach a mirror, so apt downloads now. policy-rc.d keeps sshd from starting here.
need "a host gets systemd and ssh" prepare fresh '
	cd /root; echo "APT::Get::Assume-Yes true;" >/etc/apt/apt.conf.d/yes
	printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
	apt-get install --no-install-recommends systemd openssh-server sudo python3-minimal curl
	rm /usr/sbin/policy-rc.d
	apt-get install -d ./build-deb/*.deb; apt-get install -d --no-install-recommends bind9-dnsutils prometheus
	ssh-keygen -qt ed25519 -N "" -f .ssh/id_ed25519; echo "User ops" >.ssh/config
	install -D .ssh/id_ed25519.pub /etc/skel/.ssh/authorized_keys
	useradd -m -p \* ops; useradd -m -p \* guest; echo "ops ALL=NOPASSWD: ALL" >/etc/sudoers.d/ops
	printf "PermitRootLogin no\nDisableForwarding yes\n" >/etc/ssh/sshd_config.d/cloud.conf
	echo "Defaults !fqdn" >/etc/sudoers.d/names
	echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts'
for pair in $addresses; do
	new_host "${pair%:*}" fresh
	boot "${pair%:*}" "${pair#*:}" /lib/systemd/systemd
done
for pair in $addresses; do
	need "${pair%:*} runs sshd" until_true on "${pair%:*}" 'systemctl is-active ssh'
done
need "admin installs the command alone" on admin 'apt install ./build-deb/kith_*.deb'

# Every host has the page's firewall rules. This machine's nft loads them into the host's network.
rules=$(grep 'th dport 5484' "$top_srcdir/man/kith-operations.7")
load_rules() {
	printf 'table inet filter {\nchain input {\ntype filter hook input priority 0\n%s\n}\n}\n' "${rules:?}" |
		nsenter --net="$work/$1.net" nft -f -
}
if command -v nft >/dev/null; then
	for pair in $addresses; do
		need "${pair%:*} has the firewall rules" load_rules "${pair%:*}"
	done
else
	skip "the hosts have the firewall rules" "nft is missing (Debian: nftables)"
fi

# ---- the README

install_on b
need "a gets dig" on a 'apt-get install --no-install-recommends bind9-dnsutils'
steps=$(examples ../README.md Install | sed 's/10\.77\.0\.2/192.0.2.21/; s/10\.77\.0\.3/192.0.2.22/; s/root@/ops@/')
# A script is faster than a reader, so it waits for the service.
eval "$(printf '%s\n' "$steps" | sed 's/kith dns/kith wait "service web>=1"; &/')"
check "its lookup finds b" on a 'dig @127.0.0.1 -p 5486 +short web.service.kith.internal | grep -x 192.0.2.22'
exported=:
check "neither host has a signing key" on admin '
	for host in a b; do ssh $host sudo test ! -e /var/lib/kith-renew/renewer.authority; done'
check "a repeated admission adds a renewer" on admin 'kith admit b --ssh ops@b --renewer
	ssh b "sudo test -s /var/lib/kith-renew/renewer.authority && sudo systemctl start kith-renew"'
check "root cannot log in" on admin 'not ssh root@b true'
check "an admission needs sudo" on admin '
	not kith admit b --ssh guest@b 2>log; grep "with sudo" log
	ssh b sudo systemctl stop kithd
	kith admit b --ssh ops@b --renewer 2>log; grep "kithd started" log; not grep installed log'
check "--via needs sudo, or the group of the socket" on admin '
	kith reload --via ops@b; not kith reload --via guest@b
	ssh b "sudo usermod -aG \$(sudo stat -c %G /run/kith/kithd.sock) guest"
	kith reload --via guest@b 2>log; not grep sudo log'
check "one command changes a zone" on admin '
	kith admit b --ssh b --zone z --reissue; kith wait "members==1 where zone=z" --via a'
check "one command for each host replaces a lost authority" on admin '
	rm prod.*; kith init prod --no-member --seed 192.0.2.21 --seed 192.0.2.22
	for host in a b; do
		kith admit $host --ssh $host --renewer --reissue; ssh $host sudo systemctl start kith-renew
	done
	kith wait "service web>=1" --via a'
check "an admission reports a host that has left permanently" on admin '
	ssh b "sudo kith leave --permanent; sudo flock /var/lib/kith/lock true"
	not kith admit b --ssh b 2>log; grep "kith leave --undo" log'
on admin 'rm prod.authority prod.issued' 2>/dev/null
halt a KILL
halt b KILL

# ---- the first hosts

for host in $first; do
	install_on "$host"
done
follow kith-operations.7 'THE FIRST HOSTS'
check "four hosts take six commands" test "$(echo "$steps" | grep -c '^example')" = 6
for host in $first; do
	on "$host" 'kith register web --port 80' 2>/dev/null
done
for host in $first; do
	need "$host lists four instances" on "$host" 'kith wait "service web>=4"'
done

# ---- the rest of the checklist, and routine work

need "a program listens on port 8080 of web-2, with IPv4 only" on web-2 'systemd-run python3 -c "
import socket
server = socket.create_server((\"\", 8080))
while True: server.accept()[0].close()"'
follow kith-operations.7 'SERVICES AND DNS' 'kith register\|apt install'
need "web-3 learns of the service" on web-3 'kith wait "service api>=1"'
follow kith-operations.7 'SERVICES AND DNS' getent
check "a client connects to every address of that service" on web-3 'python3 -c "
import socket
for *_, address in socket.getaddrinfo(\"api.service.kith.internal\", 8080):
	socket.create_connection(address[:2], 30)"'
need "admin installs Prometheus" on admin 'apt-get install --no-install-recommends prometheus'
{
	echo 'global: {scrape_interval: 2s}'
	sed -n '/^rule_files:/,/^\.Ed/p' "$top_srcdir/man/kith-operations.7" | sed '$d'
} >"$work/admin/etc/prometheus/prometheus.yml"
here='admin'
monitoring=$(examples kith-operations.7 MONITORING)
for host in $first; do
	eval "$(printf '%s\n' "$monitoring" | sed "s/ops@web-2/ops@$host/")"
done
for host in $first; do
	check "Prometheus scrapes $host" until_true on admin "
		curl -fsS http://127.0.0.1:9090/api/v1/query --data-urlencode 'query=up == 1' | grep -w $host"
done
check "and has the alerts" on admin 'curl -fsS http://127.0.0.1:9090/api/v1/rules | grep KithMemberFailed'
check "its host cannot stop kithd" on admin '
	test "$(curl -so /dev/null -w "%{http_code}" -X POST http://192.0.2.2:5485/kith/v1/stop)" = 403'
check "another host gets no metrics" on web-3 '
	test "$(curl -so /dev/null -w "%{http_code}" http://192.0.2.2:5485/metrics)" = 401'
# tests/system/manual/case_deploy.py runs the whole releases behind proxies, but with a stand-in for ssh.
follow kith-operations.7 'A canary' 'kith override.*--share'
check "another host sees the canary's share" until_true on web-3 'kith services web | grep "share 5%"'
follow kith-operations.7 'A canary' 'kith override.*--reset'
follow kith-operations.7 'ROLES OF HOSTS'
check "the inventory has that host in both groups" on admin 'test "$(xargs <inventory)" = "[web] web-2 [db] web-2"'
follow kith-operations.7 'MAINTENANCE OF A HOST'
follow kith-operations.7 'REHEARSING A FAULT'

# ---- a second zone

install_on db-1
check "the install line brings only what a host runs" \
	test "$(packages_of db-1)" = "kith=$build kithd=$build libkith0=$build"
check "and no headers" on db-1 'not dpkg -s libmsgpack-dev; not grep kith /etc/nsswitch.conf'
follow kith-operations.7 'A SECOND DATA CENTRE'
check "DNS answers there with the local zone" on db-1 '
	kith register web --port 80; kith wait "service web>=5"; kith dns web.service A >answer
	grep 192.0.2.11 answer; test "$(grep -c 192.0.2 answer)" = 1'

# ---- the first host is lost

ip_in web-1 'link set eth0 down'
halt web-1 KILL
install_on web-7
follow kith-operations.7 'REPLACING THE FIRST HOST'
check "its successor has only live seeds" on web-7 '
	grep "^seed = 192.0.2.2$" /var/lib/kith/cluster.join; not grep "^seed = 192.0.2.1\>" /var/lib/kith/cluster.join'
check "an existing member has them too" on web-3 'grep -x "seed = 192.0.2.11" /var/lib/kith/cluster.join'
check "the dead host degrades the cluster" on db-1 'kith wait "member web-1 failed"; not kith status'
need "web-2 has declared it failed too" on web-2 'kith wait "member web-1 failed"'
follow kith-operations.7 'REMOVING A DEAD HOST'
for host in web-2 web-3 web-4 web-7 db-1; do
	check "$host is healthy, with five members" until_true on "$host" '
		kith status; test "$(kith members --all --plain | wc -l)" = 5'
done
follow kith-operations.7 'RETIRING A HOST' 'kith leave'
need "web-2 sees it leave" on web-2 'kith wait "member web-7 left"'
check "that host can return" on web-7 'kith leave --undo; systemctl start kithd'
check "and is alive again" on web-2 'kith wait "member web-7 alive"'
follow kith-operations.7 'RETIRING A HOST'
follow kith-operations.7 BACKUPS

# ---- provisioning, twice, because a tool repeats its steps

install_on web-5
install_on web-6
pool=$(examples kith-admission.7 POOLS | sed 's/\<app\>/web/g; s/root@web-1/web-2 sudo/; s/root@db-1/web-3 sudo/')
for _ in 1 2; do
	follow kith-operations.7 PROVISIONING
	eval "$pool"
	example admin 'scp ticket.join ops@web-6:'
	example web-6 'kith join --ticket ~ops/ticket.join && systemctl start kithd'
done
check "both hosts are members" on web-2 'kith wait "member web-5 alive"; kith wait "member web-6 alive"'
for host in web-2 web-3; do
	check "the pool of $host runs" on "$host" 'ls /var/lib/kith-renew/*.pool; systemctl start kith-renew'
done
check "web-5 was admitted once" on admin 'test "$(kith issued | grep -c web-5)" = 1'

[ "$tap_failed" -eq 0 ] || diag "$(on web-2 'kith status; journalctl -u kithd -n 40' 2>&1)"

# ---- a rolling upgrade from the previous release

[ -d "$cache/$release" ] || need "the packages of $release build" build_release
mkdir "$work/fresh/root/old"
cp "$cache/$release"/*.deb "$cache/$release"/optional/*.deb "$work/fresh/root/old"
need "apt downloads their dependencies" prepare fresh 'apt-get install -d /root/old/*.deb'
old='old-1 old-2 old-3'
for host in $old; do
	new_host "$host" fresh
	boot "$host" "3${host#old-}" /lib/systemd/systemd
	need "$host runs sshd" until_true on "$host" 'systemctl is-active ssh'
done
need "old-1 installs every package of $release" on old-1 'apt install ./old/*.deb'
for host in old-2 old-3; do
	need "$host installs four" on "$host" 'cd old; apt install ./kith_* ./kithd_* ./libkith0_* ./libnss-*'
done
need "they form a cluster" on old-1 'kith init old; systemctl start kithd
	for n in 2 3; do kith admit old-$n | ssh 192.0.2.3$n "sudo kith join - && sudo systemctl start kithd"; done'
for host in $old; do
	on "$host" 'kith register web --port 80' 2>/dev/null
done
for host in $old; do
	need "$host lists three instances" on "$host" 'kith wait "service web>=3"'
done

watch_lookups old-1 192.0.2.32
watch_lookups old-2 192.0.2.33
watch_lookups old-3 192.0.2.31
upgraded=0
for here in $old; do
	before=$(packages_of "$here")
	follow kith-upgrade.7 UPGRADING
	check "$here has the same packages, at $build" \
		test "$(packages_of "$here")" = "$(echo "$before" | sed "s/=[^ ]*/=$build/g")"
	upgraded=$((upgraded + 1))
	check "old-3 shows $upgraded upgraded" until_true shows_upgraded $upgraded
done
check "a reissue restarts kithd under the lookups" on old-1 'for flag in --no-events --reset-scope; do
	kith admit old-2 --ssh 192.0.2.32 --reissue $flag 2>log; grep "kithd restarted" log; done'
for host in $old; do
	touch "$work/$host/root/done"
	if wait "$(cat "$work/$host.watcher")"; then
		ok "no lookup failed on $host"
	else
		not_ok "no lookup failed on $host"
	fi
	tail -n 1 "$work/$host.lookups"
	check "no member failed there" on "$host" 'journalctl -u kithd >journal; not grep member.failed journal'
done
check "the renewal timer runs after the upgrade" on old-2 'systemctl is-active kith-renew.timer'
check "an upgraded host takes a renewer" on old-1 'kith admit old-2 --ssh 192.0.2.32 --renewer
	ssh 192.0.2.32 "sudo test -s /var/lib/kith-renew/renewer.authority && sudo systemctl start kith-renew"'
done_testing
