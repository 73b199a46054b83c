#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Removes each guard behind a "Cannot" of kith-threats(7) from a copy of the tree. Every test that
# tests/FOES.md lists for the guard must pass with it, and fail without it.
# guards.faults has the edit that removes each guard.
#
#	guards.sh [GUARD...]   try all guards, or those that match these shell patterns
#	guards.sh find         only claim that the place of each guard is still there

. "${top_srcdir:?}/contrib/dist/plant.sh"
set -f

# Prints PATH:TEST for each test of the guard. TEST is empty for a whole script.
tests_of() {
	awk -F' *[|] *' -v guard="$1" '$3 == guard { print $4 }' "$top_srcdir/tests/FOES.md" |
		sed 's/^`\(.*\)` */\1:/' | sort -u
}

targets_of() { # GUARD
	tests_of "$1" | sed 's/\.c:.*//; s/.*definitions\.py:.*/kith kithd kith-check/; s/.*:.*/kith kithd/'
}

run_test() { # PATH TEST
	case $1 in
	*.c) set -- ONLY_TEST="$2" LD_PRELOAD="${build:?}/select.so" "$build/${1%.c}" ;;
	*.py) set -- python3 -B "${copy:?}/$1" ${2:+"$2"} ;;
	*) set -- sh "$copy/$1" ;;
	esac
	timeout 600 env CMOCKA_MESSAGE_OUTPUT=TAP top_srcdir="$copy" top_builddir="$build" "$@" \
		>"$build/out" 2>&1 </dev/null
}

# Only a failed claim counts as a failure: a crash would not show that the test looks at the guard.
outcome_of() { # PATH:TEST
	run_test "${1%:*}" "${1#*:}"
	awk -v status=$? '/^ok / { passed++ } /^not ok / { failed++ } /^1\.\.0 # SKIP/ { skipped++ }
		/failed with exception|Test setup failed/ { crashed++ }
		END {
			if (crashed || status >= 124)
				print "breaks"
			else
				print failed ? "fails" : skipped ? "skips" : passed && !status ? "passes" : "breaks"
		}' "$build/out"
}

claim() { # GUARD OUTCOME CONDITION
	for test in $(tests_of "$1"); do
		text="$1: $(basename "${test%:}") $2 $3"
		case $(outcome_of "$test") in
		"$2")
			ok "$text"
			sed -n 's/^not ok [0-9]* -/# failed:/p' "$build/out"
			;;
		skips) skip "$text" "$(sed -n 's/.*# SKIP //p' "$build/out")" ;;
		*)
			not_ok "$text"
			diag "$(tail -n 20 "$build/out")"
			;;
		esac
	done
}

claim_failure() { build_copy "$1" "$(targets_of "$1")" && claim "$1" fails "without the guard"; }

# --- the steps, each called with GUARD FILES SED-EXPRESSION ---

print_targets() { targets_of "$1"; }
try_with() { claim "$1" passes "with the guard"; }
try_without() { with_fault "$@" claim_failure; }

guard() {
	for pattern in $patterns; do
		# shellcheck disable=SC2254 # a pattern
		case $1 in $pattern)
			"$step" "$@"
			return
			;;
		esac
	done
}

for_guards() { # STEP PATTERNS
	step=$1 patterns=$2
	. "$top_srcdir/contrib/check.d/guards.faults"
}

if [ "${1-}" = find ]; then
	for_guards find_fault '*'
else
	[ $# -gt 0 ] || set -- '*'
	for wanted; do
		[ -z "$(for_guards print_targets "$wanted")" ] || continue
		echo "guards: '$wanted' matches no guard; use a name from tests/FOES.md" >&2
		exit 2
	done
	copy_tree guards -O0
	build_selector && build_copy "the copy" "$(for_guards print_targets "$*")" || exit 99
	for_guards try_with "$*"
	for_guards try_without "$*"
fi
done_testing
