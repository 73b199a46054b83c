#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The tunnels of contrib/networks/README.md, with the real Nebula and wireguard-go.
# A short run of the comparison with Nebula keeps that benchmark working.

: "${top_srcdir:?}" "${top_builddir:?}"

KITH_BUILD=$top_builddir sh "$top_srcdir/contrib/compare-nebula" --branches 2 --settle 0 --seconds 2 || exit
exec python3 -B "$top_srcdir/tests/system/manual/long_tunnels.py"
