# SPDX-License-Identifier: ISC
#
# What several tests share: an archive that every unit test links, and tap.sh for shell scripts.

check_LTLIBRARIES += libkith_support.la
libkith_support_la_SOURCES = \
	%D%/stand_in.h \
	%D%/tmpdir.c \
	%D%/tmpdir.h \
	%D%/vectors.c \
	%D%/vectors.h

# For tests of what asks a node over <kith/kith.h>: a stand-in for libkith, and a client of the RPC.
# The room under test stands between them on the link line: the client needs it, it needs a node.
check_LTLIBRARIES += libkith_fakenode.la libkith_rpcclient.la
libkith_fakenode_la_SOURCES = \
	%D%/fake_broadcast.c \
	%D%/fake_node.c \
	%D%/fake_node.h \
	%D%/fake_node_mesh.c
libkith_rpcclient_la_SOURCES = \
	%D%/omit.h \
	%D%/rpc_client.c \
	%D%/rpc_client.h \
	%D%/rpc_world.c \
	%D%/rpc_world.h

if HAVE_DNS
check_LTLIBRARIES += libkith_dnsclient.la
libkith_dnsclient_la_SOURCES = \
	%D%/dns_client.c \
	%D%/dns_client.h \
	%D%/dns_world.c \
	%D%/dns_world.h
libkith_dnsclient_la_CPPFLAGS = $(AM_CPPFLAGS) $(LDNS_CFLAGS)
endif

if HAVE_HTTP
check_LTLIBRARIES += libkith_httpclient.la
libkith_httpclient_la_SOURCES = \
	%D%/http_world.c \
	%D%/http_world.h

check_LTLIBRARIES += libkith_churn.la
libkith_churn_la_SOURCES = \
	%D%/churn_routes.c \
	%D%/churn_world.c \
	%D%/churn_world.h
churn_ldadd = libkith_churn.la $(http_libs) $(front_libs) $(core_ldadd)
endif

# No check_PROGRAMS: check-tiers builds only those that are tests.
EXTRA_PROGRAMS += %D%/crowd
check_DATA += %D%/crowd$(EXEEXT)
CLEANFILES += %D%/crowd$(EXEEXT)
tests_support_crowd_SOURCES = %D%/crowd.c %D%/crowd_silence.c %D%/crowd_silence.h
tests_support_crowd_LDADD = libkith_daemon.la libkith_program.la libkith_host.la libkith_files.la $(LDADD)

EXTRA_DIST += %D%/example.sh %D%/faults.sh %D%/harness.py %D%/listening.py %D%/tap.sh %D%/timed.sh
# Links, so that a test finds the module however it is started.
EXTRA_DIST += tests/cli/harness.py tests/compat/harness.py tests/daemon/harness.py tests/lab/harness.py \
	tests/lint/harness.py tests/sweep/harness.py
