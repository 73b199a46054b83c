#!/bin/sh
# SPDX-License-Identifier: ISC
#
# files.sh with the files of 1.1.0, which include a renewal, a renewer and newer keys of services.

release=1.1.0 exec sh "${top_srcdir:?}/tests/compat/files.sh"
