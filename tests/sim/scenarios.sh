#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Every scenario of tests/scenario holds. Every eighth runs twice, with the same result byte for byte,
# except under sanitizers. contrib/check.d/same.sh repeats them all.

. "${top_srcdir:?}/tests/support/tap.sh"
sim=${top_builddir:?}/kith-sim
count=0

set -- "$top_srcdir"/tests/scenario/*.scn
for file; do
	count=$((count + 1)) twice=--twice
	[ -z "${SANITIZER-}" ] && [ $((count % 8)) -eq 0 ] || twice=
	# shellcheck disable=SC2086 # none or one
	check "$(basename "$file" .scn)" "$sim" run $twice "$file"
done
check "there are scenarios" test $# -ge 10
done_testing
