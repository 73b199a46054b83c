#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A Consul cluster moves to kith by the steps of kith-consul(7), while clients count failed lookups.
# Takes consul and traefik from the PATH; conda-forge has both.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
exec python3 -B "$top_srcdir/tests/system/consul/long_consul_move.py"
