#!/bin/sh
# SPDX-License-Identifier: ISC
#
# top_srcdir=$PWD top_builddir=$PWD/build sh tests/bench/containers.sh: runs containers.py beside a real
# Docker. Needs root.

. "${top_srcdir:?}/tests/install/docker.sh"
python3 -B "$top_srcdir/tests/bench/containers.py"
