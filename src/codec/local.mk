# SPDX-License-Identifier: ISC
#
# libkith_json has the writer and the readers of msgpack and HCL, which the clients link without the rest.

noinst_LTLIBRARIES += libkith_json.la
libkith_json_la_SOURCES = \
	%D%/buf.c \
	%D%/buf.h \
	%D%/calls.h \
	%D%/fields.c \
	%D%/fields.h \
	%D%/floor.h \
	%D%/hcl_read.c \
	%D%/hcl_read.h \
	%D%/hcl_scan.c \
	%D%/hcl_scan.h \
	%D%/json.c \
	%D%/json.h \
	%D%/out.c \
	%D%/out.h \
	%D%/summary.c \
	%D%/summary.h \
	%D%/tree.c \
	%D%/tree.h \
	%D%/tree_template.h \
	%D%/utf8.c \
	%D%/utf8.h

noinst_LTLIBRARIES += libkith_codec.la
libkith_codec_la_SOURCES = \
	%D%/apart.c \
	%D%/apart.h \
	%D%/digest.c \
	%D%/digest.h \
	%D%/expr.c \
	%D%/expr.h \
	%D%/expr_parse.c \
	%D%/expr_scan.c \
	%D%/expr_scan.h \
	%D%/history_line.c \
	%D%/history_line.h \
	%D%/limits.h \
	%D%/pattern.c \
	%D%/pattern.h \
	%D%/when.c \
	%D%/when.h

# Only HTTP needs jansson.
if HAVE_HTTP
noinst_LTLIBRARIES += libkith_json_read.la
libkith_json_read_la_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
libkith_json_read_la_SOURCES = \
	%D%/json_read.c \
	%D%/json_read.h
endif

EXTRA_DIST += %D%/README.md
