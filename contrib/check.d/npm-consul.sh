#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The lab's test of discovery, with npm's consul package among the clients. It downloads that package.

make -C "${top_builddir:?}" tests/support/switch || exit 99
LAB_NPM=yes exec python3 -B "${top_srcdir:?}/tests/system/answers/case_discovery.py"
