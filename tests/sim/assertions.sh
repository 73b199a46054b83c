#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Every assertion of kith-scenario(5) fails when its claim is false, and when it has no observer.

. "${top_srcdir:?}/tests/support/tap.sh"
sim=${top_builddir:?}/kith-sim
refuted=''

# Every other statement of verbs.c is an assertion, and needs a call of `refute`.
actions='hosts seed profile addresses limits zone weather zone-weather path-weather link boot start join crash
	power-off restart keep leave announce forget authority admit share vouch revoke retire tag offer withdraw
	event disk clock drift pause resume proxy cpu move clog cut-off reconnect deafen mute cut cut-one-way
	mesh convert star nat forward metered firewall cut-udp stall mend partition heal insider run mark allow'

# play 'STATEMENT; ...': runs a scenario of three hosts, which may end with some of them down.
play() { echo "remains down all; $1" | tr ';' '\n' | "$sim" run --clear - 2>&1; }

fails_with() { # MESSAGE STATEMENTS
	output=$(play "$2")
	status=$?
	echo "$output" | tail -n 3
	[ $status -eq 1 ] && echo "$output" | tail -n 1 | grep -qF "$1"
}

holds() { check "holds: $1" play "$1"; }

refute() { # BEFORE 'ASSERTION[; AFTER]' MESSAGE
	refuted="$refuted ${2%% *}"
	check "fails: $1; $2" fails_with "$3" "$1; $2"
}

unobserved() { check "has no observer: $1" fails_with 'no observer' "$1"; }

web='boot; offer all web 80; run 5s'
refute 'start all' 'agree within 1s' 'every host sees every host alive'
refute 'boot; partition n00; tag n00 a b; run 100ms' 'agree within 100ms' 'the same view digest'
refute 'start n00; join n00 through n01' 'joined n00 within 1s' 'the hosts have joined'
refute 'boot; cut-off n02; convert n00 hubs n00' 'converted all within 10s' 'follow the signed hubs'
refute 'start n01' 'exited n00 within 1s' 'n00 has never run'
refute 'boot; crash n00' 'wait n00 failed after 1m within 2m' 'earlier than'
refute 'boot; mark; run 2s' 'wait n00 alive within 1s of mark' 'has passed'
refute boot 'traffic max 1 over 10s' 'the traffic is'
refute 'boot; link n00 delay 1ms' 'traffic across n00 max 1 over 10s' 'the traffic is'
refute boot 'stat rounds_failed min 1' 'below the minimum'
refute 'boot; power-off n00; run 30s' 'stat rounds_failed max 0' 'above the maximum'
refute 'boot; pause n00-n01' 'remains paused n00' 'n01 is still paused'
refute 'boot; event n00 deploy' 'delivered n00 deploy lost 1 within 5s' 'reports 0 lost'
refute 'boot; crash n02' 'missing n00 web at all within 1s' 'n02 is not running'
refute boot 'exited all within 1s' 'the hosts have exited'
refute 'boot; crash n02' 'tagged n00-n01 a b within 1s' 'see the tag'

for hosts in n00 all; do
	for at in '' ' at n01'; do
		refute boot "wait $hosts failed$at within 1s" 'reach the expected state'
		refute boot "is $hosts failed$at" 'not in the expected state'
		refute boot "never $hosts failed$at; crash n00; run 30s" 'the scenario forbids'
		refute "$web" "offered $hosts web 81$at within 1s" 'hosts list the service'
		refute "$web" "missing $hosts web$at within 1s" 'no longer list the service'
		refute "$web" "steady $hosts web$at; withdraw n00 web; run 5s" 'must always be listed'
		refute "$web; mark; withdraw n00 web; run 5s" "changes $hosts web$at max 0" 'entered or left'
		refute 'boot; tag all a c' "tagged $hosts a b$at within 5s" 'see the tag'
		refute boot "delivered $hosts deploy$at within 1s" 'has 0 such events'
	done
done

for claim in 'wait n00 unknown within 1s' 'is n00 unknown' 'offered n00 web 80 within 1s' \
	'missing n00 web within 1s' 'changes n00 web max 0' 'tagged n00 a b within 1s' \
	'delivered n00 deploy within 1s'; do
	unobserved "boot; pause n01; cut-off n02; $claim"
	unobserved "boot; crash n01; $claim at n01"
done
for claim in 'never n00 failed' 'steady n00 web' 'stat rounds_failed max 0'; do
	unobserved "$claim; run 1s"
	unobserved "boot; crash n01; $claim at n01; run 1s"
done
alone() { printf 'hosts 1\nboot\nis all %s\n' "$1" | "$sim" run --clear -; [ $? -eq "$2" ]; }
check "the only host sees itself alive" alone alive 0
check "and not failed" alone failed 1
unobserved 'agree within 1s'
unobserved 'traffic max 1 over 1s'
unobserved 'boot; steady n00 web at n00; run 1s'
unobserved 'never n00 failed; allow; boot'
# The only observer exits during the wait.
unobserved 'boot; revoke n02 at n00; wait n00-n01 left within 1m'

holds "$web; mark; offered all web 80 within 1s; changes all web max 0; missing all db within 1s"
holds 'boot; is all alive; tag all a b; tagged all a b within 5s; event all e; delivered all e within 5s'
holds 'boot; partition n00 and n01; wait all failed within 5m; remains cut all'
holds 'boot; wait all alive within 1s; cut-off all; traffic max 100000 over 1s; heal; agree within 1m'
holds "$web; steady all web at n00; run 1s"
holds 'never all failed; boot'

statements=$(sed -nE 's/^\t\{"([a-z-]+)", ("|[A-Z]+_USAGE).*/\1/p' "$top_srcdir/src/sim/scenario/verbs.c" | sort)
# shellcheck disable=SC2086 # lists
odd=$({ echo "$statements" && printf '%s\n' $actions $refuted | sort -u; } | sort | uniq -u | xargs)
check "each statement is an action or has a test in which it fails${odd:+; not so: $odd}" test -z "$odd"
done_testing
