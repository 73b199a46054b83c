# SPDX-License-Identifier: ISC
#
# kith-proxy, which has libev and threads, so that the command has neither.

noinst_LTLIBRARIES += libkith_proxy.la
libkith_proxy_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE
libkith_proxy_la_SOURCES = \
	%D%/answers.c \
	%D%/answers.h \
	%D%/carry.c \
	%D%/carry.h \
	%D%/choice.c \
	%D%/choice.h \
	%D%/dial.c \
	%D%/dial.h \
	%D%/listeners.c \
	%D%/listeners.h \
	%D%/load.c \
	%D%/load.h \
	%D%/mapping.c \
	%D%/mapping.h \
	%D%/names.c \
	%D%/names.h \
	%D%/report.c \
	%D%/report.h \
	%D%/route.c \
	%D%/route.h \
	%D%/work.c \
	%D%/work.h
proxy_libs = libkith_proxy.la libkith_program.la libkith_host.la libkith_calls.la $(client_libs) \
	$(EV_LIBS) $(PTHREAD_LIBS)

pkglibexec_PROGRAMS += kith-proxy
kith_proxy_SOURCES = %D%/main.c
kith_proxy_LDADD = $(proxy_libs)

EXTRA_DIST += %D%/README.md
