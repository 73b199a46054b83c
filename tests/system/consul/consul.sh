#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What Consul's clients ask and register, repeated to the letter (consul_client.py), and who may.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kithd:?}"

if "$kithd" -VV | grep -q '^no HTTP'; then
	skip "Consul's clients are served" "by design: this kithd is built without HTTP"
	done_testing
	exit
fi
needs_tools "Consul's clients are served" curl

port() { sed -n 's/.* http\.listen addr=127\.0\.0\.1:\([0-9]*\).*/\1/p' "$tmp/$1.log" | tail -n 1; }
# status_is STATUS NAME METHOD TARGET [CURL-OPTION...]
status_is() {
	status_want=$1 status_name=$2 status_method=$3 status_target=$4
	shift 4
	status_got=$(curl -s -o "$tmp/out" -w '%{http_code}' -X "$status_method" "$@" \
		"http://127.0.0.1:$(port "$status_name")$status_target")
	[ "$status_got" = "$status_want" ] || { echo "$status_got: $(cat "$tmp/out")"; return 1; }
}

echo secret >"$tmp/token"
chmod 600 "$tmp/token"
cluster web-1 web-2
start web-1 -o http.listen=127.0.0.1:0 -o http.local-changes=yes -o http.token-file="$tmp/token" \
	-o timing.profile=local
start web-2 -o network.listen= -o network.listen=127.0.0.2:0 -o cluster.seed="$(addr web-1)" \
	-o http.listen=127.0.0.1:0 -o http.local-changes=yes -o timing.profile=local
check "they are two" until_true sees web-1 alive web-2
check "and the other way round" until_true sees web-2 alive web-1

"$top_srcdir/tests/system/consul/consul_client.py" "$(port web-1)" "$(port web-2)" >"$tmp/clients" 2>&1
while read -r result; do
	case $result in
	"ok "*) ok "${result#*- }" ;;
	"not ok "*) not_ok "${result#*- }" ;;
	*) diag "$result" ;;
	esac
done <"$tmp/clients"
check "all of them were tried" test "$(grep -c '^ok' "$tmp/clients")" -eq 7

check "tags that are no list are refused, not lost" status_is 400 web-1 PUT /v1/agent/service/register \
	-d '{"Name":"odd","Tags":"v1"}'

# ---- what is registered, and by whom

offers_ct() { ask web-2 services ct | grep -q web-1; }
check "what was registered is known to kith" until_true offers_ct
check "a page of another origin registers nothing" status_is 403 web-1 PUT /v1/agent/service/deregister/ct \
	-H 'Origin: http://example.com'
check "nor does what any page can ask for" status_is 405 web-1 GET /v1/agent/service/deregister/ct
stop web-1
start web-1 -o http.listen=127.0.0.1:0 -o http.token-file="$tmp/token" -o timing.profile=local
check "it is there after a restart" status_is 200 web-1 GET /v1/agent/service/ct
check "unless it is configured, a change needs the token" \
	status_is 403 web-1 PUT /v1/agent/service/deregister/ct
check "as Consul's clients show it" status_is 200 web-1 PUT /v1/agent/service/deregister/ct \
	-H 'X-Consul-Token: secret'
check "also the older ones" status_is 404 web-1 PUT '/v1/agent/service/deregister/ct?token=secret'

done_testing
