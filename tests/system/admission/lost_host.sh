#!/bin/sh
# SPDX-License-Identifier: ISC
#
# kith revoke lists what a host held, and root follows no link of the daemon's user.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}"

umask 077
authority=$tmp/test.authority
# shellcheck disable=SC2034 # claim_exit reads them
try() {
	out=$(ask a "$@" 2>&1 </dev/null)
	code=$?
}

cluster a b c
start a
for name in a b; do
	ask a -q authority renewer $name -a "$authority" | ask a -q renew --install - -a "$tmp/$name.renewer"
done
try revoke b -a "$authority"
claim_exit "an unlisted host is found, with its secrets" 0 "signing log" "Its renewer b" "cluster key" "HTTP token"
renewer=$(echo "$out" | sed -n 's/.*kith authority retire .* //p')
check "the authority takes back its hosts" ask a -q renew --all -a "$authority"
check "the printed id retires its one renewer" ask a authority retire "$renewer" -a "$authority"
"$kith" -q admit b -a "$authority" >/dev/null
try revoke b -a "$authority"
claim_exit "a repeat spares the replacement" 2 "several identities"

ask a -q authority renewer -a "$authority" | ask a -q renew --install - -a "$tmp/renewer"
ask a -q ticket -a "$authority" >"$tmp/ticket"
"$kith" -q join --ticket "$tmp/ticket" --name d --state "$tmp/d"
start d -o "cluster.seed=$(addr a)"
until_true sees a alive d
try revoke d -a "$authority"
claim_exit "a ticket and a renewer without a name are listed" 0 "kith revoke --socket $tmp/a.sock --ticket" "If it held the renewer"

ask a -q authority renewer e -a "$authority" >"$tmp/unused"
"$kith" -q join --ticket "$tmp/ticket" --name e --state "$tmp/e"
start e -o "cluster.seed=$(addr a)"
until_true sees a alive e

"$kith" -q admit e -a "$authority" >/dev/null # a spare identity
for verb in revoke renew "renew --file"; do
	# shellcheck disable=SC2086 # a verb with its flag
	try $verb e -a "$authority"
	claim_exit "$verb takes no ticket's host for the log's host of that name" 1 "give the full id"
done
id=$(ask a --json why e | python3 -c 'import json, sys; print(json.load(sys.stdin)["member"]["id"])')
check "a ticket's host is converted" ask a -q renew "$id" -a "$authority"
try revoke e -a "$authority"
claim_exit "a script needs the id while the spare identity is valid" 2 "$id" "only in the signing log"
try revoke "$id" -a "$authority"
claim_exit "its former ticket, spare identity and unused renewer are listed" 0 \
	"If it held this ticket" "other identity of e" "Its renewer e"
renewer=$(echo "$out" | sed -n '/Its renewer e/{n;s/.*retire .* //p;}')
spare=$(echo "$out" | sed -n 's/^  kith revoke .* //p')
check "the printed id revokes the spare identity" ask a -q revoke "$spare" -a "$authority"
try authority retire "$spare" -a "$authority"
claim_exit "a host is no authority" 1 "unknown authority"
for turn in once twice; do
	check "the unused renewer is retired $turn" ask a authority retire "$renewer" -a "$authority"
done
stop a
start a
try renew --install "$tmp/unused" -a "$tmp/late.renewer"
claim_exit "and cannot be installed, even after a restart" 6 "is retired"

if [ "$(id -u)" = 0 ] && chown -R 65534 "$tmp/c"; then
	chmod 711 "$tmp"
	"$kith" -q key new >"$tmp/key"
	check "root reads the daemon user's directory" ask a key list --state "$tmp/c"
	chmod 640 "$tmp/ticket" "$tmp/a/identity"
	chmod 750 "$tmp/a"
	ln -sf "$tmp/ticket" "$tmp/c/cluster.join"
	ln -sf "$tmp/a/identity" "$tmp/c/identity"
	try key add "$tmp/key" --state "$tmp/c"
	claim_exit "but no ticket of root through a link" 4 "Permission denied"
	try init --identity --state "$tmp/c"
	claim_exit "and no identity" 4 "Permission denied"
else
	skip "root follows no link" "by design: only root changes its user"
fi

done_testing
