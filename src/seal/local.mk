# SPDX-License-Identifier: ISC
#
# Keys, signatures and sealed bytes: the only room that calls the cryptography of libsodium.

noinst_LTLIBRARIES += libkith_seal.la
libkith_seal_la_SOURCES = \
	%D%/announcement.c \
	%D%/announcement.h \
	%D%/certificate.c \
	%D%/certificate.h \
	%D%/datagram.c \
	%D%/datagram.h \
	%D%/hash.c \
	%D%/hash.h \
	%D%/hubs.c \
	%D%/hubs.h \
	%D%/identity.c \
	%D%/identity.h \
	%D%/keyring.c \
	%D%/keyring.h \
	%D%/relayed.c \
	%D%/relayed.h \
	%D%/scope.c \
	%D%/scope.h \
	%D%/secret.c \
	%D%/secret.h \
	%D%/session.c \
	%D%/session.h \
	%D%/stream.c \
	%D%/stream.h \
	%D%/vault.c \
	%D%/vault.h

EXTRA_DIST += %D%/README.md
