#!/bin/sh
# SPDX-License-Identifier: ISC
#
# lib.sh and harness.py end kithd in order, and fail a test for a fault that none of its claims looks at.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kithd:?}"

# Each runs a test that consists of this code and one true claim.
in_shell() {
	out=$(sh -c ". \"\$0\"; $1; ok; done_testing" "$top_srcdir/tests/support/lib.sh" 2>&1)
	code=$?
}
# shellcheck disable=SC2034 # the claims of lib.sh read out and code
in_python() {
	out=$(PYTHONPATH=$top_srcdir/tests/support python3 -B -c \
		"from harness import *; $1; check('', True); finish()" 2>&1)
	code=$?
}

export TMPDIR="$tmp"
shell_start="launch_as a '$kithd' --dev --socket $tmp/a.sock; until_true \$kith -s $tmp/a.sock members"
python_start="a = Process(['$kithd', '--dev']); until(lambda: end_signal(a.pid) == signal.SIGQUIT)"

in_shell "$shell_start"
claim_exit "shell: a kithd that still runs ends in order" 0 daemon.stop
in_python "$python_start"
claim_exit "Python: a kithd that still runs ends in order" 0 daemon.stop
in_shell "$shell_start; stop a ABRT"
claim_exit "shell: a crash fails the test" 1 "crashed with SIGABRT"
in_python "$python_start; a.send_signal(signal.SIGABRT); a.wait()"
claim_exit "Python: a crash fails the test" 1 "crashed with SIGABRT"
in_shell "sleep() { :; }; (until_true false)"
claim_exit "shell: so does a wait in vain" 1 "waited in vain for: false"

# try_fault SANITIZER STATEMENT: nobody reads the status or the output of the faulty program.
try_fault() {
	case ${SANITIZER-} in
	address,undefined) ;;
	*) skip "a report of $1 fails the test" "by design: this build lacks ASan or UBSan" && return ;;
	esac
	printf '#include <stdlib.h>\nint main(void) { volatile int n = 99; %s; }\n' "$2" |
		${CC:-cc} -w -fsanitize="$SANITIZER" -fno-sanitize-recover=undefined -x c - -o "$tmp/faulty"
	in_shell "$tmp/faulty 2>/dev/null"
	claim_exit "shell: a report of $1 fails the test" 1 Sanitizer
	in_python "os.system('$tmp/faulty 2>/dev/null')"
	claim_exit "Python: a report of $1 fails the test" 1 Sanitizer
}
try_fault LSan 'while (n-- && malloc(8))'
try_fault UBSan 'n <<= n'
done_testing
