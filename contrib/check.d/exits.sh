#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Plants an abort at the orderly exit of kithd, where the sanitizers look for leaks. Each script that
# starts a daemon must then fail and name the crash. The exceptions must pass, which keeps their list true.

. "${top_srcdir:?}/contrib/dist/plant.sh"

# Prints the reason why a test does not notice the abort, if there is one.
exception() {
	case $1 in
	api/installed | api/pair | compat/abi | sweep/coverage) echo "it starts no daemon" ;;
	cli/completion | cli/config | cli/exits | cli/help | cli/install | cli/issued | cli/look | cli/services)
		echo "it starts no daemon but fake_kithd.py"
		;;
	system/process/config_check | system/events/serf2kith) echo "its kithd only reads the configuration" ;;
	system/services/check_resources) echo "it kills its only daemon on purpose" ;;
	system/services/case_cache) echo "all its members are embedded" ;;
	esac
}

has_failed() { grep -qE '^:test-result: (FAIL|ERROR)' "$1.trs"; }
has_passed() { ! has_failed "$1"; }
names_crash() { has_failed "$1" && grep -q '# FAULT: .* crashed with SIGABRT' "$1.log"; }

judge_tests() {
	cd "${build:?}/tests" || exit 99
	for result in */*.trs system/*/*.trs; do
		test=${result%.trs}
		reason=$(exception "$test")
		if [ -n "$reason" ]; then
			check "$test passes: $reason" has_passed "$test"
		elif has_passed "$test" && grep -q '# SKIP' "$test.log"; then
			skip "$test fails" "$(sed -n '/# SKIP /{s/.*# SKIP //p;q;}' "$test.log")"
		else
			check "$test fails" names_crash "$test"
		fi
	done
}

run_tests() {
	build_copy "$1" all || return
	rm -f "${build:?}"/tests/*/*.trs "$build"/tests/system/*/*.trs
	make -C "$build" -j$((3 * ${jobs:?})) check-tiers TIERS='quick ci slow' quick_programs= ci_programs= \
		ONLY='api cli compat sweep system' >"$build/out" 2>&1
	judge_tests
}

copy_tree exits -O1
with_fault "the abort" src/daemon/main.c 's/code = d->exit_code;/& atexit(abort);/' run_tests
done_testing
