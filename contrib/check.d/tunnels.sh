#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The recipes of kith-networks(7) for applications across NAT, with the real Nebula and wireguard-go.

: "${top_srcdir:?}" "${top_builddir:?}"

exec python3 -B "$top_srcdir/tests/lab/long_tunnels.py"
