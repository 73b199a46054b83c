#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A reload reports what is not in effect, and a failed part keeps what works.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}" "${out=}" "${code=}"

cluster a
conf=$tmp/kith.conf
: >"$conf"
start a -c "$conf"
reload() {
	out=$(ask a reload 2>&1)
	code=$?
}

printf '[timing]\nprofile = wan\n' >"$conf"
reload
reload
claim_exit "a second reload still asks for the restart" 0 "needs restart: timing.profile"
: >"$conf"
reload
check "a change that was taken back needs none" test "$out" = reloaded

mkdir "$tmp/conf.d"
printf '[service.web]\nport = 80\n' >"$conf"
printf '[service.web]\nid = web-2\nport = 81\n' >"$tmp/conf.d/new.conf"
"$kithd" --check -c "$conf" --state "$tmp/a" --socket "$tmp/a.sock" 2>"$tmp/warnings"
check "a check warns of a replaced instance" grep new.conf "$tmp/warnings"
reload
check "a reload prints the same warnings" test "$out" = "$(cat "$tmp/warnings" && echo reloaded)"
check "but none with --quiet, like a check" test "$(ask a -q reload 2>&1 && echo ok)" = ok
rm -r "$tmp/conf.d"

long=$(printf '%0300d' 0)
ask a -q tag set --persist "kept=$long"
printf '[node]\ntag = big=%s\n' "$long" >"$conf"
reload
claim_exit "a reload reports the persistent tags that it drops" 0 "persistent tags are not advertised"
reload
claim_exit "and so does the next" 0 "persistent tags are not advertised"
ask a -q tag unset --persist kept
reload
check "until they are unset" test "$out" = reloaded

handlers=$tmp/handlers.conf
printf '[deploy]\nrun = user:deploy=echo deployed; false\n' >"$handlers"
mkfifo "$tmp/handle.pipe"
cat "$tmp/handle.pipe" >"$tmp/handle.log" &
(
	trap '' XFSZ # a limit on the file size stands for a full disk
	exec "$kith" --socket "$tmp/a.sock" handle --state "$tmp/cursors" --file "$handlers"
) >"$tmp/handle.pipe" 2>&1 &
echo $! >"$tmp/handle.pid"
until_true logged handle 'deploy: listening'
echo damaged >"$tmp/cursors/broken.cursors"
printf '[broken]\nrun = user:broken=true\n' >>"$handlers"
kill -HUP "$(pid handle)"
check "a new handler that cannot start is reported" until_true logged handle 'handler broken did not start'
if command -v prlimit >/dev/null; then
	prlimit --pid "$(pid handle)" --fsize=0:
	printf '[space]\nrun = query:space=true\n' >>"$handlers"
	kill -HUP "$(pid handle)"
	check "a new handler starts on a full disk" until_true logged handle 'space: listening'
else
	skip "a new handler starts on a full disk" "prlimit(1) is missing"
fi
ask a -q event deploy
check "the old handler still runs" until_true logged handle deployed
stop handle
stop a QUIT

done_testing
