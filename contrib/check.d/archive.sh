#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds the static archive. Its programs run unpacked in a root with only BusyBox, and installed on
# fresh hosts under systemd and OpenRC. One host then moves between the archive and the packages,
# which are those of deb-build.sh if that has run.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${cache:?}" "${work:?}"

need "the archive builds" sh "$top_srcdir/contrib/dist/archive"
[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"
new_host fresh
cp "$top_srcdir"/build-archive/kith-*-"$(uname -m)".tar.gz "$work/fresh/root"
printf '192.0.2.%s\n' '1 systemd' '2 openrc' '3 admin' >>"$work/fresh/etc/hosts"
need "a host gets ssh" prepare fresh '
	printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
	apt-get install -y --no-install-recommends openssh-server busybox-static man-db openssl procps sudo
	cd /root; mkdir -p .ssh; ssh-keygen -qt ed25519 -N "" -f .ssh/id_ed25519
	install -D .ssh/id_ed25519.pub /etc/skel/.ssh/authorized_keys
	useradd -m -p \* ops; echo "ops ALL=NOPASSWD: ALL" >/etc/sudoers.d/ops
	echo "Defaults !fqdn, secure_path=/sbin:/bin" >/etc/sudoers.d/as-on-rhel
	echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts'
for host in systemd openrc admin; do
	new_host $host fresh
done
cp "$cache"/packages/*.deb "$work/systemd/root"
need "one host gets systemd" prepare systemd '
	apt-get install -y --no-install-recommends systemd; apt-get install -dy --no-install-recommends /root/*.deb
	rm /usr/sbin/policy-rc.d'
need "another gets OpenRC" prepare openrc '
	apt-get install -y --no-install-recommends openrc sysvinit-core busybox-syslogd
	sed -i /getty/d /etc/inittab; echo SYSLOG_OPTS= >/etc/default/busybox-syslogd
	# These scripts manage hardware, disks and the kernel, which a test host shares.
	find /etc/runlevels -type l ! -name ssh ! -name busybox-syslogd -delete
	(cd /etc/init.d; rm -f *mount* check* hwclock.sh cgroups sendsigs halt reboot)
	sed -i "/^# Required-/s/:.*/:/" /etc/init.d/ssh /etc/init.d/busybox-syslogd
	echo "rc_sys=lxc" >>/etc/rc.conf; rc-update add ssh default; rc-update add busybox-syslogd default
	ln -s /sbin/rc-service /usr/local/sbin/service'

# ---- BusyBox alone

boot admin 3 sleep infinity
need "a root gets BusyBox and the archive" on admin '
	mkdir -p /bare; cd /bare; mkdir bin dev etc proc www; mkdir -m 1777 tmp; cp /bin/busybox bin
	mount --rbind /dev dev; mount --rbind /proc proc; cp /root/*.gz .
	chroot . /bin/busybox --install -s /bin; chroot . /bin/tar xzf *.gz'
bare() { on admin "PATH=/bin:/kith/bin:/kith/sbin /usr/sbin/chroot /bare sh -exc '$1'"; }
check "the programs take at most 8 MB" bare '
	test $(cat kith/*bin/* kith/libexec/kith/kith-check | wc -c) -le 8000000'
check "each has a build id" test "$(cd "$work/admin/bare/kith" &&
	readelf -n ./*bin/* libexec/kith/kith-check | grep -c 'Build ID')" = 3
check "only kith-check contains OpenSSL" bare '
	test "$(grep -l ssl/statem kith/*bin/* kith/libexec/kith/kith-[!c]* kith/libexec/kith/kith-check)" = \
		kith/libexec/kith/kith-check'
check "kith containers runs from that same file" bare '
	timeout 2 kith/bin/kith containers 2>&1 | grep "no engine answers"'
check "each library has a version and a notice" bare '
	cd kith/share/doc/kith; test $(grep -c " [0-9].* notices/" LIBRARIES) = $(ls notices | wc -l)
	test -s notices/musl; ls /kith/source/libmicrohttpd_*.orig.*'
check "the demo runs" bare 'kith demo'
need "servers for HTTP and TLS start" on admin '
	openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out /bare/ca -subj /CN=test \
		-addext subjectAltName=IP:127.0.0.1
	setsid -f openssl s_server -www -accept 8443 -key key -cert /bare/ca >/dev/null 2>&1
	touch /bare/www/index.html; busybox httpd -p 8080 -h /bare/www'
need "kithd starts with a numeric group" bare '
	kith init bare; setsid kithd -o control.group=4321 >log 2>&1 &
	kith wait ready --for 1m; test $(stat -c %g /run/kith/kithd.sock) = 4321'
check "an HTTP check passes without any CA file" bare '
	kith register plain:8080 --check-http http://127.0.0.1:8080/ --check-interval 1s
	kith wait "service plain==1" --for 1m
	kith register tls:8443 --id https --check-http https://127.0.0.1:8443/ --check-interval 1s
	kith register tls:8443 --id tcp --check-tcp 127.0.0.1:8443 --check-tls --check-interval 1s'
for bundle in /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/cert.pem; do
	check "TLS checks pass with $bundle, and fail without it" bare "
		mkdir -p ${bundle%/*}; cp ca $bundle; kith wait \"service tls==2\" --for 1m
		rm -rf /etc/ssl /etc/pki; kith wait \"service tls==0\" --for 1m"
done
check "the installer leaves the state of a running kithd to root" bare '
	kith/install 2>&1 | grep "stop it"; kith leave'
need "that kithd stops" on admin 'flock -w 60 /bare/var/lib/kith/lock true'
check "BusyBox is enough to install and remove the programs" bare '
	kith/install | grep "neither systemd nor OpenRC"
	test $(stat -c %U /var/lib/kith/identity) = kith; /usr/local/bin/kithd --check
	kith/install --remove; test -z "$(find /usr -type f)"'

# ---- systemd and OpenRC

power_on() {
	case $1 in
	systemd) boot systemd 1 /lib/systemd/systemd ;;
	openrc) rm -rf "$work/openrc/run/"* && boot openrc 2 /sbin/init ;;
	esac
	need "$1 runs sshd" until_true on admin "ssh ops@$1 true"
}
power_off() {
	case $1 in
	systemd) on systemd 'systemctl --no-block poweroff' ;;
	openrc) on openrc 'telinit 0' ;;
	esac 2>/dev/null
	need "$1 stops kithd" until_true is_down "$1"
	halt "$1" KILL 2>/dev/null
}
is_down() { ! on "$1" 'pgrep -x kithd'; }
example() { need "$host: $(printf %s "$2" | tr -s '\n ' ' ')" on "$host" "$2"; }
examples() { python3 -B "$top_srcdir/tests/support/examples.py" "$top_srcdir/man/$1" "$2"; }

# spared HOST NAME SCRIPT PATTERN [STATUS]: once the script has written $conf, an upgrade spares kithd.
spared() {
	check "$1: an upgrade spares kithd with $2" on "$1" "
		before=\$(pgrep -x kithd); conf=/etc/kith/conf.d/x.conf; $3
		status=0; kith/install 2>log || status=\$?; rm \$conf; cat log
		test \$status = ${5:-1}; grep '$4' log; test \$before = \$(pgrep -x kithd)"
}

power_on systemd
power_on openrc
steps=$(examples kith-install.7 'THE ARCHIVE' | grep 'tar ')
for host in admin systemd openrc; do
	touch -d yesterday "$work/$host/root/kith-1.0.0-linux-$(uname -m).tar.gz" # a former archive
	eval "$steps"
done
check "man -k finds a task" on admin 'man -k partition | grep kith-troubleshooting'
need "one command admits a host under systemd" on admin '
	kith init prod --no-member --seed 192.0.2.1 --seed 192.0.2.2
	kith admit systemd --ssh ops@systemd --renewer 2>log || { cat log; false; }; not grep scheduled log'
need "and under OpenRC, where no renewal is scheduled" on admin '
	kith admit openrc --ssh ops@openrc --renewer 2>log || { cat log; false; }; grep "nothing is scheduled" log'
grep -ho '/usr/share/[^] ]*' "$top_srcdir"/man/*.[1578] >"$work/systemd/root/paths"
check "the files that the manual names are installed" on systemd 'ls $(sed s,/usr,/usr/local, paths)'
{ echo '[Service]' && grep -h '^ExecStart=kith' "$top_srcdir/man/kith-dns.7"; } >"$work/systemd/root/x.service"
check "the manual's units find kith" on systemd 'systemd-analyze verify ./x.service'
check "the timer renews" on systemd 'systemctl is-active kith-renew.timer; systemctl start kith-renew'
check "the advised line for cron renews" on admin 'ssh ops@openrc sudo $(sed -n "s/.*\* //p" log | grep renew)'
check "OpenRC logs to syslog" until_true on openrc 'grep "kithd.*daemon.start" /var/log/messages'

# While it stops, the application records what its own host answers.
record='/usr/local/bin/kith services app-$(hostname) --all --plain >/root/at-stop'
printf '%s\n' '#!/sbin/openrc-run' 'start() { :; }' "stop() { $record; }" >"$work/openrc/etc/init.d/web"
printf '%s\n' '[Unit]' After=kithd.service '[Service]' RemainAfterExit=yes "ExecStop=/bin/sh -c '$record'" \
	'[Install]' WantedBy=multi-user.target >"$work/systemd/etc/systemd/system/web.service"
need "an application starts under OpenRC" on openrc '
	echo "depend() { need kithd; }" >>/etc/init.d/web; chmod +x /etc/init.d/web; rc-update add web; rc-service web start'
need "and under systemd" on systemd 'systemctl enable --now web'

# The commands of kith-operations(7), with RHEL's path for sudo.
host='admin'
mkdir "$work/admin/etc/prometheus" "$work/systemd/srv/web"
eval "$(examples kith-operations.7 MONITORING |
	sed 's/@web-2/@systemd/; s|sudo kith|sudo /usr/local/bin/kith|; /restart prometheus/d')"
check "the alerts arrive" grep -q KithMemberFailed "$work/admin/etc/prometheus/kith.rules.yml"
sed -n '/^#!.bin.sh/,${s|kith -q|/usr/local/bin/&|; s/web-1 web-2 web-3/systemd/; p; /^done/q}' \
	"$top_srcdir/man/kith-operations.7" >"$work/admin/root/deploy"
check "the deployment script runs" on admin 'ssh ops@systemd sudo /usr/local/bin/kith register web:80; sh deploy 2'

for host in systemd openrc; do
	[ $host = systemd ] && peer=openrc || peer=systemd
	is_offered="kith wait 'service app-$host==1' --for 1m"
	check "$host: kithd runs as its user, and checks a service" on $host "
		pgrep -xu kith kithd; mkdir www; touch www/index.html; busybox httpd -p 8080 -h www
		kith register web-$host:8080 --check-http http://127.0.0.1:8080/; kith register app-$host:81
		kith wait 'service web-$host==1' --for 1m; service kithd reload"
	check "$host: a handler starts" on $host '
		printf "[who]\nrun = query:who=hostname\n" >/etc/kith/handlers.conf; service kith-handle start'
	check "$host: an admission changes its zone" on admin "kith admit $host --ssh ops@$host --zone z --reissue"
	spared $host "a broken configuration" 'echo broken >$conf' 'nothing changed'
	spared $host "a wrong address" 'printf "[network]\nlisten = 192.0.2.77\n" >$conf' 'network.listen'
	spared $host "a new port" 'printf "[network]\nlisten = 0.0.0.0:5494\n" >$conf' 'not restarted' 0
	[ $host = openrc ] || spared $host "an unreadable file" 'install -m 600 /dev/null $conf' 'Permission denied'
	check "$host: an upgrade spares the handlers with a broken file" on $host '
		cp /etc/kith/handlers.conf .; echo "[x" >>/etc/kith/handlers.conf
		not kith/install; cp handlers.conf /etc/kith; service kith-handle status'
	check "$host: an upgrade restarts kithd, and removes outdated files" on $host '
		before=$(pgrep -x kithd); rm kith/share/man/man7/kith-serf.7; echo >>kith/sbin/kithd; kith/install
		test $before != $(pgrep -x kithd); cmp kith/sbin/kithd /proc/$(pgrep -x kithd)/exe
		test ! -e /usr/local/share/man/man7/kith-serf.7; service web status'
	check "$host: the handler answers" until_true on $peer "kith query who --plain | grep '$host.*$host'"
	check "$host: kithd returns after a crash" on $host "kill -9 \$(pgrep -x kithd); $is_offered"
	check "$host: kithd leaves" on $host 'kith leave'
	check "$host: and its service stops" until_true on $host '
		service kithd status 2>&1 | grep -E "inactive|status: stopped"; not pgrep -f "[s]upervise.*sbin/[k]ithd"'
	check "$host: a start rejoins" on $host 'service kithd start; kith members'
	need "$host: the peer lists the service" on $peer "$is_offered"
	power_off $host
	check "$host: a shutdown withdraws it" until_true on $peer "kith services app-$host --all | grep 'shutting down'"
	check "$host: before the application stops" grep ^drained "$work/$host/root/at-stop"
	power_on $host
	check "$host: it returns after the boot" on $peer "$is_offered"
done
need "the boot completes" until_true on openrc 'rc-service kith-shutdown status; not pgrep -x openrc'
check "OpenRC's own shutdown, as on Alpine, withdraws it too" on openrc '
	rm at-stop; openrc shutdown; grep ^drained at-stop'
halt openrc KILL
power_on openrc
need "the boot completes" until_true on openrc 'rc-service kith-shutdown status; not pgrep -x openrc'
for host in systemd openrc; do
	check "$host: a removal keeps only the state and the configuration" on $host '
		/usr/local/libexec/kith/install --remove; not pgrep -x "kithd?"; test -e /var/lib/kith/cluster.join
		test "$(find /usr/local /etc -name "*kith*" -prune)" = /etc/kith'
done

# ---- between the archive and the packages

need "a package gets the scripts of 1.4.0, which ignore the archive" on systemd '
	dpkg-deb -R kithd_*.deb tree; rm tree/DEBIAN/preinst; sed -i /installed-files/d tree/DEBIAN/p*rm
	dpkg-deb -Znone -b tree old.deb; sha256sum /var/lib/kith/identity /etc/kith/handlers.conf >sums'
runs_from() { # PREFIX
	on systemd "sha256sum -c sums; systemctl is-enabled kithd; kith wait 'member systemd alive' --for 1m
		cmp $1/sbin/kithd /proc/\$(pgrep -xu kith kithd)/exe"
}
for package in 'kithd_*.deb' old.deb; do
	need "$package follows the archive, which then refuses to hide it" on systemd "
		kith/install --remove; apt-get install -y --no-install-recommends ./$package ./kith_*.deb ./lib*.deb
		systemctl start kithd; not kith/install"
	check "the package runs the same member" runs_from /usr
	need "the archive follows it, and names the hidden command" on systemd '
		apt-get remove -y kithd; kith/install 2>log; grep "apt remove kith" log; systemctl start kithd'
	need "the package is purged" on systemd 'apt-get purge -y kithd kith'
	check "the archive still runs that member" runs_from /usr/local
done
check "the packages name the archive that would hide them" on systemd '
	dpkg -i kith_*.deb 2>log; grep hides log; not dpkg -i kithd_*.deb 2>log; grep "install --remove" log
	grep "systemctl start kithd" log'
need "an old package installs beside it, and is upgraded and purged" on systemd '
	dpkg -i old.deb; dpkg -i kithd_*.deb 2>log; grep hides log; dpkg --purge kithd'
check "the archive is unharmed" runs_from /usr/local
need "the archive is removed beside an old package" on systemd 'dpkg -i old.deb; kith/install --remove'
check "the package has taken over" runs_from /usr
done_testing
