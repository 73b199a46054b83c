# SPDX-License-Identifier: ISC
#
# kith-containers, which has libcurl and jansson, so that the command has neither.

if HAVE_CONTAINERS
noinst_LTLIBRARIES += libkith_containers.la
libkith_containers_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE $(CURL_CFLAGS) $(JANSSON_CFLAGS)
libkith_containers_la_SOURCES = \
	%D%/container.c \
	%D%/container.h \
	%D%/engine.c \
	%D%/engine.h \
	%D%/follow.c \
	%D%/follow.h \
	%D%/health.c \
	%D%/health.h \
	%D%/instances.c \
	%D%/instances.h \
	%D%/labels.c \
	%D%/labels.h \
	%D%/ports.c \
	%D%/ports.h \
	%D%/process.c \
	%D%/process.h \
	%D%/registration.c \
	%D%/registration.h \
	%D%/registry.c \
	%D%/registry.h \
	%D%/service.c \
	%D%/service.h \
	%D%/tracked.c \
	%D%/tracked.h
containers_libs = libkith_containers.la libkith_program.la libkith_exchange.la libkith_json.la \
	libkith_base.la $(CURL_LIBS) $(JANSSON_LIBS)

pkglibexec_PROGRAMS += kith-containers
kith_containers_SOURCES = %D%/main.c
kith_containers_LDADD = $(containers_libs)
endif
EXTRA_DIST += %D%/README.md
