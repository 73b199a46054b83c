#!/bin/sh
# SPDX-License-Identifier: ISC
#
# kith config check refuses what a start would refuse, and checks a draft without an identity.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${out:=}" "${code:=}"

judge() { # STATE TEXT [FLAG...]
	printf '[network]\nadvertise = 127.0.0.1\n%b\n' "$2" >"$tmp/x.conf"
	chmod 644 "$tmp/x.conf"
	judge_state=$tmp/$1
	shift 2
	out=$(KITHD=$kithd ask a config check -c "$tmp/x.conf" --state "$judge_state" "$@" 2>&1)
	code=$?
}

cluster a
judge a ''
claim_exit "a sound file passes" 0
judge a '[dns]\nlisten = 192.0.2.1:5486'
claim_exit "an address that the host lacks" 78 dns.listen
judge a '[http]\nmonitor = 192.0.2.1/32\nlisten = 0.0.0.0\nlisten = [::]'
claim_exit "two values that both cover IPv4" 78 "includes IPv4"
judge a "[control]\nsocket = /$(printf %0110d 0)"
claim_exit "a socket path that is too long" 78 "107 characters"

regions='[answers]\nprivate-zones = east-*'
judge a "$regions"
claim_exit "private zones on a host without a zone cause a warning" 0 "this host has no zone"
"$kith" admit b --zone east-a --authority "$tmp/test.authority" 2>/dev/null |
	"$kith" -q join - --state "$tmp/b" --config "$tmp/conf.b"
judge b "$regions"
check "but not on a host with a zone" test "$code $(echo "$out" | grep -c private-zones)" = '0 0'
judge absent "$regions" --draft
check "or in a draft, which has no certificate" test "$code $(echo "$out" | grep -c private-zones)" = '0 0'

judge absent '[service.web]\nport = 80'
claim_exit "a host that has not joined cannot start" 78 "no identity file"
judge absent '[service.web]\nport = 80' --draft
claim_exit "but its draft passes" 0
judge absent '[service.web]\nport = 80\ncheck.http = nonsense' --draft
claim_exit "a draft with a wrong check does not" 78 "must be a URL"
judge absent '[rpc]\nlisten = 0.0.0.0:7373' --draft
claim_exit "nor one with an unguarded port" 78 rpc.auth-key-file
(umask 077 && echo short >"$tmp/token")
judge absent "[http]\ntoken-file = $tmp/token" --draft
claim_exit "a draft warns of a short token" 0 "can be guessed"

if [ "$(id -u)" = 0 ] && ! { chmod 755 "$tmp" && chown -R nobody "$tmp/a"; }; then
	skip "a group that kithd's user is not in" "the user nobody is missing"
else
	judge a '[control]\ngroup = daemon'
	claim_exit "a group that kithd's user is not in" 78 control.group
fi

done_testing
