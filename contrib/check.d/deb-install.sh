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
: "${cache:?}" "${work:?}" "${tap_failed:?}"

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

build_first_release() {
	git -C "$top_srcdir" archive --prefix=old/ d834cd7 | tar -x -C "$work" && cd "$work/old" &&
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

[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"
new_host b
cp "$cache"/packages/*.deb "$cache"/packages/optional/*.deb "$top_srcdir/tests/daemon/lookups.py" "$work/b/root"
new_host a b
new_host c b
need "newer packages" make_newer "$work/a/root/newer"
need "a gets systemd" prepare a "cd /root; $install systemd python3-minimal; $install -d $chosen"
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
cp "$work/a/root/b.join" "$work/b/root"
need "b joins, and its daemon runs as user kith" on b '
	kith join b.join; kithd >log 2>&1 &
	kith wait "members>=2"; grep "^Uid:.$(id -u kith)" /proc/$!/status'
check "an HTTP check passes in the sandbox" on a '
	printf "[http]\nlisten = 127.0.0.1:8500\n" >/etc/kith/conf.d/http.conf; systemctl restart kithd
	printf "[service.web]\nport = 80\ncheck.http = http://127.0.0.1:8500/\n" >/etc/kith/conf.d/web.conf
	systemctl reload kithd; kith wait "service web>=1"'
check "glibc resolves the service" until_true on b 'getent hosts web.service.kith.internal | grep 192.0.2.1'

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
	not systemctl is-active kithd; not grep : /proc/net/udp; test ! -e /run/kith"

# ---- shutdown

# app.service stands for any application. While it stops, it records what its own host answers.
need "an application registers a service" on a '
	printf "[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/sh -c \"%s\"\n" \
		"kith services app --all --plain >/root/at-stop" >/etc/systemd/system/app.service
	printf "[Unit]\nAfter=kithd.service\n[Install]\nWantedBy=multi-user.target\n" >>/etc/systemd/system/app.service
	systemctl enable --now app kithd; kith register app:81; kith wait "service app>=1"'
check "stopping the units by hand is not a shutdown" on a '
	systemctl is-active kith-shutdown; systemctl restart kith-shutdown; systemctl stop kith-shutdown
	systemctl try-restart kithd; systemctl is-active kith-shutdown; kith wait "service app>=1"
	journalctl -u kithd >journal; grep daemon.stop journal; not grep daemon.shutdown journal'
need "b lists the service" on b 'kith wait "service app>=1"'
need "systemd knows that it runs in a container" on a 'systemd-detect-virt --container'
on a 'systemctl --no-block poweroff'
check "a poweroff withdraws it" until_true on b 'kith services app --all | grep "shutting down"'
wait "$(cat "$work/a.pid")"
check "before the application stops, and while kithd still answers" grep ^drained "$work/a/root/at-stop"
boot a 1 /lib/systemd/systemd
check "it returns after the boot" on b 'kith wait "service app>=1" --for 2m'
need "the boot completes" until_true on a 'systemctl is-active kith-shutdown'
on a 'kith deregister app; systemctl disable --now app; rm /etc/systemd/system/app.service; systemctl stop kithd'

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
	cp handlers.conf /etc/kith; kith query -fa save two'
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
check "a second cluster waits for its address" on a '
	kith init lab --state /var/lib/kith@lab --config /etc/kith@lab --seed 192.0.2.9:5494
	printf "[network]\nlisten = 192.0.2.9:5494\n[dns]\nlisten = 127.0.0.1:5496\n" >>/etc/kith@lab/kith.conf
	systemctl enable kithd@lab; not systemctl start kithd@lab'
check "beyond the usual start limit" until_true on a 'test $(systemctl show -P NRestarts kithd@lab) -gt 5'
ip_in a "addr add 192.0.2.9/24 dev eth0"
check "and then runs beside the first" until_true on a '
	kith --socket /run/kith@lab/kithd.sock members | grep 192.0.2.9:5494; kith members b'
check "an upgrade restarts it too" on a "
	before=\$(systemctl show -p MainPID kithd@lab); dpkg -i newer/kithd_*.deb
	systemctl is-active kithd@lab; test \$before != \$(systemctl show -p MainPID kithd@lab)"

# ---- remove and purge

check "removing stops all units, restores nsswitch.conf and keeps the state" on a '
	apt-get remove -y kithd libnss-kith; not systemctl is-active kith-handle kith-renew.timer
	not grep : /proc/net/udp; cmp nsswitch.conf /etc/nsswitch.conf; test -s /var/lib/kith/identity'
check "purging leaves no file and no user" on a '
	rm -r /run/systemd/system/kithd.*; apt-get purge -y "^kith" "^libkith" libnss-kith
	find /etc /usr /var /run -path /run/systemd -prune -o -name "*kith*" -print | not grep .
	not grep kith /etc/passwd /etc/group'
check "but spares an authority file" on b '
	kith leave; flock /var/lib/kith/lock true; touch /etc/kith/prod.authority; apt-get purge -y kithd
	test "$(ls /etc/kith)" = prod.authority -a ! -e /var/lib/kith'

# ---- the first release

old=$cache/first-release
[ -d "$old" ] || need "the first release builds" build_first_release
cp -a "$old" "$work/a/opt/old"
cp -L "$(cc -print-file-name=libinih.so.1)" "$work/a/opt/old/lib"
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
