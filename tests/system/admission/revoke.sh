#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Losing a host, with real daemons: what the operator types, what the others and the host itself say, and
# what each of them still knows after a restart.

. "${top_srcdir:?}/tests/support/lib.sh"

: "${tmp:?}" "${kith:?}" "${ended:=}"

cluster a b c d
start a
for name in b c d; do
	start $name -o "cluster.seed=$(addr a)"
done
for name in a b c d; do
	ask $name wait 'members>=4' --for 20s >/dev/null 2>&1 || not_ok "$name joins"
done
index=$("$kith" --socket "$tmp/c.sock" status --json | sed 's/.*"index":\([0-9]*\).*/\1/')
"$kith" --socket "$tmp/c.sock" watch --plain --from "$index" >"$tmp/watch.txt" 2>&1 &
watch_pid=$!
c_seed=$(addr c)
stop d TERM # a restart with time to spare; it hears nothing meanwhile

# ---- who may

mkdir "$tmp/other"
"$kith" init other --name x --state "$tmp/x" --config "$tmp/conf.x" --seed 127.0.0.1:1 \
	--authority "$tmp/other/other.authority" >"$tmp/other.out" 2>&1
ask a revoke b --authority "$tmp/other/other.authority" 2>"$tmp/out"
check "another authority's file does not do" test $? -eq 78
check "and it is said whose does" grep -q 'b was admitted by authority' "$tmp/out"
(cd "$tmp/other" && "$kith" --socket "$tmp/a.sock" revoke nobody 2>"$tmp/out")
check "nobody of that name" test $? -ne 0
check "nobody went" sees a alive b

# ---- the host goes

ask a revoke b --authority "$tmp/test.authority" 2>"$tmp/out"
check "its own does" test $? -eq 0
check "and it is said" grep -q '^b (.*) is expelled permanently' "$tmp/out"
id=$(sed -n 's/^b (\([0-9a-f]*\)).*/\1/p' "$tmp/out")
end_of b
check "the host stops" test "$ended" -eq 78
check "and says why" until_true logged b 'node\.revoked.*node=b'
check "and what to do" until_true logged b 'node\.revoked.*cure=".*empty state directory"'
check "here it is gone" until_true sees_nobody a b
check "and there" until_true sees_nobody c b
explains() { ask "$1" why "$2" | grep -q 'verdict  *it was revoked by authority [0-9a-f]'; }
check "why knows the revoked member by name" explains c b
check "and by the start of its id" explains c "$(echo "$id" | cut -c 1-6)"
check "a watcher is told" until_true grep -q "	b	revoked	alive" "$tmp/watch.txt"
check "so is the log" until_true logged c 'member\.revoked.*node=b'
ask a revoke b --authority "$tmp/test.authority" 2>"$tmp/out"
check "a repeat finds the name in the signing log" test $? -eq 0
check "its id is known all the same, and twice is no error" ask a revoke "$id" \
	--authority "$tmp/test.authority"
ask a revoke "$id" --json --authority "$tmp/test.authority" >"$tmp/out" 2>&1
check "which is told in one document" test "$(wc -l <"$tmp/out")" -eq 1
check "what the authority signed lists it, by name" sh -c \
	"'$kith' issued --authority '$tmp/test.authority' | grep -q 'revoked  *b '"

# ---- it stays away

launch b -o "cluster.seed=$(addr a)"
end_of b
check "it stops whenever it is started" test "$ended" -eq 78
rm -f "$tmp/b/peers"
launch b -o "cluster.seed=$c_seed"
end_of b
check "also when it has lost what it kept" test "$ended" -eq 78
"$kith" --socket "$tmp/b/kithd.sock" status 2>"$tmp/out"
check "its status names the revocation" grep -q 'has revoked this host' "$tmp/out"
"$kith" admit b --authority "$tmp/test.authority" --seed "$c_seed" >"$tmp/new.join" 2>"$tmp/out"
"$kith" join "$tmp/new.join" --state "$tmp/b" 2>"$tmp/out"
check "join does not offer to keep the revoked identity" grep -q 'identity was revoked' "$tmp/out"
sh -c "$(sed -n 's/.*to empty this one: //p' "$tmp/out")"
check "its command makes room for the new one" "$kith" -q join "$tmp/new.join" --state "$tmp/b"
check "and keeps a copy" test -s "$tmp/b.old/identity"
"$kith" --socket "$tmp/b/kithd.sock" status 2>"$tmp/out"
check "the status then advises a start" grep -q 'systemctl start kithd' "$tmp/out"
start d -o "cluster.seed=$c_seed"
check "who was away hears of it" until_true logged d 'member\.revoked.*node=b'
check "and does not list it" until_true sees_nobody d b
stop a QUIT
start a -o "cluster.seed=$c_seed"
check "after a restart it still holds" until_true sees a alive c
check "whatever was kept before" sees_nobody a b
check "why knows its id after a restart" explains a "$id"
check "a host that was away knows its name" explains d b
kill $watch_pid

# ---- the host where it is typed

check "a host knows itself, once its start is on disk" until_true sees a alive a
check "who expels his own host is told so" ask a revoke a --authority "$tmp/test.authority"
end_of a
check "which stops" test "$ended" -eq 78
check "and is gone" until_true sees_nobody c a
for name in c d; do
	stop $name QUIT
done
done_testing
