#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Each switch of configure still builds and passes: without the optional libraries, without
# optimisation and hardening, with static libraries. The lab is about the network and the lints
# about the source and what is shipped: the other steps run them.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${jobs:=2}"

builds() { # NAME ARGUMENT...
	build=$top_srcdir/build-check-$1
	shift
	mkdir -p "$build" && cd "$build" || return 1
	"$top_srcdir/configure" -q --enable-werror "$@" || return 1
	# Many tests wait more than they compute, so several run on each core.
	make -j"$jobs" && make -j$((3 * jobs)) check-short OMIT='lab lint' &&
		make -j$((3 * jobs)) check-tiers TIERS=slow ONLY='cli system' OMIT=lab
}

check "without DNS, curl, optimisation and hardening" builds plain \
	--without-dns --without-curl --disable-hardening CFLAGS=-O0
check "with static libraries, optimised for size" builds static --enable-static CFLAGS=-Os
done_testing
