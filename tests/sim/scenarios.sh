#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Every scenario of tests/scenario holds. Those of up to 8 hosts run twice under the real seal, with the
# same result byte for byte; the others use the clear-text seal, which is three times as fast. Under
# sanitizers each runs once, under the real seal. With KITH_QUICK, none runs twice.
# contrib/check.d/same.sh compares compilers.
#
# The slowest are left to contrib/check.d/scenarios.sh.

. "${top_srcdir:?}/tests/support/tap.sh"
sim=${top_builddir:?}/kith-sim
small_way=--twice
[ -z "${KITH_QUICK-}" ] || small_way=

set -- "$top_srcdir"/tests/scenario/*.scn
for file; do
	case $(basename "$file" .scn) in
	lossy_words | quarter | slow_stall | thin_link | thin_link_flat | disputed | herd | missed_forgotten)
		continue
		;;
	esac
	way=--clear
	! grep -qx 'hosts [1-8]' "$file" || way=$small_way
	[ -z "${SANITIZER-}" ] || way=
	# shellcheck disable=SC2086 # none or one
	check "$(basename "$file" .scn)" "$sim" run $way "$file"
done
check "there are scenarios" test $# -ge 10
done_testing
