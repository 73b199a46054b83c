#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The service file: systemd understands each line, and its cage is as tight as it was.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${top_builddir:?}"

unit=$top_builddir/kithd.service
check "a late address cannot exhaust the start limit" grep -qx StartLimitIntervalSec=0 "$unit"
check "exit 78 comes from the main process, where it prevents a restart" \
	test "$(grep -c '^ExecStartPre=' "$unit")" -eq 0
check "kithd starts the unit that orders name lookups" grep -qx 'Wants=nss-lookup.target kith-lookup@%N.service' "$unit"
check "an instance has its own mark of a permanent leave" \
	grep -qx 'ConditionPathExists=!/var/lib/kith@%i/left-permanently' "$top_builddir/kithd@.service"
check "the socket opens on a host that joins later in the same boot" \
	test "$(grep -c '^ConditionPathExists=[^!]' "$top_srcdir/contrib/systemd/kithd.socket")" -eq 0
checks_its_start() { # the reload validates the files that the start reads
	[ "$(sed -n 's/^ExecReload=\(.*\) --check/\1/p' "$1")" = "$(sed -n 's/^ExecStart=//p' "$1")" ]
}
check "a reload fails with a broken configuration" checks_its_start "$unit"
check "also in the template" checks_its_start "$top_builddir/kithd@.service"

# Runs the command of kith-ready@.service with an unready kithd and one job of systemd.
# shellcheck disable=SC2016 # the inner shell expands them
ready_limit() { # UNIT STATE [LIMIT]
	sed -n "/^ExecStart=/,\$ { s/^ExecStart=[^']*'//; s/' %i\$//; s/[\$][\$]/\$/g; s|[^ ]*/kith wait|kith wait|; p; }" \
		"$top_builddir/kith-ready@.service" | job=$1 state=$2 KITH_READY_LIMIT=${3-} sh -c '
		kith() { echo "$4" | grep -xE "0|([0-9.]+(ns|ms|s|m|h|d))+" && return 1; return 2; }
		systemctl() { for pattern; do case $job in $pattern) echo "7 $job start $state"; esac; done; }
		eval "$(cat)"' kithd | tail -n 1
}
check "a tunnel waits only briefly for kithd" test "$(ready_limit wg-quick@wg0.service waiting)" = 10s
check "a tunnel that is starting keeps the whole wait" test "$(ready_limit wg-quick@wg0.service running)" = 60s
check "and so does any other unit" test "$(ready_limit nginx.service waiting)" = 60s
check "OpenVPN does not wait for name lookups, so it shortens nothing" \
	test "$(ready_limit openvpn-client@office.service waiting)" = 60s
line_s=$(sed -n 's/^#define KITH_READY_LINE_US (\([0-9]*\) .*/\1/p' "$top_srcdir/src/core/node/readiness.h")
check "the wait outlasts that of a branch for its line" \
	test "$(ready_limit nginx.service waiting | tr -d s)" -gt $((line_s + 10))
limit_is() { [ "$(ready_limit "${3-nginx.service}" waiting "$1")" = "$2" ]; } # VALUE LIMIT [UNIT]
check "a drop-in may use a duration that only kith knows" limit_is 5000000000ns 5000000000ns
check "a value that is no time span keeps the usual limit" limit_is soon 60s
check "also if it looks like an option" limit_is --version 10s wg-quick@wg0.service

check "command checks see /proc as any user does" \
	sh -c '! grep -E "^(ProtectProc|ProcSubset)=" "$@"' sh "$top_builddir/kithd.service" "$top_builddir/kithd@.service"

if ! command -v systemd-analyze >/dev/null; then
	skip "a drop-in sets the limit" "systemd-analyze is missing"
	skip "systemd understands the service" "systemd-analyze is missing"
	skip "the cage is tight" "systemd-analyze is missing"
	done_testing
	exit
fi
for row in 2m=120000ms 1.5s=1500ms 0=0ms 1d1h=90000000ms 2min=120000ms 90=90000ms '1min 30s=90000ms' \
	1us=1ms infinity=315360000000ms; do
	check "a drop-in sets the limit ${row%=*}" limit_is "${row%=*}" "${row#*=}"
done
check "also while a tunnel waits" limit_is 45s 45000ms wg-quick@wg0.service
tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT

# verify wants the programs to be there and executable.
sed "s|^\(Exec[A-Za-z]*=\)[^ ]*/kithd|\1/bin/true|" "$top_builddir/kithd.service" >"$tmp/kithd.service"
understood() {
	systemd-analyze verify --man=no "$1" >"$tmp/out" 2>&1 && ! grep -F "$1" "$tmp/out"
}
check "systemd understands the service" understood "$tmp/kithd.service"
mkdir "$tmp/kithd@.service.d"
cp "$top_srcdir/contrib/systemd/kithd.socket" "$top_srcdir/contrib/systemd/kith-shutdown.service" "$tmp"
cp "$top_srcdir/contrib/systemd/command-checks.conf" "$tmp/kithd@.service.d"
sed "s|^\(Exec[A-Za-z]*=\)[^ ]*/kithd|\1/bin/true|" "$top_builddir/kithd@.service" >"$tmp/kithd@.service"
check "and the socket" understood "$tmp/kithd.socket"
cp "$top_srcdir/contrib/systemd/kithd-bridges.socket" "$tmp"
check "and the socket for containers" understood "$tmp/kithd-bridges.socket"
sed 's|^ExecStart=[^ ]*|ExecStart=/bin/true|' "$top_builddir/kith-containers.service" >"$tmp/kith-containers.service"
check "and the follower of containers" understood "$tmp/kith-containers.service"
sed 's|^\(Exec[A-Za-z]*=\)[^ ]*|\1/bin/true|' "$top_builddir/kith-proxy.service" >"$tmp/kith-proxy.service"
check "and the proxy" understood "$tmp/kith-proxy.service"
check "a stop keeps the directory that containers mount" grep -x RuntimeDirectoryPreserve=yes "$tmp/kithd.service"
check "and the unit for shutdowns" understood "$tmp/kith-shutdown.service"
check "and the template with the drop-in for command checks" understood "$tmp/kithd@.service"
sed 's|^ExecStart=[^ ]*|ExecStart=/bin/true|' "$top_builddir/kith-renew.service" >"$tmp/kith-renew.service"
cp "$top_srcdir/contrib/systemd/kith-renew.timer" "$tmp"
check "and the renewer" understood "$tmp/kith-renew.service"
check "and its timer" understood "$tmp/kith-renew.timer"
sed 's|^ExecStart=[^ ]*|ExecStart=/bin/true|' "$top_builddir/kith-join.service" >"$tmp/kith-join.service"
check "and the unit that joins" understood "$tmp/kith-join.service"
cp "$top_srcdir"/contrib/systemd/kith-lookup@.* "$top_builddir/kith-ready@.service" "$tmp"
check "and the wait for readiness" understood "$tmp/kith-ready@.service"
mkdir "$tmp/kithd.service.d"
printf '[Unit]\nAfter=nss-lookup.target\n[Service]\nExecStart=/bin/true\n' >"$tmp/tunnel.service"
printf '[Unit]\nWants=tunnel.service\nAfter=tunnel.service\n' >"$tmp/kithd.service.d/tunnel.conf"
has_no_cycle() { understood "$1" && ! grep -E 'ordering cycle|kith-lookup' "$tmp/out"; }
check "kithd can start after a tunnel that resolves names" has_no_cycle "$tmp/kithd.service"
rm -r "$tmp/kithd.service.d"
mkdir "$tmp/mutant"
sed 's/^ProtectHome=yes/ProtectHomes=yes/' "$tmp/kithd.service" >"$tmp/mutant/kithd.service"
check "and an unknown setting is caught" sh -c \
	"systemd-analyze verify --man=no '$tmp/mutant/kithd.service' 2>&1 | grep -q ProtectHomes"

# Tenths of systemd's exposure level: 0 is none, 100 is a root shell.
tight() { systemd-analyze security --offline=yes --threshold="$2" --no-pager "$1" >"$tmp/out" 2>&1; }
if systemd-analyze security --offline=yes /dev/null 2>&1 | grep -q 'unrecognized option'; then
	skip "the cage is tight" "systemd-analyze has no --offline"
else
	check "the cage is tight" tight "$tmp/kithd.service" 18
	diag "$(tail -n 1 "$tmp/out")"
	cat "$tmp/kithd@.service" "$tmp"/kithd@.service.d/*.conf >"$tmp/relaxed.service"
	check "with command checks the exposure is at most 2.0" tight "$tmp/relaxed.service" 20
	diag "$(tail -n 1 "$tmp/out")"
	sed '/^SystemCallFilter=/d' "$tmp/kithd.service" >"$tmp/mutant/kithd.service"
	check "and a door left open is caught" sh -c \
		"! systemd-analyze security --offline=yes --threshold=18 '$tmp/mutant/kithd.service' >/dev/null 2>&1"
fi
done_testing
