# SPDX-License-Identifier: ISC
#
# glibc's name service switch loads libnss_kith.so.2 into any program: it needs the C library alone, and
# shows nothing but what glibc calls.

noinst_LTLIBRARIES += libkith_nss.la
libkith_nss_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE -DKITH_CONFIG_DIR='"$(sysconfdir)/kith"' \
	-DKITH_RUN_DIR='"$(runstatedir)/kith"'
libkith_nss_la_SOURCES = \
	%D%/domains.c \
	%D%/domains.h \
	%D%/message.c \
	%D%/message.h

if HAVE_NSS
lib_LTLIBRARIES += libnss_kith.la
libnss_kith_la_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE
libnss_kith_la_SOURCES = %D%/nss.c %D%/order.c %D%/order.h
libnss_kith_la_LIBADD = libkith_nss.la
libnss_kith_la_LDFLAGS = $(lib_ldflags) -module -shared -avoid-version -shrext .so.2
endif

EXTRA_DIST += %D%/README.md
