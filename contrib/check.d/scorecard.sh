#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The whole scorecard, against its recorded figures.
# Runs in the background.

exec sh "${top_srcdir:?}/tests/sim/scorecard.sh" '*'
