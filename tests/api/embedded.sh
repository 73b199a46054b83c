#!/bin/sh
# SPDX-License-Identifier: ISC
#
# An embedded member beside a kithd: it opens from a ticket, and takes messages, tickets and keys.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/support/example.sh"
: "${tmp:?}" "${kith:?}" "${top_builddir:?}" "${CC:=cc}"

if [ ! -e "$top_builddir/.libs/libkith.so" ]; then
	skip "an embedded member works" "by design: this build has no shared library"
	done_testing
	exit
fi
check "the program builds" compiles c "$CC" "$top_srcdir/tests/api/embedded.c" \
	"$top_builddir/.libs/libkith.so" "$tmp/embedded"

spawn() { # STATE [NAME]
	: >"$tmp/$1.log"
	"$tmp/embedded" "$tmp/mounted" "$tmp/$1" ${2:+"$2"} 2>>"$tmp/$1.log" &
	echo $! >"$tmp/$1.pid"
}
prints() { until_true logged "$1" "$2" || ! cat "$tmp/$1.log"; }
signed() { ask a -q "$@" --authority "$tmp/test.authority"; }
ticket() { signed ticket --ttl "$1" --name 'app-*' --seed "$(addr a)" >"$tmp/$1"; }
mount_ticket() { ln -s "$1" "$tmp/link" && mv "$tmp/link" "$tmp/mounted"; }
on_app() { ask a "$@" --state "$tmp/app"; }
try() {
	# shellcheck disable=SC2034 # for claim_exit
	{ out=$("$@" 2>&1); code=$?; }
}
certificate() { ask a why app-1 --json | grep -o '"certificate":"[0-9a-f]*"'; }
is_renewed() { now=$(certificate) && [ "$now" != "$before" ]; }
has_keys() { [ "$(on_app key list -p | wc -l)" -eq "$1" ]; }
picks_alike() {
	wanted=$(ask a pick "$1" --of web --json | grep -o 'shard-[0-9]' | head -n 1)
	ask a query "$1" --filter app-1 --timeout 2s | grep "${wanted:-no pick}"
}

cluster a b
start a
umask 077
for n in 1 2 3 4; do
	ticket ${n}d
	ask a -q register web --id shard-$n --port $n
done
mount_ticket 1d
try timeout 20 "$tmp/embedded" "$tmp/mounted" "$tmp/app" db
claim_exit "a name outside the ticket is refused" 1 "db does not match" 'app-*'
spawn nameless
check "a ticket gives a name" prints nameless '^opened as app-[0-9a-f]\{8\}$'
stop nameless KILL
spawn app app-1
check "a member opens from a ticket" until_true sees a alive app-1
ask a -q event flush
check "its wait ends for an event" prints app '^event flush$'
check "a fresh ticket causes no warning of its end" test "$(grep -c 'ends in' "$tmp/app.log")" -eq 0
for key in k l m; do
	check "it answers a query with kith's pick for $key" until_true picks_alike $key
done

# ---- tickets

before=$(certificate)
mount_ticket 2d
check "it takes a replaced ticket" until_true is_renewed
check "and stores the certificate" until_true test -e "$tmp/app/certificate"
mount_ticket 1d
check "an earlier ticket is ignored" prints app 'not applied: the installed ticket'
before=$(certificate)
check "kith join gives it a ticket without any kithd" ask none join "$tmp/3d" --state "$tmp/app"
check "which its peer sees" until_true is_renewed

cp "$tmp/app/cluster.join" "$tmp/before"
"$kith" -q init test --name x --state "$tmp/x" --seed 127.0.0.1:1 --authority "$tmp/x.authority"
ask none -q ticket --ttl 9d --name 'app-*' --authority "$tmp/x.authority" >"$tmp/foreign"
mount_ticket foreign
check "another cluster's ticket causes a warning" prints app 'is for another cluster'
sed "s|^cluster-key.*|$(grep '^cluster-key' "$tmp/1d")|" "$tmp/foreign" >"$tmp/untrusted"
try on_app join "$tmp/untrusted"
claim_exit "a shared key does not make a ticket the cluster's" 6 "another cluster"
"$kith" -q key new >"$tmp/key"
kill -STOP "$(pid app)"
try on_app --timeout 100ms join "$tmp/4d"
claim_exit "a stalled member takes no ticket" 5 "did not confirm"
try on_app --timeout 100ms key add "$tmp/key"
claim_exit "and no key" 5 "did not confirm"
kill -CONT "$(pid app)"
check "none of these changes its file" cmp "$tmp/app/cluster.join" "$tmp/before"

# ---- keys

old=$(on_app key list -p | cut -f 1)
signed key add "$tmp/key"
ticket 5d
mount_ticket 5d
check "a new ticket brings its keys" until_true has_keys 2
on_both() { ask a key "$@" --state "$tmp/a" && on_app key "$@"; }
check "both accept a key" on_both add "$tmp/key"
check "both send with it" on_both add --first "$tmp/key"
check "both drop the old one" on_both drop "$old"
stop a
start a
check "a new session works with the new key" until_true picks_alike k

cp "$tmp/app/cluster.join" "$tmp/before"
for stale in 5d 1d; do
	stop app KILL
	mount_ticket $stale
	spawn app
	check "after a crash it has its name" prints app '^opened as app-1$'
	check "and ticket $stale has undone nothing" cmp "$tmp/app/cluster.join" "$tmp/before"
done
stop app KILL
try on_app key add "$tmp/key"
claim_exit "a dead member's receipt does not count" 0 "app-1 is not running"
start b
try ask a key add "$tmp/key" --state "$tmp/b"
claim_exit "another member's kithd does not count" 3 "not yet in effect"


# ---- an image

signed key copy "$tmp/a/cluster.join"
cp "$tmp/app/identity" "$tmp/before"
echo 00000000 >"$tmp/app/machine"
ticket 6d
mount_ticket 6d
spawn app app-2
if grep -qs '^[0-9a-f]\{32\}$' /etc/machine-id; then
	check "a member opens in the directory of another machine" prints app '^opened as app-2$'
	check "it sets the former identity aside" cmp "$tmp"/app/former-*/identity "$tmp/before"
	check "and has a new one" test "$(cksum <"$tmp/app/identity")" != "$(cksum <"$tmp/before")"
else
	check "without a machine id a member keeps its name" prints app '^opened as app-1$'
	check "and its identity" cmp "$tmp/app/identity" "$tmp/before"
fi
stop app KILL

cp "$tmp/app/identity" "$tmp/before"
signed ticket --ttl 7d --name 'job-*' >"$tmp/7d"
mount_ticket 7d
spawn app
check "a ticket for other names renames the member" prints app '^opened as job-'
check "which keeps its identity" cmp "$tmp/app/identity" "$tmp/before"
stop app KILL
done_testing
