#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A daemon that dies without a word and comes back, again and again: the fourth time nobody is told.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}"

cluster a b c
start a
listen_b=${own_ip:?}:15482
start b -o "network.listen=$listen_b" -o "cluster.seed=$(addr a)"
start c -o "cluster.seed=$(addr a)"
for one in a b c; do
	until_true sees $one alive b && until_true sees $one alive c
done
. "$top_srcdir/tests/support/example.sh"
client=${top_builddir:?}/.libs/libkith-client.so
[ -f "$client" ] || client=${client%.so}.a
compiles c "${CC:-cc}" "$top_srcdir/contrib/examples/peers.c" "$client" "$tmp/peers"
KITH_SOCKET=$tmp/a.sock "$tmp/peers" >"$tmp/peers.log" 2>&1 &
echo $! >"$tmp/peers.pid"

# dies TIMES STATE: and is back each time, as a and c see it.
dies() {
	for _ in $(seq "$1"); do
		stop b QUIT
		until_true sees a failed b && until_true sees c failed b || return 1
		start b -o "network.listen=$listen_b"
		until_true sees a "$2" b && until_true sees c "$2" b || return 1
	done
}
dies 3 alive
check "three times it is back" test $? -eq 0
check "and is told so" test "$(grep -c 'member\.alive node=b' "$tmp/a.log")" -ge 3
check "no more than that is held against it" sh -c "! grep -q 'member\.quarantined' '$tmp/a.log'"
dies 1 quarantined
check "the fourth time it is quarantined" test $? -eq 0
check "that is logged" until_true logged a 'member\.quarantined node=b'
check "libkith-client reports it" until_true logged peers '^b quarantined: alive, 1 live'
ask a members b --json >"$tmp/members.out"
check "its member says for how long: less than 5 minutes" grep -qE '"quarantined_ms": ?2[0-9]{5},' \
	"$tmp/members.out"
ask a status >"$tmp/status.out" 2>&1
check "the status names it" grep -q 'b: the member is quarantined for flapping' "$tmp/status.out"
ask a why b >"$tmp/why.out" 2>&1
check "why tells it" grep -q 'failed and recovered repeatedly' "$tmp/why.out"
check "and what to do" grep -q 'kith release' "$tmp/why.out"

listed() { ask a members state=quarantined b --json | grep -q "\"state\": \?\"$1\""; }
lines=$(grep -c 'node=b' "$tmp/a.log")
compiles c "${CC:-cc}" "$top_srcdir/tests/api/living.c" "$client" "$tmp/living"
KITH_SOCKET=$tmp/a.sock "$tmp/living" >"$tmp/living.log" 2>&1 &
echo $! >"$tmp/living.pid"
until_true logged living '^a b c $'
stop b QUIT
check "it may fail" until_true listed failed
check "which wakes a client that waits for the members" until_true logged living '^a c $'
check "and nothing is logged of it" test "$(grep -c ' node=b' "$tmp/a.log")" -eq "$lines"
start b -o "network.listen=$listen_b"
check "it is back" until_true listed alive

suggested=$(sed -n 's/.*kith release --socket [^ ]* \([^ ]*\).*/\1/p' "$tmp/why.out")
check "it is released" ask a release "$suggested"
check "and that is logged" until_true logged a 'member\.released node=b .*is=alive'
check "it is as anybody" until_true sees a alive b
check "also to libkith-client" until_true logged peers '^b released: alive, 2 live'
ask a release b 2>"$tmp/again.out"
check "once is enough" grep -q 'not quarantined' "$tmp/again.out"
check "others judge by themselves" sees c quarantined b

done_testing
