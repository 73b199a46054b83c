#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The two things that a container needs: settings from the environment, and kith start.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}"

printf '[node]\ntag = from=file\n[log]\nlevel = error\n' >"$tmp/file.conf"
with() { # VARIABLE=VALUE OPTION...
	variable=$1
	shift
	env "$variable" "$kithd" -c "$tmp/file.conf" --print-config "$@" >"$tmp/out" 2>&1
	code=$?
	out=$(tr -s ' \n' ' ' <"$tmp/out")
}
with "$(printf 'KITHD_LOG_LEVEL="DEBUG" \r')"
claim_exit "a variable replaces the file's value" 0 "level = debug ; KITHD_LOG_LEVEL"
with KITHD_LOG_LEVEL=debug -q
claim_exit "the command line replaces the variable" 0 "level = warning ; command line"
with KITHD_LOG_LEVEL=
claim_exit "an empty variable leaves a single value" 0 "level = error"
with 'KITHD_NODE_TAG=a=1\,2, b=3,'
claim_exit "commas separate a list" 0 "set tag = a=1,2 ; KITHD_NODE_TAG tag = b=3 ; KITHD_NODE_TAG absence"
with 'KITHD_NODE_TAG=place=rack 7 ;row 2'
claim_exit "a value that would read back cut is not printed" 78 "KITHD_NODE_TAG: tag: 'place=rack 7 ;row 2' cannot"
with KITHD_NODE_TAG=
claim_exit "an empty variable clears a list" 0 ";tag = ; not set"
with KITHD_TIMING_RESTART_GRACE=10x
claim_exit "a bad value names its variable" 78 "KITHD_TIMING_RESTART_GRACE: timing.restart-grace: '10x'"
with "KITHD_NODE_TAG=$(printf %5000d 1)"
claim_exit "a long value is refused" 78 "longer than 4096 bytes"
with KITHD_CLUSTER_SEEDS=a
claim_exit "a misspelt variable gets a suggestion" 0 "did you mean KITHD_CLUSTER_SEED?"
with KITHD_SERVICE_PORT=5484
check "the variables of Kubernetes cause no warning" test "$code:${out%% *}" = "0:[cluster]"

cluster a
start a
for days in 1 2; do
	"$kith" -q ticket --ttl "${days}d" --authority "$tmp/test.authority" >"$tmp/$days.join"
done
boot() {
	: >"$tmp/b.log"
	launch_as b env KITHD_NETWORK_LISTEN=127.0.0.1:0 KITHD_DNS_LISTEN='' KITHD_LOG_FORMAT=text \
		"$kith" start --state "$tmp/b" --socket "$tmp/b.sock" "$@" >>"$tmp/b.log" 2>&1
	until_true has_started b
}
boot "$tmp/1.join" --seed 'no seed'
end_of b
check "kith start refuses a bad seed and writes nothing" test "$ended" = 2 -a ! -e "$tmp/b"
boot "$tmp/none.join"
end_of b
check "and a missing file" test "$ended" != 0 -a ! -e "$tmp/b"
export KITHD_NODE_NAME=b
boot "$tmp/1.join" --seed "$(addr a)"
unset KITHD_NODE_NAME
check "the first start joins" until_true sees a alive b
stop b
check "the same process is kithd, and announces its restart" until_true sees a restarting b
cp -R "$tmp/b" "$tmp/first"
boot "$tmp/2.join" --name other
check "a later ticket keeps the member and its name" until_true sees a alive b
check "and is installed" test "$(cksum <"$tmp/b/cluster.join")" != "$(cksum <"$tmp/first/cluster.join")"
cp "$tmp/b/cluster.join" "$tmp/second"
for file in 1.join none.join file.conf; do
	stop b
	boot "$tmp/$file"
	check "a member starts with $file" until_true sees a alive b
	check "and does not install it" cmp "$tmp/second" "$tmp/b/cluster.join"
	[ $file = none.join ] || check "and prints why" logged b "$file is ignored: "
done
stop b
issued_s=$(stat -c %Y "$tmp/2.join")
is_later() { [ "$(date +%s)" -gt $((issued_s + 1)) ]; }
until_true is_later
"$kith" -q ticket --ttl 12h --authority "$tmp/test.authority" >"$tmp/short.join"
boot "$tmp/short.join"
check "a new ticket that expires sooner is ignored" until_true logged b "short.join is ignored: .*lasts longer"
stop b
"$kith" -q join --force "$tmp/short.join" --name b --state "$tmp/b"
boot "$tmp/short.join"
has_short_life() { ask b status | grep -q 'certificate expires in 1[12]h'; }
check "until kith join forces it" until_true has_short_life
check "and the peer accepts it" until_true sees a alive b

ignores() { # FILE REASON
	stop b
	cp "$tmp/b/cluster.join" "$tmp/before"
	boot "$tmp/$1"
	check "a member starts with $1" logged b ' daemon\.start '
	check "and does not install it" cmp "$tmp/before" "$tmp/b/cluster.join"
	check "and prints why" logged b "$1 is .*$2"
}
ignores 2.join "the installed ticket is newer"
"$kith" -q ticket --ttl 3d --name 'web-*' --authority "$tmp/test.authority" >"$tmp/web.join"
ignores web.join "b does not match"
"$kith" -q init test --name x --state "$tmp/x" --seed 127.0.0.1:1 --authority "$tmp/twin.authority"
"$kith" -q ticket --ttl 4d --authority "$tmp/twin.authority" >"$tmp/twin.join"
ignores twin.join "another cluster"
stop b
(kith=$(realpath "$kith") && cd "$tmp" && ask a -q authority vouch new --vouches -a test.authority)
"$kith" -q ticket --ttl 9d --authority "$tmp/new.authority" >"$tmp/heir.join"
boot "$tmp/heir.join"
has_long_life() { ask b status | grep -q 'certificate expires in [89]d'; }
check "a ticket of the authority's successor is installed" until_true has_long_life
done_testing
