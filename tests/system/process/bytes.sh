#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Odd bytes in names, tags, notes and answers reach every output, and never as control characters.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}" "${out=}"

cluster a
start a
odd=$(printf 'x\302\233y\342\200\256z') # CSI, and a mark that reverses the direction of writing
is_clean() { ! LC_ALL=C grep -a "$(printf '\302\233\\|\342\200\256\\|\377')" "$@"; }
# shows TEXT KITH-ARGUMENT...
shows() {
	shows_text=$1
	shift
	ask a "$@" >"$tmp/out" 2>&1
	grep -qF -- "$shows_text" "$tmp/out" && is_clean "$tmp/out"
}
escaped='x\xc2\x9by\xe2\x80\xaez'

check "register escapes a name" shows "$escaped" register "$odd" --port 80 --check-ttl 1h
check "check escapes it" shows "$escaped" check "$odd" fail --note "$odd"
check "tag escapes a value" shows "$escaped" tag set "k=$odd"
check "drain escapes a reason" shows "$escaped" drain -r "$odd" "$odd"
for verb in "services --all" check members history; do
	# shellcheck disable=SC2086 # a verb and its flag
	check "the list of $verb escapes it" until_true shows "$escaped" $verb
done
check "deregister escapes it" shows "$escaped" deregister "$odd"
check "the log names the service" until_true logged a 'service\.removed service="x\\xc2\\x9by'
check "and has no control character" is_clean "$tmp/a.log"
printf '[node]\n%s = 1\n' "$odd" >"$tmp/odd.conf"
run --check -c "$tmp/odd.conf" --state "$tmp/a"
claim_exit "an error in the configuration escapes it" 78 "$escaped"

"$kith" --socket "$tmp/a.sock" handle 'query:args=printf "a\0b\377c\nd\0"' >"$tmp/handle.log" 2>&1 &
echo $! >"$tmp/handle.pid"
until_true logged handle listening
check "an answer keeps a NUL and a byte that is not UTF-8" shows 'a\x00b\xffc' query args
check "and its later lines" grep -qF 'd\x00' "$tmp/out"
stop handle

stop a QUIT

done_testing
