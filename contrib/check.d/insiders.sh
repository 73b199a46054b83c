#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Two, three and five of a hundred lie, while a third of all packets is lost: no honest host holds a live one
# failed, and all learn of one that is gone. INSIDERS_FOR=24h makes it a day, which takes hours.
# Runs in the background.

. "${top_srcdir:?}/tests/support/tap.sh"

for way in suspect refuse; do
	check "insiders that $way" "${top_builddir:?}/kith-sim" experiment insiders --clear --met \
		--insiders 2,3,5 --length "${INSIDERS_FOR:-10m}" --way $way
done
done_testing
