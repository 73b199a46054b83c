#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What answers hold while a daemon is stopped, all instances are critical, or a checker is new or drained.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/support/example.sh"
: "${tmp:?}"

cluster a b c
start a
start b -o "cluster.seed=$(addr a)"
start c -o "cluster.seed=$(addr a)"
client=${top_builddir:?}/.libs/libkith-client.so
[ -f "$client" ] || client=${client%.so}.a
compiles c "${CC:-cc} -std=gnu11" "$top_srcdir/tests/api/calls.c" "$client" "$tmp/calls"

# holds NAME HOSTS: the answer at a.
holds() { [ "$(ask a -qp services "$1" | cut -f 3 | xargs)" = "$2" ]; }
shows() { ask a services --all | grep -q "$1"; }
picks() {
	keys=$(seq -f "user-%g" 12)
	for key in $keys; do
		ask a pick "$key" --of web --plain | cut -f 3
	done
	# shellcheck disable=SC2086 # several words
	KITH_SOCKET=$tmp/a.sock "$tmp/calls" pick web $keys
}
ask a -q register web:80 --id web-a
ask b -q register web:80 --id web-b --weight 1000
ask c -q register web:80 --id web-c
check "a service has three instances" until_true holds web "a b c"
until_true shows '^passing  *web  *b .* 1000'
picks >"$tmp/before"
check "one of them has keys" grep -q web-b "$tmp/before"

kill -STOP "$(pid b)"
check "a stopped daemon's instance leaves the answers" until_true holds web "a c"
check "kith services gives the reason" shows '^silent  *web  *b'
picks >"$tmp/after"
check "neither the command nor the library moves a key" diff "$tmp/before" "$tmp/after"
check "kith wait still counts it" ask a -q wait 'service web>=3' --for 0s
printf '[answers]\nselection = classic\n' >"$tmp/none.conf"
ask a -q reload
check "the classic selection holds it" holds web "a b c"
: >"$tmp/none.conf"
ask a -q reload
kill -CONT "$(pid b)"
check "it returns when the daemon does" until_true holds web "a b c"
check "and was never declared failed" sh -c "! grep -q 'member\.failed' '$tmp/a.log'"
recorded() { ask a history web | grep -q "$1"; }
check "the history has the reason" until_true recorded 'out of the answers: member silent'

ask b -q register api:81 --fail-open --check-ttl 1h
ask c -q register api:81 --check-ttl 1h
check "of two critical instances, the one that fails open is in" until_true holds api b
check "with that reason" shows 'critical, but failing open'
# consul-template keeps the instances whose worst check has a status behind the bar, by default passing.
template_keeps() {
	kept=$(sed -n 's/^{{ range service "web|\([a-z,]*\)" }}.*/\1/p' "$top_srcdir/man/kith-consul.7" | tr , '|')
	curl -fsS -m 20 --noproxy '*' --unix-socket "$tmp/a.sock.http" \
		"http://kith/v1/health/checks/api?filter=Node==b" | grep -qE "\"Status\":\"(${kept:-passing})\""
}
claim="and the manual's recipe for consul-template keeps it"
if "${kithd:?}" -VV | grep -q '^no HTTP'; then
	skip "$claim" "by design: this kithd is built without HTTP"
elif ! command -v curl >/dev/null; then
	skip "$claim" "curl is missing"
else
	check "$claim" template_keeps
fi
ask c -q check api pass
check "until another one passes" until_true holds api c

register() { ask "$1" -q register db:5432 --external --addr 127.0.0.1 --check-tcp "$(addr a)" --check-passes "$2"; }
register a 1
check "one checker finds an external service" until_true holds db a
register b 1000
register c 1000
checkers() { [ "$(ask a -p services --checkers | wc -l)" -eq 3 ]; }
until_true checkers
check "two checkers without a result do not outvote it" shows '^passing  *db .*healthy for 1 of 1'
ask b drain db >"$tmp/drain.out" 2>&1
check "a drain says that other checkers decide" grep -q 'other checkers decide' "$tmp/drain.out"
ask a drain db >"$tmp/drain.out" 2>&1
check "unless it was the last voter" grep -q 'omitted from answers' "$tmp/drain.out"

done_testing
