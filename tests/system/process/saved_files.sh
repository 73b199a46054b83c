#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Secrets, tickets, join files and scenarios as editors and Windows save them.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${top_builddir:?}"

umask 077
cluster a
windows() { printf '\357\273\277' && sed 's/$/ \r/'; }
utf16() { printf '\377\376' && iconv -t UTF-16LE; }
# shellcheck disable=SC2034 # claim_exit reads them
try() {
	out=$("$@" 2>&1 </dev/null)
	code=$?
}

"$kith" ticket --name 'web-*' -a "$tmp/test.authority" 2>/dev/null >"$tmp/ticket"
sed 's/^/    /' "$tmp/ticket" | windows >"$tmp/indented"
install_file() { try "$kith" join --state "$tmp/new" --config "$tmp/new.conf" "$@"; }
utf16 <"$tmp/ticket" >"$tmp/wide"
install_file "$tmp/wide"
claim_exit "a UTF-16 ticket is named" 78 UTF-16
install_file "$tmp/indented" --name web-1.
claim_exit "a ticket makes no name with a trailing dot" 2 'remove the dot'
install_file "$tmp/indented" --name web-1
claim_exit "an indented ticket from Windows works" 0
try "$kith" admit web-2. -a "$tmp/test.authority"
claim_exit "admit refuses a trailing dot" 2 'remove the dot'

"$kith" key new 2>/dev/null | windows >"$tmp/key"
check "a cluster key from Windows" "$kith" key add "$tmp/key" -a "$tmp/test.authority"
try "$kith" key add "$tmp/wide" -a "$tmp/test.authority"
claim_exit "a UTF-16 cluster key is named" 78 UTF-16

echo horse >"$tmp/typed"
windows <"$tmp/typed" >"$tmp/saved"
try "$kith" key passphrase --new "$tmp/wide" "$tmp/test.authority"
claim_exit "a UTF-16 passphrase seals nothing" 78 UTF-16
check "a passphrase from Windows seals" "$kith" key passphrase --new "$tmp/saved" "$tmp/test.authority"
check "and its text opens" "$kith" --passphrase "$tmp/typed" admit b -a "$tmp/test.authority"
# A throwaway authority that the first release sealed with the untrimmed line of $tmp/saved.
cat >"$tmp/old.authority" <<'EOF'
version = 1
cluster = old
authority = uolc4JVwMUNSmTrD5dibd+YHaXQH1zzN/7bGNjUnJuBwLzhG
sealed-seed = AxKXCarHYRU0VkbKahfsVcNe75kVmu3n6kQP9BABeOfPhLF7PtFDUhu7kHOuXqQjQS2tG6tUPg6wWpbSq8TI/rK4
cluster-key = J1kmK1r3yWlsm6GfQDmMWWCdw+NixhTmS8TjnLwx0CUcJb0h
seed = 127.0.0.1:1
EOF
check "an untrimmed passphrase still opens" "$kith" --passphrase "$tmp/saved" admit b -a "$tmp/old.authority"

run --check -c "$tmp/none.conf" --state "$tmp/a" -o network.listen=127.0.0.1 \
	-o "rpc.auth-key-file=$tmp/wide"
claim_exit "a UTF-16 RPC key is named" 0 UTF-16
if ! "$kithd" -V | grep -q microhttpd; then
	skip "a token from Windows" "by design: this kithd is built without HTTP"
elif has_tools "a token from Windows" curl; then
	start a -o http.listen=127.0.0.1:0 -o "http.token-file=$tmp/saved"
	http=$(sed -n 's/.* http\.listen .*\(127\.0\.0\.1:[0-9]*\).*/\1/p' "$tmp/a.log")
	check "a token from Windows" curl -sSf --noproxy '*' -H 'Authorization: Bearer horse' \
		-X PUT -d '{"Name":"web"}' "http://$http/v1/agent/service/register"
	stop a QUIT
fi

windows <"$top_srcdir/tests/scenario/alone.scn" >"$tmp/saved.scn"
check "a scenario from Windows" "$top_builddir/kith-sim" run "$tmp/saved.scn"
try "$top_builddir/kith-sim" run "$tmp/wide"
claim_exit "a UTF-16 scenario is named" 2 UTF-16

done_testing
