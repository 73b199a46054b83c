# SPDX-License-Identifier: ISC
#
# Shared by the programs that run as services.

noinst_LTLIBRARIES += libkith_program.la
libkith_program_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE
libkith_program_la_SOURCES = %D%/notify.c %D%/notify.h %D%/say.c %D%/say.h

EXTRA_DIST += %D%/README.md
