#!/bin/sh
# SPDX-License-Identifier: ISC
#
# http.monitor limits local users, and a reload replaces tokens.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}"

umask 077
if ! "$kithd" -V | grep -q microhttpd; then
	skip "access over HTTP" "by design: this kithd is built without HTTP"
	done_testing
	exit
fi
needs_tools "access over HTTP" curl

configure() { printf '%s\n' '[http]' 'listen = 127.0.0.1:0' "token-file = $tmp/token" "$@" >"$tmp/none.conf"; }
fetch() { # TOKEN PATH [OPTION...]
	token=$1 path=$2
	shift 2
	curl -s -m 10 --noproxy '*' -H "Authorization: Bearer $token" "$@" "http://$http$path"
}
change() { fetch "$1" /kith/v1/tags -d '{"set":{"a":"b"}}' -o /dev/null -w '%{http_code}'; }
hides() { fetch none "$1" -f >"$tmp/body" && ! grep marmalade "$tmp/body"; }
history_status() { fetch none /kith/v1/history -o /dev/null -w '%{http_code}'; }
shows() { fetch "$1" /kith/v1/checks | grep -q marmalade; }

cluster a
echo short >"$tmp/token"
configure
run --check -c "$tmp/none.conf" --state "$tmp/a" -o network.listen=127.0.0.1
claim_exit "a short token gets a warning" 0 "can be guessed"
run --check -c "$tmp/none.conf" --state "$tmp/a" -o http.monitor=0.0.0.0/0
claim_exit "the Internet is no monitor" 78 "would admit hosts on the Internet"
start a
check "the log has the warning too" logged a 'config.warning.*can be guessed'
http=$(sed -n 's/.* http\.listen .*\(127\.0\.0\.1:[0-9]*\).*/\1/p' "$tmp/a.log")
fetch short /v1/agent/service/register -X PUT -d '{"Name":"db","Check":{"TTL":"1h","Notes":"marmalade"}}'
check "loopback reads no secrets by default" hides /kith/v1/checks
check "but the history" test "$(history_status)" = 200

configure 'monitor = 192.0.2.99/32'
ask a -q reload
for route in /kith/v1/checks /v1/agent/checks /v1/health/service/db /v1/agent/self /metrics; do
	check "with a monitor, $route has no secret" hides "$route"
done
check "the token still reads them" shows short
check "and the history needs it" test "$(history_status)" = 403
configure
ask a -q reload
check "also after a reload, while the port is open" test "$(history_status)" = 403

mv "$tmp/token" "$tmp/old"
echo a-much-longer-token >"$tmp/token"
configure "old-token-file = $tmp/old"
ask a -q reload
check "two tokens overlap" test "$(change short) $(change a-much-longer-token)" = "200 200"
configure
ask a -q reload
check "then the old one ends" test "$(change short) $(change a-much-longer-token)" = "403 200"
: >"$tmp/token"
ask a -q reload 2>/dev/null
check "an empty token fails the reload" test $? != 0
check "which changes nothing" test "$(change '') $(change a-much-longer-token)" = "403 200"

fetch wrong '/kith/v1/history?token=[1-50]' >/dev/null
stop a
check "refusals are logged" logged a 'http.denied.*from=127.0.0.1'
check "at a limited rate" test "$(grep -c http.denied "$tmp/a.log")" -le 3

done_testing
