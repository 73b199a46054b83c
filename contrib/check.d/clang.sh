#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A second compiler's opinion: clang, warnings as errors, the tests and the gates. The lab is about the
# network, and same.sh shows that clang's simulator runs as gcc's does.

: "${top_srcdir:?}" "${jobs:=2}"
build=$top_srcdir/build-check-clang
mkdir -p "$build" && cd "$build" || exit 99
"$top_srcdir/configure" -q CC=clang-22 --enable-werror CFLAGS=-O2 || exit 1
make -j"$jobs" || exit 1
make -j"$jobs" check-short OMIT=lab && make -j"$jobs" check-tiers TIERS=slow ONLY='cli system' OMIT=lab
