#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 1.5.0, whose stored services include a twin from Consul's catalogue.

release=1.5.0 exec sh "${top_srcdir:?}/tests/compat/files.sh"
