#!/bin/sh
# SPDX-License-Identifier: ISC
#
# distcheck.sh [TIER...]: the tarball builds, optimised and hardened, passes the tests of those tiers,
# installs and cleans up. The default is the quick tier, which `contrib/check ci` leaves out here.

flags="$("${top_builddir:?}/config.status" --config) --disable-dependency-tracking CFLAGS=-O2"
# The tarball is packed twice, and its size does not matter here.
XZ_OPT=-0 exec make -C "$top_builddir" -j$((3 * ${jobs:?})) distcheck-tiers TIERS="${*:-quick}" \
	DISTCHECK_CONFIGURE_FLAGS="$flags"
