#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs the tests in which a thread lists the host's connections or writes a file, under ThreadSanitizer.

top=${top_srcdir:?}
. "$top/contrib/dist/build.sh"
build=$top/build-check-threads
programs='tests/unit/host/test_host_path_tests tests/unit/host/test_host_saver'
scripts='tests/system/answers/case_closed.py tests/system/answers/case_grid.py'

configure_in "$build" --with-sanitizer=thread --disable-dependency-tracking CFLAGS='-g1 -O1' &&
	make -C "$build" -j"${jobs:?}" check TESTS="$programs $scripts" \
		check_PROGRAMS="$programs tests/support/switch"
