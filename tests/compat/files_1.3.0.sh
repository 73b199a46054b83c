#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 1.3.0, which include a rotated cluster key within its grace period.

release=1.3.0 exec sh "${top_srcdir:?}/tests/compat/files.sh"
