#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The scenarios that take over a third of a second each.

exec sh "${top_srcdir:?}/tests/sim/scenarios.sh" slow
