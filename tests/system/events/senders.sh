#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A handler's from line, with namesakes, successors, renewers and pools.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}"

umask 077
authority=$tmp/test.authority
enter() {
	start "$1" -o "cluster.seed=$(addr a)"
	until_true lists a "$(addr "$1")"
}
ran() { grep -qx "$2" "$tmp/$1.ran"; }
# A handler runs its events in order, so a's own event shows that it has passed the sender's.
send() { # SENDER PAYLOAD
	ask "$1" -q event deploy "$2" && until_true ran all "$2" && ask a -q event deploy "after-$2" &&
		until_true ran name "after-$2" && until_true ran issuer "after-$2"
}
accepts() { send "$1" "$2" && ran name "$2" && ran issuer "$2"; }
ignores() { send "$1" "$2" && ! ran name "$2" && ! ran issuer "$2"; }
handler() { printf '[%s]\nrun = user:deploy=cat >>%s\nfrom = %s\n' "$1" "$tmp/$1.ran" "$2"; }

cluster a ci
start a
root=$(ask a --json authority list | grep -o '"id":"[0-9a-f]*' | cut -d '"' -f 4)
{ handler all '*' && handler name 'a ci c?' && handler issuer "issuer=$root"; } >"$tmp/handlers"
"$kith" -s "$tmp/a.sock" handle --replay --file "$tmp/handlers" --state "$tmp/cursors" >"$tmp/handle.log" 2>&1 &
echo $! >"$tmp/handle.pid"
enter ci
check "the holder of a name triggers its handlers" accepts ci holder

ask a -q ticket --events -a "$authority" >"$tmp/ticket"
"$kith" -q join --ticket "$tmp/ticket" --name ci --state "$tmp/namesake"
enter namesake
check "a ticket's host of that name does not" ignores namesake beside
check "and kithd logs that" until_true logged a 'a handler ignores'
check "the holder still does" accepts ci still
if ! "$kithd" -V | grep -q microhttpd; then
	skip "Prometheus tells them apart" "by design: this kithd is built without HTTP"
elif has_tools "Prometheus tells them apart" curl; then
	labels=$(curl -s --unix-socket "$tmp/a.sock.http" 'http://localhost/kith/v1/prometheus/members?port=1' |
		grep -o '_node":"ci.' | tr -d '\n')
	check "Prometheus tells them apart" test "$labels" = '_node":"ci"_node":"ci/'
fi

kill -s PWR "$(pid ci)"
until_true logged ci daemon.shutdown
stop ci
check "the holder shuts down" until_true logged a member.restarting
check "the ticket's host gains nothing by that" ignores namesake shutdown
"$kith" -q admit ci -a "$authority" | "$kith" -q join - --state "$tmp/successor"
enter successor
check "a successor from the same authority triggers them" accepts successor successor

if echo "${CC-}" | grep -q musl; then
	skip "a renewed host keeps its issuer" "by design: libfaketime needs a build for glibc"
elif has_tools "a renewed host keeps its issuer" faketime; then
	faketime -f -300d "$kith" -q admit cd --days 400 -a "$authority" |
		"$kith" -q join - --state "$tmp/aged"
	enter aged
	ask a -q authority renewer -a "$authority" | ask a -q renew --install - -a "$tmp/renewer"
	check "a renewer renews a host" until_true test -s "$tmp/aged/certificate"
	check "a renewed host keeps its issuer" accepts aged renewed
fi
stop handle

kith=$(realpath "$kith") kithd=$(realpath "$kithd")
cd "$tmp" || exit # a pool's file is created in the current directory
pool=$(ask a --json authority pool app --events --name 'c*' -a "$authority" | grep -o '"id":"[0-9a-f]*' | cut -d '"' -f 4)
{ handler all '*' && handler name 'a cp' && handler issuer "a issuer=$pool" && handler root "issuer=$root"; } >handlers
"$kith" -s "$tmp/a.sock" handle --replay --file handlers --state "$tmp/cursors" >handle.log 2>&1 &
echo $! >handle.pid
by_ticket() { ask a -q ticket --events -a "$2" | "$kith" -q join - --name cp --state "$tmp/$1" && enter "$1"; }
by_ticket pooled app.pool
check "a pool's id covers its tickets" accepts pooled pooled
ask a -q renew --auto -a app.pool
check "the pool renews its host" until_true test -s pooled/certificate
check "which keeps its handlers" accepts pooled kept
until_true ran root after-kept
check "the id of the pool's parent covers neither" test -z "$(grep -x -e pooled -e kept root.ran)"
by_ticket sibling app.pool
check "a second host of the pool sends" send sibling early
check "but not under a running host's name" test "$(grep -lx early name.ran issuer.ran)" = issuer.ran
ask pooled -q leave
until_true logged a member.left
check "it succeeds a host that has left" accepts sibling late
ask sibling -q leave
by_ticket outsider "$authority"
check "another ticket's host does not" ignores outsider outsider
ask outsider -q leave
ask a -q authority vouch site --vouches --name x -a "$authority"
cp -p app.pool copy.authority
check "a delegate also delegates to the pool's key" ask a -q authority vouch copy -a site.authority
by_ticket adopted app.pool
send adopted adopted
check "the pool's id still covers its tickets" grep -x adopted issuer.ran
stop handle
check "the pool can still be revoked" ask a -q revoke --ticket "$pool" -a "$authority"

done_testing
