#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 30756b4, which include the history and the idempotency keys.

release=30756b4 exec sh "${top_srcdir:?}/tests/compat/files.sh"
