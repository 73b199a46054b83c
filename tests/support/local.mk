# SPDX-License-Identifier: ISC
#
# What several tests share: archives for the compiled tests, and the scripts' TAP, daemons and lab.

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
EXTRA_PROGRAMS += %D%/crowd %D%/switch
check_DATA += %D%/crowd$(EXEEXT) %D%/switch$(EXEEXT)
CLEANFILES += %D%/crowd$(EXEEXT) %D%/switch$(EXEEXT)
tests_support_switch_LDADD = libkith_base.la
tests_support_crowd_SOURCES = %D%/crowd.c %D%/crowd_silence.c %D%/crowd_silence.h
tests_support_crowd_LDADD = libkith_daemon.la libkith_program.la libkith_host.la libkith_files.la $(LDADD)

EXTRA_DIST += %D%/example.sh %D%/faults.sh %D%/harness.py %D%/isolated.sh %D%/listening.py \
	%D%/tap.sh %D%/timed.sh
EXTRA_DIST += %D%/addresses/Fetch.java %D%/addresses/README.md %D%/addresses/callers.py \
	%D%/addresses/etcd.py %D%/addresses/fetch.go %D%/addresses/fetch.py %D%/addresses/programs.py \
	%D%/addresses/proxies.py %D%/addresses/resolvers.py %D%/addresses/servers.py \
	%D%/addresses/setup.py %D%/addresses/table.py %D%/addresses/trial.py %D%/aged.py %D%/agents.py \
	%D%/branches.py %D%/clients.py %D%/compare_answers.py %D%/compare_programs.py %D%/datacenter.py \
	%D%/deploy/README.md %D%/deploy/backends.py %D%/deploy/events.py %D%/deploy/load.py \
	%D%/deploy/machine.py %D%/deploy/proxies.py %D%/deploy/runner.py %D%/deploy/webd.py \
	%D%/examples.py %D%/fast_clock.c %D%/fast_clock.py %D%/forward_lib.py %D%/grid/README.md \
	%D%/grid/cells.py %D%/grid/client.c %D%/grid/events.py %D%/grid/interfaces.py %D%/grid/judge.py \
	%D%/grid/machines.py %D%/grid/mark.c %D%/grid/member.c %D%/grid/networks.py %D%/grid/release.py \
	%D%/grid/runner.py %D%/grid/server.c %D%/grid/servers.py %D%/grid/table.py %D%/grid/trial.py \
	%D%/grid/wrong.txt %D%/grpc_server.py %D%/http_lib.py %D%/incidents.py %D%/insider.py \
	%D%/internet.py %D%/lab.py %D%/lib.sh %D%/mock_ssh.py %D%/nat.py %D%/nat_member.c \
	%D%/networks/README.md %D%/networks/answers.py %D%/networks/job.py %D%/networks/table.py \
	%D%/networks/web.py %D%/networks/wiring.py %D%/port_lab.py %D%/shifted.py %D%/shifted_clock.c \
	%D%/sites.py %D%/terminal.py %D%/interop.py
# Links, so that a test finds the module however it is started.
EXTRA_DIST += tests/cli/harness.py tests/compat/harness.py tests/lint/harness.py tests/sweep/harness.py
