#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The programs read the files that 1.7.0 wrote in a partial mesh with signed hubs and node.absence.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/compat/clock.sh"
: "${tmp:?}" "${kith:?}"
use_fixture "$top_srcdir/tests/compat/releases/1.7.0/partial"
signed='127.84.1.1:15484 127.84.1.3:15484'

has_signed_hubs() { [ "$(ask "$1" status --json | jq -r '.seeds[].addr' | grep ^127.84 | sort | xargs)" = "$signed" ]; }
declares() { # VIEWER MEMBER ABSENCE
	[ "$(ask "$1" members "$2" --all --json | jq -r '.members[0].absence_mode')" = "$3" ]
}

# Only the state file holds the hubs now.
sed -i '/^# partial-mesh/d; /^seed = /d' laptop/cluster.join
start laptop
check "that file alone selects no partial mesh" test "$(ask laptop status --json | jq '.seeds | length')" -eq 0
stop laptop
start laptop -o network.mesh=partial
check "the state file has the hubs" until_true has_signed_hubs laptop
start hub
check "so has an installed identity" until_true has_signed_hubs hub
check "a snapshot has a member's absence" declares hub laptop sleep
check "no file is ignored" sh -c "! grep -E 'file\.|kept\.refused|config\.warning' hub.log laptop.log"

check "the log of certificates has both lists" \
	test "$("$kith" issued -a star.authority --json | jq '[.issued[] | select(.what == "hubs")] | length')" -eq 2
"$kith" admit -q new -a star.authority >new.join
ask hub ticket -q -a shops.pool >new.ticket
for file in new.join new.ticket; do
	check "$file gets the list" grep -qxF "# $(grep ^partial-mesh star.authority)" $file
done

check "an identity file with the first list installs" "$kith" join fresh.join --state fresh --config conf
check "so does the ticket" "$kith" join shop.ticket --name shop-1 --state shop-1 --config conf
for host in fresh:sleep shop-1:failure; do
	start "${host%:*}" -o "cluster.seed=$(addr hub)"
	check "${host%:*} joins, and declares ${host#*:}" until_true declares hub "${host%:*}" "${host#*:}"
	check "and follows the second list" until_true has_signed_hubs "${host%:*}"
done
done_testing
