#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The tools of the tests hide nothing: contrib/check names each form of a skip, and the shared helpers
# fail when they should.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}"

sum_up() { awk -v strict="$1" -f "$top_srcdir/contrib/dist/results.awk" "$tmp/step.log" >"$tmp/summary"; }
fails() { ! "$@"; }

cat >"$tmp/step.log" <<'END'
PASS: tests/a.sh 1 - holds
SKIP: tests/a.sh 2 - as root # SKIP needs root
SKIP: tests/b.py - wants root, or user namespaces
SKIP: tests/c.py
ok 1 - holds
ok 2 - exports # SKIP by design: a sanitizer adds symbols
1..0 # SKIP dig is missing
END
cat >"$tmp/expected" <<'END'
Skipped by design:
   step: exports (a sanitizer adds symbols)
Skipped because of this machine:
   tests/a.sh: as root (needs root)
   tests/b.py (wants root, or user namespaces)
   tests/c.py (no reason given)
   step (dig is missing)
2 passed, 0 failed, 5 skipped
END
check "skips do not fail a user's check" sum_up ''
check "each is named and counted" diff "$tmp/expected" "$tmp/summary"
check "the machine's skips fail CI" fails sum_up yes
check "and the intended one does not" grep -qx '2 passed, 4 failed, 1 skipped' "$tmp/summary"

for line in 'FAIL: a 1 - b' 'XPASS: a 1 - b' 'ERROR: a - missing test plan' 'not ok 1 - b'; do
	echo "$line" >"$tmp/step.log"
	check "a line that begins with '${line%% *}' fails the check" fails sum_up ''
done

(check outer printf '%s\n' 'ok 1 - inner # SKIP one' 'SKIP: tests/b.py - two' '1..0 # SKIP three') \
	>"$tmp/step.log"
sum_up ''
check "the skips of a nested test are passed on" grep -qx '1 passed, 0 failed, 3 skipped' "$tmp/summary"

sh "$top_srcdir/tests/support/timed.sh" /dev/null --test-name tests/a.sh >"$tmp/step.log"
awk -f "$top_srcdir/contrib/dist/times.awk" "$tmp/step.log" >"$tmp/times"
check "a test's time is recorded" grep -qxE ' +[0-9]+[.][0-9]{2} s  tests/a.sh [(]step[)]' "$tmp/times"
check "a failure of the driver is passed on" fails sh "$top_srcdir/tests/support/timed.sh" -c false

expects() { # LINE_OF_THE_LIST RESULT...
	echo "$1" >"$tmp/list"
	shift
	printf '%s\n' 'PASS: a 1 - holds' "$@" | awk -f "$top_srcdir/contrib/dist/expected.awk" "$tmp/list" -
}
check "an expected failure passes" expects 'a | b | why' 'FAIL: a 2 - b' 'ERROR: a - exited with status 1'
check "but not without a reason" fails expects 'a | b' 'FAIL: a 2 - b'
check "nor beside another failure" fails expects 'a | b | why' 'FAIL: a 2 - b' 'FAIL: a 3 - c'
check "nor if the script ends early" fails expects 'a | b | why' 'FAIL: a 2 - b' 'ERROR: a - missing test plan'
check "an expected failure must occur" fails expects 'a | b | why' 'PASS: a 2 - b'
check "unless its reason says so" expects 'a | b | Sometimes: why' 'PASS: a 2 - b'
check "and then it still may" expects 'a | b | Sometimes: why' 'FAIL: a 2 - b'
check "an unexplained exit status fails" fails expects '' 'ERROR: a - exited with status 1'

check "none_exists accepts absent files" none_exists "$tmp/a" "$tmp/b"
check "and fails if one of them exists" fails none_exists "$tmp/a" "$tmp/summary"
check "sees_nobody fails without a daemon" fails sees_nobody a b

sh "$top_srcdir/contrib/check" full nothing 2>"$tmp/error"
check "an unknown case is a usage error" test $? -eq 2
check "that lists the cases" grep -qw torture "$tmp/error"
done_testing
