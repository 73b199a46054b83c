# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Faults that fail a test whatever its claims are: a crash, a sanitizer's report, and a wait in vain.
# Source it after tap.sh, and call fail_on_faults at the exit. harness.py does the same for Python.

# Each process reports in a file, whose name is this prefix and its pid. That includes subshells, the
# children of kithd and other users' processes.
faults_prefix=$(mktemp -u "${TMPDIR:-/tmp}/kith-fault.XXXXXXXXXX") || exit 99

# abort_on_error          the usual status of a report is 1, which many claims expect of kith
# handle_abort            reports a failed assertion, and gcc's UBSan, which writes only to stderr
# verify_asan_link_order  some tests preload a clock
faults_options=abort_on_error=1:log_path=$faults_prefix
export ASAN_OPTIONS="${ASAN_OPTIONS-}:$faults_options:handle_abort=1:verify_asan_link_order=0"
export UBSAN_OPTIONS="${UBSAN_OPTIONS-}:$faults_options:print_stacktrace=1"

report_fault() { printf 'FAULT: %s\n' "$*" >>"$faults_prefix.$$"; }

# judge_exit NAME STATUS [LOG]: reports a crash.
judge_exit() {
	[ "$2" -gt 128 ] || return 0
	case $(kill -l "$2" 2>/dev/null) in
	ABRT | BUS | FPE | ILL | SEGV)
		report_fault "$1 crashed with SIG$(kill -l "$2")
$(tail -n 30 "${3-/dev/null}" 2>/dev/null)"
		;;
	esac
}

fail_on_faults() {
	set +f
	faults_text=$(cat "$faults_prefix".* 2>/dev/null)
	rm -f "$faults_prefix".*
	# A process that is killed during its leak check leaves only a warning.
	case $faults_text in *'FAULT: '* | *'ERROR: '* | *'runtime error'*)
		diag "$faults_text"
		exit 1
		;;
	esac
}
