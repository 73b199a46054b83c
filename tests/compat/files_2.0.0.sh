#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 2.0.0, whose stored services include an override, a timed drain and a role.

release=2.0.0 exec sh "${top_srcdir:?}/tests/compat/files.sh"
