#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 1.2.0, which include a pool, its renewed host and a dropped cluster key.

release=1.2.0 exec sh "${top_srcdir:?}/tests/compat/files.sh"
