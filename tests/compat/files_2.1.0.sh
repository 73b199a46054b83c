#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 2.1.0, whose stored services include a warm-up, and a check with codes and a text.

release=2.1.0 exec sh "${top_srcdir:?}/tests/compat/files.sh"
