#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The linters, with clang's analyser at its full depth.
# Runs in the background.

LINT_NODES=225000 exec sh "${top_srcdir:?}/contrib/lint"
