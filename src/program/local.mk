# SPDX-License-Identifier: ISC
#
# Shared by the programs that `kith` executes.

noinst_LTLIBRARIES += libkith_program.la
libkith_program_la_SOURCES = %D%/say.c %D%/say.h

EXTRA_DIST += %D%/README.md
