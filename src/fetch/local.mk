# SPDX-License-Identifier: ISC
#
# kith-check, which has libcurl, so that kithd has not.

if HAVE_CURL
pkglibexec_PROGRAMS += kith-check
kith_check_SOURCES = %D%/compat.h %D%/grpc.c %D%/grpc.h %D%/machine.c %D%/machine.h %D%/main.c \
	%D%/request.c %D%/request.h %D%/search.c %D%/search.h \
	%D%/tls.c %D%/tls.h %D%/transfer.c %D%/transfer.h %D%/words.h
kith_check_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE $(CURL_CFLAGS) $(OPENSSL_CFLAGS)
kith_check_LDADD = $(CURL_LIBS) $(OPENSSL_LIBS)
endif
EXTRA_DIST += %D%/README.md
