#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Ten million datagrams, most of them bent, to one node: its memory and its tables stay inside their bounds.

: "${top_builddir:?}"
make -C "$top_builddir" tests/unit/core/node/test_core_noise || exit 99
KITH_NOISE=${KITH_NOISE:-10000000} exec "$top_builddir/tests/unit/core/node/test_core_noise"
