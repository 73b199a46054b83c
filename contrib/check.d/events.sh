#!/bin/sh
# SPDX-License-Identifier: ISC
#
# npm's node-serf and a handler script under Serf and under kith; more events than a host stores.

: "${top_srcdir:?}" "${top_builddir:?}"
exec python3 -B "$top_srcdir/tests/system/events/long_events.py"
