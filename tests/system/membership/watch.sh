#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Watching, waiting and forgetting, with real daemons: who waits is told as it happens.

. "${top_srcdir:?}/tests/support/lib.sh"

: "${tmp:?}" "${kith:?}"

cluster a b c
ask a wait 'members>=1' --for 0s 2>"$tmp/wait.out"
check "no daemon, and no time to wait for it" test $? -eq 3
ask a wait 'members>=1' --for 60s 2>"$tmp/wait.out" &
wait_pid=$!
start a
wait $wait_pid
check "a wait for a daemon that comes later" test $? -eq 0
"$kith" --socket "$tmp/a.sock" watch --json >"$tmp/watch.json" 2>&1 &
watch_pid=$!
"$kith" --socket "$tmp/a.sock" watch >"$tmp/watch.txt" 2>&1 &
watch_text_pid=$!
"$kith" --socket "$tmp/a.sock" watch --plain members b 'change=failed' >"$tmp/watch.some" 2>&1 &
watch_some_pid=$!
"$kith" --socket "$tmp/a.sock" watch log >"$tmp/watch.log" 2>&1 &
watch_log_pid=$!

check "nobody else yet" sh -c "'$kith' --socket '$tmp/a.sock' wait 'members==1' --for 0s 2>/dev/null"
ask a wait 'members>=3' --for 60s >"$tmp/wait.out" 2>&1 &
wait_pid=$!
start b -o "cluster.seed=$(addr a)"
start c -o "cluster.seed=$(addr a)"
wait $wait_pid
check "a wait ends with 0 when it is reached" test $? -eq 0
check "and says so" grep -q '^reached in .*: 3 members are alive$' "$tmp/wait.out"
ask a wait 'members>3' --for 100ms 2>"$tmp/wait.out"
check "and with 1 when its time is over" test $? -eq 1
check "a member in a state" ask a wait member b alive --for 20s

index=$("$kith" --socket "$tmp/a.sock" status --json | sed 's/.*"index":\([0-9]*\).*/\1/')
stop b QUIT
check "a failure ends a wait" ask a wait 'member b failed' --for 60s
check "it is in the stream of lines" until_true grep -q '^[0-9:.]*  b  *failed  *was suspect' "$tmp/watch.txt"
check "and in that of documents" until_true python3 -c '
import json, sys
d = [json.loads(line) for line in open(sys.argv[1])]
b = [x["cause"] for x in d if x["node"] == "b"]
assert b[0] == "joined" and b[-2:] == ["suspect", "failed"], d
assert all(x["index"] < y["index"] for x, y in zip(d, d[1:])), d
' "$tmp/watch.json"
check "who watches for that alone is told nothing else" until_true sh -c "grep -q '	b	failed	' '$tmp/watch.some' &&
	[ \$(wc -l <'$tmp/watch.some') -eq 1 ]"
check "and in the log" until_true grep -q 'member\.failed.*node=b' "$tmp/watch.log"
"$kith" --socket "$tmp/a.sock" watch --plain --from "$index" >"$tmp/later.txt" 2>&1 &
later_pid=$!
check "who comes later sees it from an index on" until_true grep -q "	b	failed	" "$tmp/later.txt"
check "and nothing before" sh -c "! grep -q joined '$tmp/later.txt'"

# ---- forget

ask a forget c 2>"$tmp/forget.out"
check "one that lives is not forgotten" test $? -eq 6
check "and it is said what to do" grep -q 'on that host: kith leave' "$tmp/forget.out"
check "one that failed is" ask a forget b
check "at once, here" sees_nobody a b
check "and only here" until_true sees c failed b
check "a watcher is told" until_true grep -q "	b	reaped	failed	-" "$tmp/later.txt"

# ---- a host with another cluster key

mkdir "$tmp/other"
"$kith" init other --name d --state "$tmp/d" --config "$tmp/conf.d" --seed 127.0.0.1:1 \
	--authority "$tmp/other/other.authority" >"$tmp/other.out" 2>&1
start d -o "cluster.seed=$(addr a)"
knows_cause() { ask a status 2>/dev/null | grep -q '! note: packets from 127\.0\.0\.1 use an unknown cluster key.*kith key add FILE'; }
check "status names where its packets come from, and the cure" until_true knows_cause
check "the log does" until_true logged a 'packets\.dropped from=127\.0\.0\.1 they="use an unknown cluster key, or are damaged"'
stop d QUIT

# ---- watchers that end

# Who is gone holds no place in kithd.
kill $watch_pid $watch_text_pid $watch_some_pid $watch_log_pid $later_pid
few() { ask a stats rpc.connections --plain | grep -q '^rpc.connections	1$'; }
check "watchers that are killed are noticed" until_true few

# ---- services --on-change; its command notes the hosts, and fails while the file "refuse" exists

ask a services 'no=filter' --on-change cat 2>"$tmp/follow.err"
check "an invalid filter ends --on-change" test $? -eq 2
"$kith" --socket "$tmp/a.sock" services web --on-change "test ! -e '$tmp/refuse' &&
	grep -o '\"node\":\"[a-z]' | cut -c9 | xargs echo at >>'$tmp/runs'" 2>"$tmp/follow.err" &
echo $! >"$tmp/follow.pid"
ran() { [ "$(tr '\n' , <"$tmp/runs")" = "$1" ]; }
check "the command runs at once, even with an empty list" until_true ran 'at,'
ask c -q register web:80 --check-ttl 1h --check-initial passing
check "and for a new instance" until_true ran 'at,at c,'
ask c -q register other:80
ask a -q wait 'service other>=1'
ask c -q leave
check "and when its host leaves, but not for another service" until_true ran 'at,at c,at,'

stop a QUIT
ask a wait 'members>=1' --for 100ms
check "no kithd, no answer" test $? -eq 3

check "--on-change waits for kithd" until_true grep -q 'waiting for kithd' "$tmp/follow.err"
: >"$tmp/refuse"
start a
ask a -q register web:80
check "it reports a command that fails" until_true grep -q 'failed with status 1' "$tmp/follow.err"
rm "$tmp/refuse"
check "and repeats it without a further change" until_true ran 'at,at c,at,at a,'
done_testing
