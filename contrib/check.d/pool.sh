#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A pool runs for two years under systemd, with the build's programs and the packaged units. Each
# month the image gets a new ticket, one host is replaced and another reboots. web-0 stays throughout.
# After the setup no command runs on a host: the workstation reads their sockets,
# and creates the tickets.
#
# The wall clock of kith's units moves three days at a time. systemd keeps the real clock, so a
# drop-in makes the renewal timer fire every two seconds. The build may have any prefix, so the
# commands name the paths of the packages.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}" "${top_builddir:?}"

set_day() {
	python3 -Sc "import struct; open('$work/clock', 'r+b').write(struct.pack('q', $1 * 86400))"
}

# kith_at HOST WORD...: runs the command on the workstation, with that host's socket.
kith_at() {
	read -r parent <"$work/$1.pid"
	read -r init <"/proc/$parent/task/$parent/children"
	socket=/proc/$init/root/run/kith/kithd.sock
	shift
	env -C "$work" SHIFT_FILE="$work/clock" LD_PRELOAD="$work/image/usr/lib/shifted_clock.so" \
		"$work/image/usr/bin/kith" -s "$socket" "$@"
}

install_build() {
	units=$work/image/lib/systemd/system
	cp "$top_builddir/kith" "$work/image/usr/bin" && cp "$top_builddir/.libs/kithd" "$work/image/usr/sbin" &&
		cp -P "$top_builddir"/.libs/libkith.so* "$work/image/usr/lib" || return
	for library in $(ldd "$top_builddir/kith" "$top_builddir/.libs/kithd" | awk '$3 ~ /^\// && !/libkith/ { print $3 }'); do
		[ -e "$work/image$library" ] || cp "$library" "$work/image$library"
	done
	for unit in "$top_srcdir"/contrib/systemd/kith*; do
		sed 's|@bindir@|/usr/bin|; s|@sbindir@|/usr/sbin|; s|@sysconfdir@|/etc|' "$unit" \
			>"$units/$(basename "$unit" .in)"
	done
	for unit in kithd kith-join kith-renew; do
		mkdir "$units/$unit.service.d"
		printf '[Service]\nEnvironment=SHIFT_FILE=/clock SHIFT_SYNCED=1 LD_PRELOAD=%s KITH_SOCKET=%s\n' \
			/usr/lib/shifted_clock.so /run/kith/kithd.sock >"$units/$unit.service.d/clock.conf"
	done
	printf '[Service]\nEnvironment=KITHD_TIMING_%s\n' PROBE_INTERVAL=250ms PROBE_TIMEOUT=100ms \
		RELAY_TIMEOUT=100ms GOSSIP_INTERVAL=20ms >"$units/kithd.service.d/quick.conf"
	mkdir "$units/kith-renew.timer.d" "$work/image/etc/kith"
	printf '[Unit]\nStartLimitIntervalSec=0\n' >"$units/kith-renew.service.d/often.conf"
	printf '[Timer]\nOnCalendar=*:*:0/2\nRandomizedDelaySec=0\nAccuracySec=100ms\n' \
		>"$units/kith-renew.timer.d/often.conf"
	cp "$top_srcdir/contrib/systemd/sysusers.d/kith.conf" "$work/image/usr/lib/sysusers.d"
	cc -D_GNU_SOURCE -shared -fPIC -o "$work/image/usr/lib/shifted_clock.so" \
		"$top_srcdir/tests/support/shifted_clock.c" -ldl &&
		prepare image 'systemd-sysusers; systemctl enable kithd; : >/etc/machine-id'
}

launch() { new_host "$1" image && ln "$work/clock" "$work/$1/clock" && boot "$1" "$2" /lib/systemd/systemd; }
# A provisioning tool leaves the ticket public, and with the owner that it had.
new_ticket() {
	kith_at ops-1 ticket --ttl 7d -a web.pool >"$work/ticket.join" &&
		install -m 644 -o 4001 "$work/ticket.join" "$work/image/etc/kith/ticket.join"
}
field() { grep -o "\"$1\": *[^,}]*" | head -n 1; }
is_renewed() { kith_at ops-1 --json why "$1" | field issuer | grep -F "$pool"; }
is_whole() {
	for host in ops-1 ops-2 web-0 "$newest"; do
		[ "$(kith_at "$host" -p members state=alive | wc -l) $(kith_at "$host" -p services web | wc -l)" = '4 2' ] || return
	done
}

# A step of the clock makes each member sign a record, which must arrive before the next step.
records() {
	for host in ops-1 ops-2 web-0 "$newest"; do
		kith_at "$host" --json members state=alive | tr -d ' \n' | grep -oE '"(id|epoch|seq)":[^,}]*' |
			paste - - - | sed "s/^/$host /"
	done
}
all_are_new() { [ "$(records | grep -cvxFf "$work/records")" -eq 16 ]; }
pass_month() {
	for day in $(seq $(($1 * 30 - 27)) 3 $(($1 * 30))); do
		records >"$work/records" && set_day "$day" && until_true all_are_new && is_whole || return
	done
}

save_journals() {
	for journal in "$work"/*/var/log/journal; do
		journalctl -q -D "$journal" -u kithd -u kith-join -n 9 >>"${journal%/var/log/journal}.log"
	done
}
trap 'save_journals; at_end' EXIT

touch "$work/clock" && set_day 0
new_host image
need "the image gets systemd" prepare image 'apt-get install -y --no-install-recommends systemd'
need "and kith" install_build
for number in 1 2; do
	launch "ops-$number" "$number"
	need "ops-$number runs systemd" until_true on "ops-$number" 'systemctl is-active multi-user.target'
	on "ops-$number" 'install -d -m 700 -o kith -g kith /var/lib/kith; mkdir -m 700 /var/lib/kith-renew' 2>/dev/null
done
need "ops-1 founds the cluster" on ops-1 '
	export KITH_SOCKET=/run/kith/kithd.sock
	kith init prod --days 400 --state /var/lib/kith --seed 192.0.2.1 --seed 192.0.2.2; systemctl start kithd; umask 077
	kith authority pool web --name "web-*" --service web --json >pool.json
	kith renew -a /var/lib/kith-renew --install web.pool
	kith authority renewer | kith renew -a /var/lib/kith-renew --install -
	kith authority renewer >renewer; kith admit ops-2 --days 400 >ops.join
	rm prod.authority'
cp -p "$work"/ops-1/root/* "$work/ops-2/root" && cp -p "$work/ops-1/root/web.pool" "$work"
pool=$(field id <"$work/ops-1/root/pool.json" | cut -d '"' -f 4)
need "ops-2 renews too" on ops-2 '
	export KITH_SOCKET=/run/kith/kithd.sock
	kith join ops.join --state /var/lib/kith; systemctl start kithd
	kith renew -a /var/lib/kith-renew --install renewer; kith renew -a /var/lib/kith-renew --install web.pool'
printf '[service.web]\nport = 80\n' >"$work/image/etc/kith/kith.conf"
need "the image gets a ticket" new_ticket
launch web-0 10
need "web-0 joins at its first start" until_true is_renewed web-0
check "the boot has made the ticket private" test "$(stat -c %a "$work/web-0/etc/kith/ticket.join")" = 600
identity=$(kith_at ops-1 --json why web-0 | field id)

for month in $(seq 25); do
	newest=web-$month
	need "month $month: the image gets a ticket" new_ticket
	launch "$newest" $((10 + month))
	need "the pool renews $newest" until_true is_renewed "$newest"
	if [ "$month" -gt 1 ]; then
		halt web-$((month - 1)) KILL
		rm -rf --one-file-system "$work/web-$((month - 1))"
	fi
	case $((month % 4)) in
	0) set -- web-0 10 KILL ;;
	1) set -- ops-1 1 RTMIN+4 ;;
	2) set -- web-0 10 RTMIN+4 ;;
	3) set -- ops-2 2 KILL ;;
	esac
	halt "$1" "$3"
	boot "$1" "$2" /lib/systemd/systemd
	need "the cluster is whole" until_true is_whole
	need "and stays so until day $((month * 30))" pass_month "$month"
done
check "web-0 has its first identity" test "$(kith_at ops-1 --json why web-0 | field id)" = "${identity:?}"
check "the replaced hosts are forgotten" test "$(kith_at ops-1 -p members | wc -l)" -eq 4
for name in ops-1 ops-2 web-0 "$newest"; do
	check "$name is healthy" until_true kith_at "$name" status
	check "and no start of it failed to join" \
		test -z "$(journalctl -q -D "$work/$name/var/log/journal" -u kith-join -p warning)"
done
done_testing
