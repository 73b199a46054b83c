#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What kithd prints or confirms stays true: in filters, in the history, and after a crash.

. "${top_srcdir:?}/tests/daemon/lib.sh"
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
stop a QUIT

done_testing
