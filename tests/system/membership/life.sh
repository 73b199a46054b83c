#!/bin/sh
# SPDX-License-Identifier: ISC
#
# How a daemon ends, and what the others see of it; how it comes back.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}"

listen_b=${own_ip:?}:15482
listen_c=$own_ip:15483

cluster a b c
start a -o "network.listen=$own_ip:15481"
start b -o "network.listen=$listen_b" -o "cluster.seed=$(addr a)"
start c -o "network.listen=$listen_c" -o "cluster.seed=$(addr a)"
for one in a b c; do
	for other in a b c; do
		check "$one sees $other" until_true sees $one alive $other
	done
done

# ---- the ways to end

stop b TERM
check "TERM ends with 0" test "$ended" -eq 0
check "and announces a restart" until_true sees a restarting b
check "the control socket is removed" test ! -e "$tmp/b.sock"
check "nothing is left half-written" none_exists "$tmp"/b/*.tmp*
start b -o "network.listen=$listen_b"
check "b is back, found through those it knew" until_true sees b alive c
check "who they were was known at once" until_true logged b 'kept\.restored members=2'
check "and seen by the others" until_true sees a alive b

stop b INT
check "INT ends with 0, too" test "$ended" -eq 0
start b -o "network.listen=$listen_b" -o timing.restart-grace=500ms
until_true sees a alive b
stop b TERM
check "half a second is no wish to leave" until_true sees a failed b
start b -o "network.listen=$listen_b" -o timing.restart-grace=0
until_true sees a alive b
stop b TERM
check "without restart-grace TERM leaves" until_true sees a left b
start b -o "network.listen=$listen_b"
check "who left may come back" until_true sees a alive b

ask b leave >"$tmp/leave.out" 2>&1
check "kith leave says so" grep -q 'has left the cluster' "$tmp/leave.out"
end_of b
check "and ends kithd with 0" test "$ended" -eq 0
check "at once seen by all" until_true sees c left b

start b -o "network.listen=$listen_b"
until_true sees a alive b
# shellcheck disable=SC2034 # claim_exit reads out and code
leave() { # SOCKET-NAME FLAG...
	leave_name=$1
	shift
	out=$(ask "$leave_name" leave "$@" 2>&1)
	code=$?
}
leave a --permanent --state "$tmp/b"
claim_exit "a permanent leave refuses another daemon's directory" 2 "uses $tmp/a, not $tmp/b"
leave none --permanent --state "$tmp/b"
claim_exit "and a daemon that it cannot reach" 6 "does not answer at $tmp/none.sock"
leave none --permanent
claim_exit "and an unknown directory" 2 "--state DIR"
leave none --permanent --state "$tmp"
claim_exit "and one without a member" 78 "is not the state directory of a member"
check "those refusals mark no directory" test -z "$(find "$tmp" -name left-permanently)"
leave b --permanent
claim_exit "a permanent leave names its undoing" 0 "has left the cluster" "kith leave --undo --state $tmp/b"
end_of b
check "the others list the host as left" until_true sees a left b
run -c "$tmp/none.conf" --state "$tmp/b" --check
claim_exit "kithd reports why it cannot start" 78 "left the cluster permanently" "--undo --state $tmp/b"
launch b -o "network.listen=$listen_b"
end_of b
check "and does not start" test "$ended" -eq 78
leave b --permanent --state "$tmp/b" --json
claim_exit "a permanent leave needs no running daemon" 0 '"left":false,"permanent":true'
leave b --undo --state "$tmp/b"
claim_exit "it can be undone" 0 "kithd can start again"

start b -o "network.listen=$listen_b"
until_true sees a alive b
stop b QUIT
check "QUIT ends with 0" test "$ended" -eq 0
check "without a word: the others find out" until_true sees a failed b
start b -o "network.listen=$listen_b"
check "failed members come back" until_true sees a alive b

kill -STOP "$(pid a)" "$(pid c)" # nobody confirms, so a leave takes its time
kill -TERM "$(pid b)"
until_true logged b 'daemon\.stop why=SIGTERM'
kill -TERM "$(pid b)"
end_of b
check "a second TERM ends at once, with 0" test "$ended" -eq 0
kill -CONT "$(pid a)" "$(pid c)"

# ---- files

check "all files of the state directory are private" \
	test "$(find "$tmp/a" -type f ! -perm 0600 | wc -l)" -eq 0
check "so is the directory" test "$(stat -c %a "$tmp/a")" = 700
check "the control socket is the group's" test "$(stat -c %a "$tmp/a.sock")" = 660
check "what is known is kept" until_true test -s "$tmp/c/kept"

# ---- what was said to be done is done, whatever comes

start b -o "network.listen=$listen_b"
until_true sees c alive b
stop b KILL
until_true sees c failed b
check "a failed member is forgotten" ask c forget b
stop c KILL
start c -o "network.listen=$listen_c" -o "cluster.seed=$(addr a)"
check "and stays it after a crash" sees_nobody c b
until_true sees c alive a

# ---- power loss: all at once, and the one configured seed stays down

start b -o "network.listen=$listen_b"
# What b kept says that c is alive at once, and may have an older address of it: they have met when
# each holds what the other says of itself by now.
until_true sees c alive b
until_true lists b "$(addr c)"
stop b TERM # saves what it knows
kill -9 "$(pid a)" "$(pid c)"
end_of a
end_of c
start b -o "network.listen=$listen_b"
start c -o "network.listen=$listen_c"
check "b finds c without any seed" until_true sees b alive c
check "and c finds b" until_true sees c alive b
check "and who does not come back is failed" until_true sees b failed a

done_testing
