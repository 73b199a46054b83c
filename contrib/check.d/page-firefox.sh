#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The case page, in Firefox.

KITH_BROWSER=firefox exec sh "${top_srcdir:?}/contrib/check.d/page.sh"
