#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Installs, upgrades and purges the Debian packages in a cluster of fresh hosts:
#
#	a   boots systemd
#	b   has no service manager
#	c   is the container image, with kith as process 1
#
# It takes the packages of deb-build.sh if that has run.

. "${top_srcdir:?}/tests/install/lib.sh"
. "$top_srcdir/contrib/dist/previous.sh"
: "${previous:?}" "${cache:?}" "${work:?}" "${tap_failed:?}"

install='apt-get install -y --no-install-recommends'
chosen='./kithd_*.deb ./kith_*.deb ./lib*.deb'
containerfile=$top_srcdir/contrib/container/Containerfile

# Repacks the packages with a higher version.
make_newer() {
	mkdir "$1" && cd "$1" || return
	for file in "$cache"/packages/*.deb "$cache"/packages/optional/*.deb; do
		version=$(dpkg-deb -f "$file" Version)
		dpkg-deb -R "$file" tree && sed -i "s/$version/&+1/g" tree/DEBIAN/control &&
			dpkg-deb -Znone -b tree . && rm -r tree || return
	done
}

build_previous() {
	unpack_previous "$work/old" && cd "$work/old" &&
		autoreconf -fi && ./configure --prefix="$old" CFLAGS=-O0 && make -j"${jobs:-2}" install
}

instruction() { sed -z 's/\\\n//g' "$containerfile" | sed -n "s/^$1 //p"; }
words_of() { instruction "$1" | sed 's/^CMD //' | jq -r @sh; }

boot_container() {
	user=$(instruction USER)
	as_image="setpriv --reuid ${user%:*} --regid ${user#*:} --clear-groups --no-new-privs"
	as_image="$as_image env $(instruction ENV) KITHD_CLUSTER_SEED=seed.test KITHD_NODE_TAG=in=container"
	READ_ONLY=$(instruction VOLUME)
	export READ_ONLY
	eval "boot c 3 $as_image $(words_of CMD)"
	unset READ_ONLY
}

# unnoticed NAME SCRIPT: no local lookup on a fails while the script runs.
unnoticed() {
	echo "$2" >"$work/a/root/script"
	check "$1" on a 'python3 lookups.py 192.0.2.1 sh -exc ". ./script >&2" >result'
	cat "$work/a/root/result"
}

# unit NAME LINE...: writes a unit or a drop-in on a.
unit() {
	file=$work/a/etc/systemd/system/$1
	shift
	mkdir -p "${file%/*}" && printf '%s\n' "$@" >"$file" && on a 'systemctl daemon-reload' 2>/dev/null
}

# example_from PAGE PATTERN: prints the display of a manual page that has a matching line.
example_from() {
	awk -v pattern="$2" '/^\.Ed/ && found { printf "%s", text; exit }
		{ text = text $0 "\n" } $0 ~ pattern { found = 1 } /^\.Bd/ { text = "" }' \
		"$top_srcdir/man/$1" | sed 's/\\e/\\/'
}

reboot_a() {
	on a 'systemctl --no-block poweroff' 2>/dev/null
	wait "$(cat "$work/a.pid")"
	boot a 1 /lib/systemd/systemd
	need "the boot completes" until_true on a 'systemctl is-system-running | grep -Ex "running|degraded"'
}

# spared NAME UNIT PATTERN: an upgrade succeeds, leaves the unit's process alone, and prints the reason.
spared() {
	check "$1" on a "
		before=\$(systemctl show -p MainPID $2); dpkg -i newer/kithd_*.deb >log 2>&1; cat log
		systemctl is-active $2; test \$before = \$(systemctl show -p MainPID $2)
		grep '$2.service was not restarted' log; grep 'running process is unchanged' log
		grep '$3' log; grep 'systemctl restart $2' log"
}

# note_of NAME PATTERN: the note of a's service matches.
note_of() { until_true on a "kith services $1 --all | grep -E '$2'"; }

[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"
new_host b
cp "$cache"/packages/*.deb "$cache"/packages/optional/*.deb "$top_srcdir/tests/system/process/lookups.py" "$work/b/root"
new_host a b
new_host c b
need "newer packages" make_newer "$work/a/root/newer"
need "a gets systemd" prepare a "cd /root; $install systemd python3-minimal faketime procps; $install -d $chosen"
need "b installs the packages without it" prepare b "cd /root; $install $chosen; test ! -e /bin/systemctl"
need "the image builds" prepare c "cd /root; install -Dt $(instruction COPY | sed -E 's/(.*) (.*)/\2 \1/')
	$(instruction RUN)"
boot a 1 /lib/systemd/systemd
boot b 2 sleep infinity
need "systemd is up" until_true on a 'systemctl is-active multi-user.target'

# ---- install

need "apt installs, and names the next step" on a "
	cp /etc/nsswitch.conf .; $install $chosen ./kith-sim_*.deb >log; grep 'kith init' log"
check "kith alone names it too" on a 'kith 2>&1 | grep "kith init"'
check "nothing runs or listens without an identity" on a '
	systemctl start kithd; not systemctl is-active kithd
	not grep : /proc/net/tcp* /proc/net/udp*'
check "three completions and a valid example are installed" on a 'cd /usr/share
	grep -l members bash-completion/*/kith zsh/*/_kith fish/*/kith.fish | wc -l | grep -x 3
	kith config show -c doc/kithd/examples/kith.conf'
need "kith init and systemctl start give a member" on a '
	kith init prod; systemctl start kithd; kith wait "members>=1"; kith status
	kith admit b >b.join; kith ticket >ticket'
check "only root and kithd can read the new kith.conf" on a '
	test "$(stat -c "%U:%G %a" /etc/kith/kith.conf)" = "root:kith 640"
	not runuser -u nobody cat /etc/kith/kith.conf'
check "kithd reads it at a reload and at a start" on a '
	cp /etc/kith/kith.conf .; printf "[service.conf]\nport = 82\n" >>/etc/kith/kith.conf
	systemctl reload kithd; kith wait "service conf==1"
	cat kith.conf >/etc/kith/kith.conf; printf "[node]\ntag = read=start\n" >>/etc/kith/kith.conf
	systemctl restart kithd; kith wait "members==1 where tag:read=start"
	cat kith.conf >/etc/kith/kith.conf; systemctl reload kithd'
cp "$work/a/root/b.join" "$work/b/root"
need "b joins, and its daemon runs as user kith" on b '
	kith join b.join; kithd >log 2>&1 &
	kith wait "members>=2"; grep "^Uid:.$(id -u kith)" /proc/$!/status'
check "an HTTP check passes in the sandbox" on a '
	printf "[http]\nlisten = 127.0.0.1:8500\n" >/etc/kith/conf.d/http.conf; systemctl restart kithd
	printf "[service.web]\nport = 80\ncheck.http = http://127.0.0.1:8500/\n" >/etc/kith/conf.d/web.conf
	systemctl reload kithd; kith wait "service web>=1"'
check "glibc resolves the service" until_true on b 'getent ahosts web.service.kith.internal | grep 192.0.2.1'
check "a host has both families, and nothing of its second card" on b '
	test "$(getent ahosts a.node.kith.internal | cut -d" " -f1 | sort -u | xargs)" = "192.0.2.1 2001:db8::1"'
check "a TCP check resolves through libnss_kith in the sandbox" on a '
	kith register peer --check-tcp b.node.kith.internal:5484; kith wait "service peer>=1"; kith deregister peer'

# ---- container

mkdir "$work/c/run/secrets"
grep -v '^seed' "$work/a/root/ticket" | install -o 5484 -m 400 /dev/stdin "$work/c/run/secrets/ticket"
echo '192.0.2.2 seed.test' >>"$work/c/etc/hosts"
boot_container
check "the container joins by a seed name, with a tag from its environment" on a '
	kith wait "member c alive"; kith members tag:in=container'
check "kithd is an unprivileged process 1 on a read-only root" on c '
	grep -x kithd /proc/1/comm; grep "^CapEff:.0*$" /proc/1/status; not touch /run/secrets/ticket'
check "the image's health check passes" on c "$as_image $(words_of HEALTHCHECK)"
halt c TERM
check "SIGTERM stops it cleanly" test $? = 0
boot_container
check "it returns as the same member" on a '
	kith wait "member c alive"; test "$(kith members --all --plain | wc -l)" = 3'

# ---- restart and upgrade

on b 'while getent hosts web.service.kith.internal; do sleep 0.05; done; touch missed' \
	>"$work/answers" 2>/dev/null &
unnoticed "no lookup fails during 20 restarts" 'for i in $(seq 20); do systemctl restart kithd; kith members; done'
for step in upgrade:newer downgrade:.; do
	unnoticed "the ${step%:*} restarts the daemon, and no lookup fails" "
		before=\$(systemctl show -p MainPID kithd)
		$install --allow-downgrades ./${step#*:}/*.deb
		test \$before != \$(systemctl show -p MainPID kithd)"
done
check "the service never left b's answers" test ! -e "$work/b/root/missed" -a -s "$work/answers"
check "an upgrade corrects the action that earlier packages put in nsswitch.conf" on a '
	sed -i "s/kith .!UNAVAIL=return./kith [NOTFOUND=return]/" /etc/nsswitch.conf; grep NOTFOUND /etc/nsswitch.conf
	dpkg -i libnss-kith_*.deb; grep -F "kith [!UNAVAIL=return]" /etc/nsswitch.conf'
check "a restart follows a changed address and group" on a '
	usermod -aG users kith
	printf "[dns]\nlisten = 0.0.0.0\n[control]\ngroup = users\n" >/etc/kith/conf.d/x.conf
	systemctl restart kithd; grep 00000000:156E /proc/net/udp; stat -c %G /run/kith/kithd.sock | grep users
	rm /etc/kith/conf.d/x.conf
	systemctl restart kithd; grep 0100007F:156E /proc/net/udp; stat -c %G /run/kith/kithd.sock | grep kith'
check "a query waits through a crash" on a '
	pid=$(systemctl show -P MainPID kithd); kill -9 $pid; tail --pid $pid -s 0.05 -f /dev/null; kith members'
check "a stop closes every port, and an upgrade leaves the daemon stopped" on a "
	systemctl stop kithd; $install ./newer/*.deb
	not systemctl is-active kithd; not grep : /proc/net/udp; not grep /run/kith/ /proc/net/unix"
on a 'systemctl start kithd; printf "[dns]\nttls = 5s\n" >/etc/kith/conf.d/x.conf'
spared "an upgrade spares a daemon with an invalid configuration" kithd 'x.conf:2: .*ttls'
on a 'printf "[dns]\nttl = 5s\n" >/etc/kith/conf.d/x.conf; chmod 600 /etc/kith/conf.d/x.conf'
spared "or with a file that only root can read" kithd 'x.conf.*Permission denied'
on a 'printf "[dns]\nlisten = 127.0.0.1:53\n" >/etc/kith/conf.d/x.conf; chmod 644 /etc/kith/conf.d/x.conf'
spared "or with a new port, which it could not open" kithd 'dns.listen'
check "the printed cure restarts it" on a '
	rm /etc/kith/conf.d/x.conf; systemctl reload kithd && systemctl restart kithd; kith members'

# ---- shutdown

# app.service stands for any application. While it stops, it records what its own host answers.
need "an application registers a service" on a '
	printf "[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/sh -c \"%s\"\n" \
		"kith services app --all --plain >/root/at-stop" >/etc/systemd/system/app.service
	printf "[Unit]\nAfter=kithd.service\n[Install]\nWantedBy=multi-user.target\n" >>/etc/systemd/system/app.service
	systemctl enable --now app kithd; kith register app:81; kith wait "service app>=1"'
# early.service waits only for name lookups. It and kithd are slow, so that a missing order shows.
unit early.service '[Unit]' After=nss-lookup.target '[Service]' Type=oneshot RemainAfterExit=yes \
	'ExecStart=/usr/bin/getent hosts a.node.kith.internal' \
	'ExecStop=/bin/sh -c "sleep 2; getent ahosts a.node.kith.internal >/root/early-stop"' \
	'[Install]' WantedBy=multi-user.target
need "a unit that resolves names starts" on a 'systemctl enable --now early'
check "stopping the units by hand is not a shutdown" on a '
	systemctl is-active kith-shutdown; systemctl restart kith-shutdown; systemctl stop kith-shutdown
	systemctl try-restart kithd; kith wait "service app>=1"
	journalctl -u kithd >journal; grep daemon.stop journal; not grep daemon.shutdown journal'
need "kithd starts the unit for shutdowns again" until_true on a 'systemctl is-active kith-shutdown'
need "b lists the service" on b 'kith wait "service app>=1"'
need "systemd knows that it runs in a container" on a 'systemd-detect-virt --container'
unit kithd.service.d/slow.conf '[Service]' 'ExecStartPre=/bin/sleep 2'
on a 'systemctl --no-block poweroff'
check "a poweroff withdraws it" until_true on b 'kith services app --all | grep "shutting down"'
wait "$(cat "$work/a.pid")"
check "before the application stops, and while kithd still answers" grep ^drained "$work/a/root/at-stop"
check "a unit that resolves names stops before kithd" grep 192.0.2.1 "$work/a/root/early-stop"
boot a 1 /lib/systemd/systemd
check "it returns after the boot" on b 'kith wait "service app>=1" --for 2m'
need "the boot completes" until_true on a 'systemctl is-active kith-shutdown'
check "a unit that resolves names starts after kithd" on a 'systemctl is-active early'
need "a joins a second cluster whose seed is dead" on a '
	kith init lost --no-member --seed 192.0.2.99 --authority /tmp/lost
	kith admit a --authority /tmp/lost >/tmp/lost.join
	kith join /tmp/lost.join --state /var/lib/kith@lost; mkdir /etc/kith@lost
	printf "[network]\nlisten = 192.0.2.1:5474\n[dns]\nlisten =\n" >/etc/kith@lost/kith.conf
	systemctl enable kithd@lost'
reboot_a
check "the unit waits for an unready kithd, but not for ever" on a '
	at() { systemctl show -P ExecMainStartTimestampMonotonic $1; }
	test $(($(at early) - $(at kithd@lost))) -gt 45000000
	systemctl is-active early; not systemctl is-failed kith-ready@kithd@lost'
on a 'systemctl disable --now kithd@lost; rm -rf /etc/kith@lost /var/lib/kith@lost /tmp/lost*'
on a 'systemctl disable --now app early; cd /etc/systemd/system; rm app.service early.service kithd.service.d/slow.conf'

# ---- a VPN

# The tunnel has the order of wg-quick@.service, and records whether kithd runs while it starts and stops.
probe='/bin/sh -c "sleep 1; systemctl is-active kithd >>/root/tunnel || true"'
unit wg-quick@.service '[Unit]' 'After=network-online.target nss-lookup.target' \
	'Wants=network-online.target nss-lookup.target' '[Service]' Type=oneshot RemainAfterExit=yes \
	"ExecStart=$probe" "ExecStop=$probe" '[Install]' WantedBy=multi-user.target
unit kithd.service.d/tunnel.conf "$(example_from kith-install.7 '^After=wg-quick')"
on a 'systemctl enable wg-quick@wg0; systemctl restart kithd; kith leave'
reboot_a
check "kithd starts after a tunnel that resolves names" on a '
	systemctl is-active wg-quick@wg0; systemctl is-active kithd; grep -x inactive tunnel
	journalctl >journal; not grep "ordering cycle" journal; grep "must have After=kithd.service" journal'
check "a plain leave ends with the reboot" on b 'kith wait "service app>=1"'
reboot_a
check "and kithd stops before the tunnel" on a 'test "$(xargs <tunnel)" = "inactive inactive inactive"'
on a 'systemctl disable wg-quick@wg0; cd /etc/systemd/system; rm -r wg-quick@.service kithd.service.d'

# ---- leaving permanently

need "a host with socket activation leaves permanently" on a '
	systemctl daemon-reload; systemctl stop kithd; systemctl enable --now kithd.socket kithd
	kith wait "member b alive"; kith leave --permanent; flock /var/lib/kith/lock true'
stays_out='systemctl start kithd; not systemctl is-active kithd; not kith status 2>log
	grep "left the cluster permanently" log; grep "kith leave --undo" log'
check "a query does not start the daemon" until_true on a "
	bash -c 'echo >/dev/udp/127.0.0.1/5486'; not systemctl is-active kithd.socket; $stays_out"
check "nor does an upgrade" on a "dpkg -i newer/kithd_*.deb; $stays_out"
reboot_a
check "nor a reboot, and no unit fails" on a "
	$stays_out; not grep : /proc/net/udp; systemctl is-system-running; journalctl -u kithd | grep left-permanently"
check "kithd itself gives the reason" on a 'not kithd 2>log; grep "left the cluster permanently" log'
check "b lists the host as left" on b 'kith wait "member a left"'
on a 'kith leave --undo; systemctl disable kithd.socket; systemctl start kithd'
check "undoing it brings back the host and its services" on b 'kith wait "service app>=1"'
on a 'kith deregister app'

# ---- applications

unit site.service "$(example_from kith-operations.7 '^ExecStart=.*kith run' |
	sed 's/web:/site:/; s|--check-http .*|--ready-tcp -- /usr/bin/webd|')" User=www-data
printf '#!/bin/sh\nexec python3 -c "%s"\n' \
	"import signal, socket; s = socket.create_server(('', 8080)); signal.pause()" >"$work/a/usr/bin/webd"
check "with control.app-group, the manual's unit registers its program" on a '
	chmod +x /usr/bin/webd; printf "[control]\napp-group = www-data\n" >/etc/kith/conf.d/apps.conf
	systemctl restart kithd; systemctl start site; kith wait "service site>=1"'
check "the program listens on IPv4, so its name has no other address" on b '
	kith wait "service site>=1"
	test "$(getent ahosts site.service.kith.internal | cut -d" " -f1 | sort -u)" = 192.0.2.1'
check "the unit registers again after a restart of kithd" on a 'systemctl restart kithd; kith wait "service site>=1"'
check "that group cannot control kithd, and other users cannot read" on a '
	runuser -u www-data kith members; runuser -u www-data kith leave || test $? = 4; kith members
	not runuser -u nobody kith members'
check "a normal stop does not fail the unit" on a '
	systemctl stop site; test "$(systemctl show -P ActiveState -P Result site | sort | xargs)" = "inactive success"'
on a 'rm /etc/kith/conf.d/apps.conf /etc/systemd/system/site.service'

# ---- the sandbox

cat >"$work/a/etc/kith/conf.d/sandbox.conf" <<'CONF'
[checks]
exec = yes
[service.proc]
check.exec = cat /proc/loadavg
[service.process]
check.exec = pidof systemd-journald
[service.pattern]
check.exec = pgrep -f systemd-journald || exit 2
[service.dead]
check.exec = pgrep -f dead-server || exit 2
[service.server]
port = 8081
check.exec = pgrep -f some-server
check.interval = 1s
[service.loopback]
port = 8082
[service.ionice]
check.exec = ionice -c 3 true
[service.home]
check.exec = cat /home/ready
[service.tmp]
check.exec = test -e /tmp/ready
[service.device]
check.exec = ls /dev/ready
[service.write]
check.exec = touch /srv/ready
[service.other-file]
check.exec = cat /srv/tmp/missing
[service.other-failure]
check.exec = touch /tmp/made && echo /tmp/made is empty, not found in /proc/self/stat && exit 2
[service.other-right]
check.exec = cat /etc/shadow
CONF
# No script of `on` may contain this server's name, because pgrep -f would find that shell.
unit server.service '[Service]' User=nobody "ExecStart=/usr/bin/python3 -c \"import signal, socket; \\
	s = [socket.create_server(a) for a in (('', 8081), ('127.0.0.1', 8082))]; signal.pause()\" some-server"
on a 'systemctl start server'
on a 'touch /home/ready /tmp/ready /dev/ready; chmod 777 /srv; systemctl restart kithd'
for case in ionice:command-checks home:ProtectHome=no tmp:PrivateTmp=no \
	device:PrivateDevices=no write:ReadWritePaths=; do
	check "the check ${case%:*} names the sandbox and its cure" note_of "${case%:*}" "sandbox.*${case#*:}"
done
for case in 'other-file:No such file' 'other-failure:is empty' 'other-right:Permission denied'; do
	check "the check ${case%:*} keeps its own note" note_of "${case%:*}" "${case#*:}"
done
check "checks see /proc and other processes without a drop-in" until_true on a '
	for name in proc process pattern; do kith --plain check $name | grep ^passing; done'
check "so pgrep -f fails for a dead server, and no note is needed" until_true on a '
	kith --plain check dead | grep ^critical; kith --json status >status; not grep check_blind status'
check "a plain pgrep -f passes for a live server of another user" until_true on a '
	test "$(ps -o user= -p $(systemctl show -P MainPID server))" = nobody
	kith --plain check server | grep ^passing; kith wait "service server==1" --for 1s'
check "kithd can list sockets, so a server on loopback alone is critical" until_true on a '
	kith --plain services loopback --all | grep ^critical; kith services loopback --all | grep "only on loopback"'
on a 'systemctl stop server; rm /etc/systemd/system/server.service'
check "once the server is dead, that pgrep takes it out of the answers, without check_blind" until_true on a '
	kith --plain services server --all | grep ^critical; kith wait "service server==0" --for 1s
	kith --json status >status; not grep check_blind status'
unit kithd.service.d/hidden.conf '[Service]' ProtectProc=invisible
on a 'systemctl restart kithd'
check "where /proc hides processes, a check names the cure" note_of process 'remove hidepid or ProtectProc='
check "and a live server that pgrep -f cannot see stays in the answers, with a note" on a '
	kith wait "service pattern>=1"; kith --json status | grep check_blind'
on a 'rm /etc/systemd/system/kithd.service.d/hidden.conf'
unit kithd.service.d/cures.conf "$(cat "$work/a/usr/share/kith/command-checks.conf")" \
	ProtectHome=no PrivateTmp=no PrivateDevices=no ReadWritePaths=/srv
check "each cure works" on a '
	systemctl restart kithd
	for name in proc process pattern ionice home tmp device write; do
		kith wait "service $name>=1"; timeout 60 sh -c "until kith --plain check $name | grep ^passing; do sleep 0.1; done"
	done'
on a 'rm /home/ready; systemctl restart kithd'
check "a lifted restriction is not blamed" note_of home 'cat: /home/ready: No such file'
on a 'rm -r /etc/kith/conf.d/sandbox.conf /etc/systemd/system/kithd.service.d
	systemctl daemon-reload; systemctl stop kithd'

# ---- units

check "kithd.socket starts the daemon for a query on port 53" on a '
	printf "[dns]\nlisten = 127.0.0.2:53\n" >/etc/kith/conf.d/dns.conf
	mkdir /run/systemd/system/kithd.socket.d
	zcat /usr/share/man/man7/kith-install.7.gz | grep -E "^(.Socket.$|Listen)" \
		>/run/systemd/system/kithd.socket.d/port.conf
	systemctl daemon-reload; systemctl enable --now kithd.socket
	echo nameserver 127.0.0.2 >/etc/resolv.conf
	getent -s dns ahostsv4 b.node.kith.internal | grep 192.0.2.2'
check "the drop-in allows a command check" on a '
	printf "[checks]\nexec = yes\n[service.load]\ncheck.exec = nice cat /proc/loadavg /proc/1/comm\n" \
		>/etc/kith/conf.d/load.conf
	install -Dm644 /usr/share/kith/command-checks.conf -t /run/systemd/system/kithd.service.d
	systemctl daemon-reload; systemctl restart kithd; kith wait "service load>=1"; kith config check'
check "kith-handle.service answers a query, outside kithd's sandbox" until_true on a '
	printf "[save]\nrun = user:save,query:save=tee -a /etc/saved\n" >/etc/kith/handlers.conf
	systemctl enable --now kith-handle; kith query -fa save one; grep -x one /etc/saved'
check "it refuses to reload an invalid file, and keeps running" on a '
	cp /etc/kith/handlers.conf .; echo "[x" >>/etc/kith/handlers.conf; not systemctl reload kith-handle
	kith query -fa save two'
spared "an upgrade spares it meanwhile" kith-handle handlers.conf
on a 'cp handlers.conf /etc/kith'
on a 'systemctl stop kith-handle kithd.socket kithd'
on b 'kith event save three'
check "it runs an event that was sent while both units were stopped" until_true on a '
	systemctl start kithd.socket kith-handle; test "$(xargs </etc/saved)" = "one two three"'
on a 'mkdir /run/systemd/system/kith-handle.service.d
	printf "[Service]\nUser=nobody\n" >/run/systemd/system/kith-handle.service.d/user.conf
	printf "[who]\nrun = query:who=id -un\n" >>/etc/kith/handlers.conf
	systemctl daemon-reload; systemctl restart kith-handle'
check "a drop-in gives the handlers another user" until_true on b 'kith query -fa who | grep nobody'
check "the renewal timer runs with kithd, and its service waits for a renewer" on a '
	systemctl is-active kith-renew.timer; systemctl start kith-renew
	test "$(systemctl show -P ConditionResult kith-renew)" = no'
check "with one, it succeeds in its sandbox, and kithd cannot read the key" on a '
	kith authority renewer | kith renew --install -; systemctl start kith-renew
	test "$(systemctl show -P ConditionResult -P Result kith-renew | sort | xargs)" = "success yes"
	not runuser -u kith cat /var/lib/kith-renew/renewer.authority'
need "control.group takes the socket from group kith" on a '
	printf "[control]\ngroup = users\n" >/etc/kith/conf.d/group.conf; systemctl restart kithd
	stat -c %G /run/kith/kithd.sock | grep users
	faketime --exclude-monotonic -f -300d kith admit d --days 400 >d.join'
cp "$work/a/root/d.join" "$work/b/root"
need "a member with an old certificate joins" on b '
	kith join d.join --state /root/d
	kithd --state /root/d --socket /root/d.sock -o network.listen=192.0.2.2:5504 -o dns.listen= >d.log 2>&1 &
	kith --socket /root/d.sock wait "member a alive"; test ! -e d/certificate'
need "a lists it" on a 'kith wait "member d alive"'
unit kith-renew.timer.d/now.conf '[Timer]' OnActiveSec=0 RandomizedDelaySec=0 AccuracySec=1ms
on a 'systemctl restart kith-renew.timer'
check "the timer renews it" until_true on b 'test -s d/certificate'
check "and its service succeeds" until_true on a '
	test "$(systemctl show -P ActiveState -P Result kith-renew | sort | xargs)" = "inactive success"'
on a 'rm -r /etc/systemd/system/kith-renew.timer.d; systemctl daemon-reload'
on b 'kith --socket /root/d.sock leave'
check "a second cluster waits for its address" on a '
	kith init lab --state /var/lib/kith@lab --config /etc/kith@lab --seed 192.0.2.9:5494
	printf "[network]\nlisten = 192.0.2.9:5494\n[dns]\nlisten = 127.0.0.1:5496\n" >>/etc/kith@lab/kith.conf
	systemctl enable kithd@lab; not systemctl start kithd@lab'
check "beyond the usual start limit" until_true on a 'test $(systemctl show -P NRestarts kithd@lab) -gt 5'
ip_in a "addr add 192.0.2.9/24 dev eth0"
check "and then runs beside the first" until_true on a '
	kith --socket /run/kith@lab/kithd.sock members | grep 192.0.2.9:5494; kith members b'
check "name lookups are ordered after it too" until_true on a 'systemctl is-active kith-lookup@kithd@lab.target'
check "an upgrade restarts it too" on a "
	before=\$(systemctl show -p MainPID kithd@lab); dpkg -i newer/kithd_*.deb
	systemctl is-active kithd@lab; test \$before != \$(systemctl show -p MainPID kithd@lab)"
on a 'mkdir -p /etc/kith@lab/conf.d; echo "[x" >/etc/kith@lab/conf.d/x.conf'
spared "unless its configuration is invalid" kithd@lab x.conf
check "it can leave permanently, while the first cluster goes on" on a '
	rm /etc/kith@lab/conf.d/x.conf; lab="kith --socket /run/kith@lab/kithd.sock"
	$lab leave --permanent; systemctl restart kithd@lab; not systemctl is-active kithd@lab
	$lab status 2>&1 | grep "undo --state /var/lib/kith@lab"; kith members b
	$lab leave --undo; systemctl start kithd@lab; $lab members'

# ---- remove and purge

check "removing stops all units, restores nsswitch.conf and keeps the state" on a '
	apt-get remove -y kithd libnss-kith; not systemctl is-active kith-handle kith-renew.timer
	not grep : /proc/net/udp; cmp nsswitch.conf /etc/nsswitch.conf; test -s /var/lib/kith/identity'
# A purge would keep this signing log, as it keeps every *.issued file.
need "the renewer has logged its certificate" on a 'rm /var/lib/kith-renew/renewer.issued'
check "purging leaves no file and no user" on a '
	rm -r /run/systemd/system/kithd.*; apt-get purge -y "^kith" "^libkith" libnss-kith
	find /etc /usr /var /run -path /run/systemd -prune -o -name "*kith*" -print | not grep .
	not grep kith /etc/passwd /etc/group'
check "but spares an authority file" on b '
	kith leave; flock /var/lib/kith/lock true; touch /etc/kith/prod.authority; apt-get purge -y kithd
	test "$(ls /etc/kith)" = prod.authority -a ! -e /var/lib/kith'

# ---- kith init before the daemon's package

check "the package gives kithd a kith.conf from before its user existed" on a "
	$install ./kith_*.deb; kith init early; stat -c %U:%G:%a /etc/kith/kith.conf | grep -x root:root:640
	$install $chosen; stat -c %U:%G:%a /etc/kith/kith.conf | grep -x root:kith:640
	systemctl start kithd; kith wait 'members>=1'; systemctl reload kithd"
need "the host is fresh again" on a 'apt-get purge -y "^kith" "^libkith" libnss-kith; test ! -e /etc/kith'

# ---- the previous release, installed from source

old=$cache/installed-$previous
[ -d "$old" ] || need "the previous release builds" build_previous
cp -a "$old" "$work/a/opt/old"
need "it writes a state directory as root" on a '
	export PATH=/opt/old/bin:/opt/old/sbin:$PATH LD_LIBRARY_PATH=/opt/old/lib KITH_SOCKET=/root/old.sock
	kith init old --state /var/lib/kith --config /etc/kith
	printf "[node]\ntag = from=file\n" >>/etc/kith/kith.conf
	kithd -c /etc/kith/kith.conf --state /var/lib/kith --socket $KITH_SOCKET >log 2>&1 &
	kith wait "members>=1"; kith register web --port 80; kith register db --port 81; kith drain db
	kith wait "service web>=1"; kith services --all --plain | cut -f1,2 >services
	kill $!; wait $!; sha256sum /etc/kith/kith.conf /var/lib/kith/identity /var/lib/kith/cluster.join >sums'
check "the packages keep its identity, settings, services, drains and authority" on a "
	$install $chosen; systemctl start kithd; kith wait 'service web>=1'
	sha256sum -c sums; kith members tag:from=file; kith services --all --plain | cut -f1,2 | diff services -
	kith renew a --authority old.authority"

[ "$tap_failed" -eq 0 ] || diag "$(on a 'journalctl -n 40' 2>&1)"
done_testing
