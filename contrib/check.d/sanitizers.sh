#!/bin/sh
# SPDX-License-Identifier: ISC
#
# sanitizers.sh [TIER...]: runs those tiers under ASan and UBSan, by default the slow one. The lints and
# the tests of earlier releases are left out, because they judge the optimised files, and so is the model,
# which runs no code of kith.

top=${top_srcdir:?}
. "$top/contrib/dist/build.sh"
build=$top/build-check-sanitizers
# The brief tests would not earn back the time to optimise them. The lab's hosts judge each other by
# their answers, so the slow tier runs only one test on each core.
level=-Og test_level=-O0 test_jobs=$((3 * ${jobs:?}))
[ $# -gt 0 ] || level=-O1 test_level=-O1 test_jobs=$jobs

# With little optimisation gcc misjudges the flow of control, so warnings are no errors here. gold links
# the hundreds of test programs faster.
gold=$(command -v ld.gold)
configure_in "$build" --with-sanitizer=address,undefined --disable-dependency-tracking \
	CFLAGS="-g1 $level" LDFLAGS="${gold:+-fuse-ld=gold}" &&
	make -C "$build" -j"$jobs" &&
	make -C "$build" -j"$test_jobs" check-tiers TIERS="${*:-slow}" OMIT='lint compat model' \
		CFLAGS="-g1 $test_level"
