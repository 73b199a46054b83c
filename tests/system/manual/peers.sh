#!/bin/sh
# SPDX-License-Identifier: ISC
#
# kith wait counts the peers that DNS lists, unless an authority has given their label to a zone.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${own_ip:?}"

if "$kithd" -VV | grep -q '^no DNS'; then
	skip "kith wait counts the peers that DNS lists" "by design: this kithd is built without DNS"
	done_testing
	exit
fi

umask 077
enter() { start "$1" -o "cluster.seed=$(addr a)" && ask "$1" -q wait ready --for 20s; }
reaches() { ask a -q wait "$1" --for 20s; }
# shellcheck disable=SC2034 # claim_exit reads both
look() {
	out=$(ask "$1" wait "$2" --for 0s 2>&1)
	code=$?
}
has_note() { ask a status --json | grep -q peers_name_taken; }
lacks_note() { ask a status --json >"$tmp/status" && ! grep -q peers_name_taken "$tmp/status"; }
explains() { ask a dns -v "$1" | grep -q "^$2  *$3 "; } # NAME REASON NODE

cluster a b
start a -o "dns.listen=$own_ip:15486"
enter b
ask a -q register db.main:1 --check-ttl 1h --tag seed
ask a -q register db.main:1 --check-ttl 1h --id twin
look a 'peers DB.main>=2'
claim_exit "one port counts once, in any letter case" 1 "DB.main has 1 peer"
reaches 'peers db.main==2' &
waiter=$!
ask b -q register db.main:1 --check-ttl 1h
wait $waiter
check "a critical instance ends the wait" test $? = 0
check "kith dns blames the tag, not the health" explains 'seed.db\.main.service.peers' tag b
look a 'peers db>=1 where zone=a'
claim_exit "a filter is refused" 2 "takes no filter"
look b 'peers db>=1'
claim_exit "a host without DNS says so" 6 "DNS is off"

stop b KILL
check "b fails" reaches 'member b failed'
check "a failed host still counts" reaches 'peers db.main==2'
ask a -q admit b -a "$tmp/test.authority" | "$kith" -q join - --state "$tmp/rebuilt"
enter rebuilt
check "a replaced host does not" reaches 'peers db.main==1'
ask rebuilt -q leave
end_of rebuilt
check "the successor leaves" reaches 'members==1'
check "the replaced host stays out" explains 'db\.main.service.peers' gone b

check "the status has no note" lacks_note
ask a -q ticket -a "$tmp/test.authority" --zone peers | "$kith" -q join - --name c --state "$tmp/c"
enter c
check "the status notes a zone that an authority wrote into a ticket" until_true has_note
look a 'peers db.main>=0'
claim_exit "the wait then fails at once" 6 "is called peers"
done_testing
