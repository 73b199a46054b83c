#!/bin/sh
# SPDX-License-Identifier: ISC
#
# scenarios.sh [slow]: every scenario of that tier holds. A file in tests/scenario is in the quick tier,
# unless it has the line "# tier: slow".
#
# Scenarios of up to 8 hosts run twice under the real seal, with the same result byte for byte. The others
# use the clear-text seal, which is three times as fast. Under sanitizers, each runs once.
# contrib/check.d/same.sh compares compilers.

. "${top_srcdir:?}/tests/support/tap.sh"
sim=${top_builddir:?}/kith-sim
small_way=--twice
[ -z "${SANITIZER-}" ] || small_way=

for file in "$top_srcdir"/tests/scenario/*.scn; do
	[ "$(sed -n 's/^# tier: //p' "$file")" = "${1-}" ] || continue
	way=--clear
	! grep -qx 'hosts [1-8]' "$file" || way=$small_way
	# shellcheck disable=SC2086 # none or one
	check "$(basename "$file" .scn)" "$sim" run $way "$file"
done
done_testing
