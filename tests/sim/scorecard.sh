#!/bin/sh
# SPDX-License-Identifier: ISC
#
# scorecard.sh [PATTERN...]: no figure of those cells is worse than in scorecard.txt; scorecard.awk has the
# rule. The default is the cells of up to 100 hosts. The measured rows stay in the build directory, in
# tests/sim/scorecard.new.

sim=${top_builddir:?}/kith-sim
here=${top_srcdir:?}/tests/sim
measured=$top_builddir/tests/sim/scorecard.new

if [ -n "${SANITIZER-}" ]; then
	echo "1..0 # SKIP by design: the figures are those of the optimised build"
	exit
fi
[ $# -gt 0 ] || set -- '*/20/*' '*/100/*' 'sites/[!e]*'
mkdir -p "${measured%/*}" && cells=$("$sim" scorecard --list "$@") || exit 99
rows=$(echo "$cells" | xargs -n 1 -P "${jobs:-1}" "$sim" scorecard --clear) || exit 1
echo "$rows" | LC_ALL=C sort -u >"$measured"
awk -f "$here/scorecard.awk" "$here/scorecard.txt" "$measured"
