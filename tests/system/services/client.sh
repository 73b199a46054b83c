#!/bin/sh
# SPDX-License-Identifier: ISC
#
# libkith-client with a real kithd, as a program has it that knows the installed headers alone: each call,
# and the example of kith-client(3) while kithd is killed and comes back.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/support/example.sh"
: "${tmp:?}" "${ended:=}" "${CC:=cc}" "${CXX=}"

library=${top_builddir:?}/.libs/libkith-client.so
example=$top_srcdir/tests/api/follow.c
if [ ! -f "$library" ]; then
	skip "the client works" "by design: no shared library was built"
	done_testing
	exit
fi

cluster a
start a -o node.tag=role=db -o dns.listen=
KITH_SOCKET=$tmp/a.sock
export KITH_SOCKET

check "the calls compile" compiles c "$CC -std=gnu11" "$top_srcdir/tests/api/calls.c" "$library" "$tmp/calls"
check "each call does what it says" "$tmp/calls"
check "a kithd that is slow loses nothing, and keeps nothing" "$tmp/calls" slow "$(pid a)"
check "the outcomes compile" \
	compiles c "$CC -std=gnu11" "$top_srcdir/tests/api/outcomes.c" "$library" "$tmp/outcomes"
check "each outcome of a change is reported" "$tmp/outcomes" "$(pid a)"

for id in 1 2 3; do
	ask a register cache --id "cache-$id" --port "$id" --weight "$id" 2>/dev/null
done
python_finds() {
	[ "$(python3 "$top_srcdir/contrib/python/services.py" "$tmp/a.sock.http" cache | wc -l)" -eq 3 ]
}
if [ -S "$tmp/a.sock.http" ]; then
	check "contrib/python/services.py finds them over HTTP" python_finds
else
	skip "contrib/python/services.py finds them over HTTP" "by design: this kithd is built without HTTP"
fi
keys=$(seq -f "user-%g" 32) # so many that they never all fall on one instance
picked() {
	for key in $keys; do
		ask a pick "$key" --of cache --plain | cut -f 3
	done >"$tmp/picked"
	# shellcheck disable=SC2086 # several words
	"$tmp/calls" pick cache $keys | diff "$tmp/picked" - && [ "$(sort -u "$tmp/picked" | wc -l)" -gt 1 ]
}
check "kithd and the client pick the same" picked
ask a register cache:4 --addr 127.0.0.1 --tag managed --meta kith-external=true 2>/dev/null
check "also with an external instance" picked

printf '[failover.store]\ntry = cache tag=managed\ntry = cache\n' >>"$tmp/none.conf"
ask a reload 2>/dev/null
check "the failover test compiles" \
	compiles c "$CC -std=c11" "$top_srcdir/tests/api/failover.c" "$library" "$tmp/failover"
check "reports open breakers and move a failover list" "$tmp/failover"

check "the example compiles" compiles c "$CC -std=c11" "$example" "$library" "$tmp/follow"
if [ -n "$CXX" ]; then
	check "as C++, too" compiles c++ "$CXX -std=c++11" "$example" "$library" "$tmp/followxx"
else
	skip "as C++, too" "a C++ compiler is missing"
fi
shown "$top_srcdir/man/kith-client.3" >"$tmp/shown"
check "kith-client(3) shows it" diff -u "$example" "$tmp/shown"

tells() { tail -n 2 "$tmp/follow.out" | grep -qx "$1"; }
offers() { [ "$(ask "$1" --plain services web | wc -l)" -eq "$2" ]; }
"$tmp/follow" >"$tmp/follow.out" 2>&1 &
echo $! >"$tmp/follow.pid"
check "it offers a service, and finds it" until_true tells 'a 127.0.0.1:8080'
"$tmp/calls" restart paused &
paused=$!
echo "$paused" >"$tmp/paused.pid"
until_true grep -q '^State:.T' "/proc/$paused/status"
until_true grep -q paused "$tmp/a/services"
"$tmp/calls" down ending >"$tmp/ending.out" &
echo $! >"$tmp/ending.pid"
until_true grep -q '^State:.T' "/proc/$(pid ending)/status"
until_true grep -q ending "$tmp/a/services"
check "when kithd is killed, the last answer is kept" "$tmp/calls" killed "$(pid a)"
end_of a
kill -CONT "$(pid ending)"
check "a deregistration without kithd reports that" until_true grep -q pending "$tmp/ending.out"
start a -o dns.listen=
until_true grep -q '^State:.T' "/proc/$(pid ending)/status"
kill -CONT "$(pid ending)"
wait "$(pid ending)"
check "and the next call completes it" test $? -eq 0
rm "$tmp/ending.pid"
check "after a crash of kithd it is offered again" until_true offers a 1
check "the service of a client that has not reconnected is listed" ask a services paused
kill -CONT "$paused"
wait "$paused"
check "and that client can deregister it" test $? -eq 0
rm "$tmp/paused.pid"
stop follow KILL
check "and withdrawn when its program is killed" until_true offers a 0

done_testing
