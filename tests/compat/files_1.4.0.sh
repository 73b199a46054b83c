#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 1.4.0, whose authority and pool list their former cluster keys.

release=1.4.0 exec sh "${top_srcdir:?}/tests/compat/files.sh"
