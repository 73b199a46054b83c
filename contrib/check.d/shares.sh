#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Real programs call a service with a canary through libnss_kith. Debian's curl runs beside conda-forge's.

. "${top_srcdir:?}/tests/support/tap.sh"
needs_tools "programs follow the weights" micromamba

conda=$top_srcdir/build-check-shares
micromamba create -y -p "$conda" --override-channels -c conda-forge curl || exit 99
NEWEST_CURL=$conda/bin/curl exec python3 -B "$top_srcdir/tests/system/answers/long_shares.py"
