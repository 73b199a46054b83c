#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A cluster moves from Serf to kith and back, in a network namespace of its own.

: "${top_srcdir:?}" "${top_builddir:?}"
# shellcheck disable=SC2016 # the inner shell expands it
exec unshare -rn sh -c 'ip link set lo up && exec python3 -B "$top_srcdir/tests/system/events/long_migration.py"'
