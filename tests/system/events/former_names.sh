#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A ticket's host never inherits the handlers of an admitted host, and keeps those of its own name.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${own_ip:?}"

umask 077
seed=$own_ip:15484
enter() { start "$1" -o "cluster.seed=$seed" && ask "$1" -q wait ready --for 20s; }
by_ticket() { # HOST NAME [OPTION...]
	host=$1 name=$2
	shift 2
	ask a -q ticket -a "$tmp/test.authority" "$@" | "$kith" -q join - --name "$name" --state "$tmp/$host"
	enter "$host"
}
start_handlers() { # HOST
	cat >"$tmp/$1.handlers" <<-EOF
		[all]
		run = user:deploy=cat >>$tmp/$1.all
		[name]
		run = user:deploy=cat >>$tmp/$1.name
		from = a ci worker second
		[query]
		run = query:name=echo accepted
		from = a ci worker second
		[pattern]
		run = query:pattern=echo accepted
		from = c* w*
	EOF
	"$kith" -s "$tmp/$1.sock" handle --replay --file "$tmp/$1.handlers" --state "$tmp/$1.cursors" \
		>"$tmp/$1-handle.log" 2>&1 &
	echo $! >"$tmp/$1-handle.pid"
}
handle() { start_handlers "$1" && until_true answers "$1" a name; }
answers() { ask "$2" query "$3" --filter "$1" --timeout 20s | grep -q accepted; } # HOST SENDER QUERY
declines() { ask "$2" query "$3" --filter "$1" --timeout 20s 2>&1 | grep -q '1 without a handler'; }
ran() { grep -qx "$2" "$tmp/$1"; }
# A handler runs its events in order, so a's own event shows that it has passed the sender's.
send() { # HOST SENDER PAYLOAD
	ask "$2" -q event deploy "$3" && until_true ran "$1.all" "$3" && ask a -q event deploy "after-$3" &&
		until_true ran "$1.name" "after-$3"
}
accepts() { send "$@" && ran "$1.name" "$3"; }
ignores() { send "$@" && ! ran "$1.name" "$3" && declines "$1" "$2" name; }
has_failed() { ask "$1" members --all --plain | grep -q '^failed'; }
has_forgotten() { ask "$1" -q wait ready && ! has_failed "$1"; }

cluster a ci
start a -o "network.listen=$seed"
handle a
enter ci
by_ticket namesake ci --events --queries
check "the admitted host triggers the handler" accepts a ci holder
stop ci KILL
until_true has_failed a && until_true has_failed namesake

ask namesake forget ci --everywhere 2>"$tmp/refusal"
check "a ticket's host cannot make the others forget it" test $? -ne 0
check "and learns why" grep -q 'joined with a ticket' "$tmp/refusal"
check "and gains nothing while it is listed" ignores a namesake listed
check "an admitted host can" ask a -q forget ci --everywhere
check "so that it is forgotten" until_true has_forgotten namesake
check "the ticket's host still gains nothing" ignores a namesake forgotten
check "and kithd logs the cure" logged a 'belonged to another member; to accept it, add id='
check "nor does a pattern accept it" declines a namesake pattern

stop a KILL
start a -o "network.listen=$seed"
until_true answers a a name
check "a crash of kithd does not free the name" ignores a namesake crashed

by_ticket late late
handle late
check "nor is it free on a new host without rights" ignores late namesake newcomer
check "which has run none of the namesake's earlier events" test -z "$(grep -x -e listed -e forgotten "$tmp/late.name")"

by_ticket worker worker --events --queries
check "a ticket's host keeps a name of its own" accepts a worker own
check "and passes a pattern" answers a worker pattern
check "the new host accepts its name too" until_true ran late.name own
by_ticket second second --events --queries
until_true sees late alive second
check "a new sender's first query is answered" answers late second name

by_ticket blind blind --events --queries
stop a KILL
until_true has_failed blind
ask namesake -q event deploy unwitnessed
check "a confirmed name needs no admitted host" answers late worker name
start_handlers blind
check "while the only admitted host is down, handlers without names run" until_true ran blind.all unwitnessed
start a -o "network.listen=$seed"
ask a -q wait ready --for 20s
check "the others wait for its answer" ignores blind namesake returned
check "and so run only the right events" test "$(grep -x -e own -e unwitnessed "$tmp/blind.name")" = own
stop blind-handle
until_true has_forgotten second

stop worker KILL
until_true has_failed second && until_true has_failed a
ask second -q forget worker --everywhere
check "a ticket's host can remove another ticket's host" until_true has_forgotten a

"$kith" -q admit ci -a "$tmp/test.authority" | "$kith" -q join - --state "$tmp/successor"
enter successor
check "a host that is admitted under the name gets its handlers" accepts late successor successor
stop a-handle
stop late-handle

done_testing
