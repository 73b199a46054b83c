#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The cluster key is replaced under running daemons, by what the operator types; and a host that was away
# meanwhile finds its way back.

. "${top_srcdir:?}/tests/support/lib.sh"

: "${tmp:?}" "${kith:?}"

cluster a b c d
start a
for name in b c d; do
	start $name -o "cluster.seed=$(addr a)"
done
for name in a b c d; do
	ask $name wait 'members>=4' --for 20s >/dev/null 2>&1 || not_ok "$name joins"
done
index=$(ask a status --json | sed 's/.*"index":\([0-9]*\).*/\1/')
ask a watch members --plain --from "$index" >"$tmp/watch.txt" 2>&1 &
watch_pid=$!

key() { # HOST WORD...: kith key on that host
	key_host=$1
	shift
	ask "$key_host" key "$@" --state "$tmp/$key_host"
}
ids() { key "$1" list --plain | cut -f 1 | tr '\n' ' '; }
on_each() { # HOSTS WORD...
	each_hosts=$1
	shift
	for name in $each_hosts; do
		key "$name" "$@" 2>"$tmp/out" || {
			diag "$name: $(cat "$tmp/out")"
			return 1
		}
	done
}

# ---- the order is kept

old=$(ids a)
"$kith" key new >"$tmp/new.key" 2>"$tmp/out"
check "a new key is made" grep -Eq '^[A-Za-z0-9+/]{48}$' "$tmp/new.key"
check "which nobody else may read" test "$(stat -c %a "$tmp/new.key")" = 600
new=$(sed -n 's/^\([0-9a-f]*\) is a new cluster key.*/\1/p' "$tmp/out")
check "it has a name" test -n "$new"
key a add --first "$tmp/new.key" 2>"$tmp/out"
check "no host sends with a key that it does not accept" test $? -eq 6
check "and says what comes first" grep -q 'on every host: kith key add FILE' "$tmp/out"
check "each accepts it" on_each "a b c" add "$tmp/new.key"
check "as the second" test "$(ids b)" = "$old$new "
key a drop "${old% }" 2>"$tmp/out"
check "the key to send with is not dropped" test $? -eq 6
check "a line that is no key is none" test "$(echo nonsense | key a add - 2>&1 | grep -c 'not a valid cluster key')" = 1
ask a status --all >"$tmp/out" 2>&1
check "the fleet's status notes the host that lags" grep -q 'note: d: other cluster keys' "$tmp/out"
on_each a add --first "$tmp/new.key"
ask a status --all >"$tmp/out" 2>&1
check "and fails once that host refuses a key in use" grep -q '^degraded: .*other cluster keys' "$tmp/out"
stop d TERM
check "each sends with it" on_each "a b c" add --first "$tmp/new.key"
check "as the first" test "$(ids c)" = "$new $old"
echo 'nonsense = 1' >"$tmp/none.conf"
key a drop "${old% }" 2>"$tmp/out"
check "what kithd does not take is refused" test $? -eq 78
check "and not in the file either" test "$(ids a)" = "$new $old"
: >"$tmp/none.conf"
check "each drops the old one" on_each "a b c" drop "${old% }"
check "which is gone" test "$(ids a)" = "$new "

# ---- it is in use: who starts anew is let in, and without it nobody

stop c TERM # a restart that is announced
start c -o "cluster.seed=$(addr a)"
check "a host that restarts is in" until_true sees c alive b
start d -o "cluster.seed=$(addr a)"
joins_nobody() { ask d join "$(addr a)" 2>&1 | grep -q 'another cluster key'; }
check "who has the old one alone is not, and is told why" until_true joins_nobody
check "so are the others" until_true logged a 'unknown cluster key'
ask a status >"$tmp/out" 2>&1
check "with the way out" grep -q 'kith key add' "$tmp/out"
check "which is to add it there" on_each d add "$tmp/new.key"
check "and to send with it" on_each d add --first "$tmp/new.key"
check "it is in, without a restart" until_true sees d alive b
check "and seen" until_true sees b alive d

# ---- the authority's file

cp -p "$tmp/test.authority" "$tmp/stale"
for words in ticket "admit e" "renew b --file"; do
	# shellcheck disable=SC2086 # several words
	ask a $words --authority "$tmp/stale" >"$tmp/printed" 2>"$tmp/out"
	check "kith $words prints no dropped key" test $? -eq 6 -a ! -s "$tmp/printed"
done
check "and names the cure" grep -q 'kith key copy' "$tmp/out"
"$kith" key copy "$tmp/new.key" --authority "$tmp/stale" 2>"$tmp/out"
check "which takes only a file of this cluster" test $? -eq 78
"$kith" key copy - --authority "$tmp/stale" <"$tmp/a/cluster.join" 2>"$tmp/out"
ask a ticket --authority "$tmp/stale" >"$tmp/printed" 2>"$tmp/out"
check "and works" grep -qF "$(cat "$tmp/new.key")" "$tmp/printed"

ask a key add --first "$tmp/new.key" --authority "$tmp/test.authority" 2>"$tmp/out"
check "new hosts get it, too" grep -q "$new is now the sending key of newly admitted hosts" "$tmp/out"
ask a key drop "${old% }" --authority "$tmp/test.authority" 2>"$tmp/out"
"$kith" admit e --authority "$tmp/test.authority" >"$tmp/e.join" 2>"$tmp/out"
check "and no other" test "$(grep '^cluster-key' "$tmp/e.join")" = "cluster-key = $(cat "$tmp/new.key")"

# ---- new certificates for all, brought by the cluster

on_disk() { sed -n '/^certificate/,/^[a-z]* =/p' "$tmp/$1/cluster.join"; }
on_disk d >"$tmp/before"
ask a renew --all --within 20 --authority "$tmp/test.authority" 2>"$tmp/out"
check "none ends soon" grep -q 'no certificate needs renewal' "$tmp/out"
ask a renew --all --days 500 --authority "$tmp/test.authority" 2>"$tmp/out"
check "all are renewed" test $? -eq 0
diag "$(cat "$tmp/out")"
check "each of them" test "$(grep -c 'has a new certificate until' "$tmp/out")" = 4
has_new() { ask "$1" status --json | grep -Eq '"certificate_left_s":43(19[0-9]{4}|200000)'; }
check "which its host goes on with" until_true has_new d
check "and keeps" until_true logged d 'certificate\.renewed.*days=\(499\|500\)'
check "for its next start" sh -c "! cmp -s '$tmp/before' -" <<EOF
$(on_disk d)
EOF
ask a renew b nobody --authority "$tmp/test.authority" 2>"$tmp/out"
check "one that is not there is an error" test $? -eq 1
check "and who was before it is told of" grep -q 'b has a new certificate until' "$tmp/out"
ask a renew b --service cache --authority "$tmp/test.authority" 2>"$tmp/out"
services() { "$kith" issued --plain --authority "$tmp/test.authority" | tail -n 1 | cut -f 7; }
check "a right that it has is not added again" test "$(services)" = '*'
check "a host tells its public key while kithd runs" sh -c \
	"'$kith' init --identity --state '$tmp/b' 2>&1 | grep -qE '^[A-Za-z0-9+/]{48}\$'"
check "the authority's list has it" sh -c "'$kith' issued --authority '$tmp/test.authority' | grep -q 'renewed  *d '"

check "who went is told of" until_true grep -q '	d	' "$tmp/watch.txt"
kill $watch_pid
check "nobody was suspected meanwhile" sh -c '! grep -E "	[abc]	(suspect|failed)" "$1"' - "$tmp/watch.txt"
for name in a b c d; do
	stop $name QUIT
done
done_testing
