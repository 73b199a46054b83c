#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The compiled tests but the long stories under valgrind: no invalid access, no uninitialised decision,
# no lost block.

: "${top_builddir:?}" "${jobs:=2}"
exec make -C "$top_builddir" -j"$jobs" check-valgrind
