#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What kithd prints or confirms stays true: in filters, in the history, and after a crash.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}" "${out=}"

cluster a
printf '[failover.payments]\ntry = pay\ntry = backup\n' >"$tmp/kith.conf"
start a -c "$tmp/kith.conf"
last_switch_is() { [ "$(ask a history --plain -n 1 payments | cut -f 4,6)" = "$(printf 'switched\t%s' "$1")" ]; }

ask a -q register backup:80
check "the history has a list's first entry" until_true last_switch_is "to backup, from no entry"
ask a -q register pay:80
check "and a switch" until_true last_switch_is "to pay, from backup"
for _ in 1 2 3 4 5 6; do ask a -q report pay a fail; done
check "also one by a breaker" until_true last_switch_is "to backup, from pay"
ask a -q deregister pay
ask a -q deregister backup
check "and the end of the last entry" until_true last_switch_is "to no entry, from backup"

state_of() { ask a services --all --plain "$1" | cut -f 1,8; }
ask a -q register good:80 --check-ttl 2h
ask a -q register bad:80 --check-ttl 2h
ask a -q check bad pass
ask a -q check good pass
check "a reported failure is on disk" sh -c "'$kith' --socket '$tmp/a.sock' -j check bad fail -m full | grep -q '\"kept\":true'"
stop a KILL
start a
check "a pass survives a crash" until_true ask a wait 'service good>=1' --for 0s
check "and so does a failure, with its note" test "$(state_of bad)" = "$(printf 'critical\tfull')"

for id in 1 2 3 4 5; do ask a -q register web:80 --id web$id --check-ttl 2h && ask a -q check web$id pass; done
ask a -q check web1 warn
ask a -q check web2 fail
ask a -q drain web3
for _ in 1 2 3 4 5 6; do ask a -q report web web4 fail; done
ids() { ask a services -v --plain web "$@" | cut -f 10 | paste -sd ' '; }
has_ids() { [ "$(ids "$1")" = "$2" ]; }
for pair in warning:web1 critical:web2 drained:web3 ejected:web4 passing:web5; do
	check "state=${pair%:*} selects a service" until_true has_ids "state=${pair%:*}" "${pair#*:}"
done
check "the state of the host still does" has_ids state=alive "web1 web2 web3 web4 web5"
check "and != excludes both" has_ids 'state != ejected and state != failed' "web1 web2 web3 web5"
"$kith" --socket "$tmp/a.sock" watch --plain --from 0 services state=ejected >"$tmp/watch.log" 2>&1 &
echo $! >"$tmp/watch.pid"
check "a watch takes the state too" until_true logged watch 'web4.ejected'
check "and omits the others" test "$(grep -c 'web[1235]' "$tmp/watch.log")" -eq 0
stop watch

entry=$(ask a history --plain -n 1 web)
stamp=$(printf '%s\n' "$entry" | cut -f 1)
has_entry() { ask a history --plain "$@" | grep -qxF "$entry"; }
check "the history takes its own timestamps" has_entry --since "$stamp" --until "$stamp"
check "and dates" has_entry --since "${stamp%T*}" --until '2999-01-01 10:00 UTC'
check "and an offset" has_entry --since "${stamp%Z}+01:00" --until "${stamp%Z}-01:00"
ask a -q history --until "${stamp%Z}+01:00"
check "which moves the time" test $? -eq 1
for bad in 2026-02-30 26-11-23 2026-11-23T25:00 '2026-11-23 x' ''; do
	ask a history --since "$bad" 2>/dev/null
	check "'$bad' is no date" test $? -eq 2
done
stop a QUIT

done_testing
