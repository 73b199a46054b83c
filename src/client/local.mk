# SPDX-License-Identifier: ISC
#
# Asking the local kithd. What the command shares with the library is an archive of its own.

noinst_LTLIBRARIES += libkith_exchange.la
libkith_exchange_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE -DKITH_RUN_DIR='"$(runstatedir)/kith"'
libkith_exchange_la_SOURCES = \
	%D%/exchange.c \
	%D%/exchange.h \
	%D%/outcome.c \
	%D%/outcome.h \
	%D%/reply.c \
	%D%/reply.h

# The local copies do no I/O, so tests link them alone.
noinst_LTLIBRARIES += libkith_copies.la
libkith_copies_la_SOURCES = \
	%D%/answer.c \
	%D%/answer.h \
	%D%/copy.c \
	%D%/copy.h \
	%D%/roster.c \
	%D%/roster.h \
	%D%/topic.c \
	%D%/topic.h

# The library's own functions, which kith-proxy links too.
noinst_LTLIBRARIES += libkith_calls.la
libkith_calls_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE
libkith_calls_la_SOURCES = \
	%D%/change.c \
	%D%/client.c \
	%D%/client.h \
	%D%/diff.c \
	%D%/diff.h \
	%D%/download.c \
	%D%/follower.c \
	%D%/fork.c \
	%D%/fork.h \
	%D%/look.c \
	%D%/offer.c \
	%D%/report.c \
	%D%/session.c \
	%D%/session.h \
	%D%/view.c \
	%D%/view.h \
	%D%/wait.c \
	%D%/wake.c \
	%D%/wake.h \
	%D%/watch.c \
	%D%/watch.h
client_libs = libkith_copies.la libkith_exchange.la libkith_json.la libkith_base.la

# libkith-client needs nothing but the C library: msgpack-c's part in it is made of headers.
lib_LTLIBRARIES += libkith-client.la
libkith_client_la_SOURCES =
libkith_client_la_LIBADD = libkith_calls.la $(client_libs) $(PTHREAD_LIBS)
libkith_client_la_DEPENDENCIES = libkith_calls.la $(client_libs) %D%/libkith-client.map
libkith_client_la_LDFLAGS = $(lib_ldflags) -version-info $(LIBKITH_CLIENT_VERSION_INFO)
if HAVE_VERSION_SCRIPT
libkith_client_la_LDFLAGS += -Wl,--version-script=$(srcdir)/%D%/libkith-client.map
endif

EXTRA_DIST += %D%/README.md %D%/libkith-client.map
