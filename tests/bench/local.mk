# SPDX-License-Identifier: ISC
#
# Measurements, built and run by hand: make tests/bench/bench_seal. No test depends on time.
#
#	make bench	what it costs to join ten thousand members; what one kithd answers among a thousand, and
#			how soon after its start, on this machine; needs dnsperf and wrk, and root or user
#			namespaces

EXTRA_DIST += %D%/answers.py %D%/builds.py %D%/stalls.py %D%/stalls_cluster.py %D%/stalls_requests.py \
	%D%/turn_meter.c
EXTRA_DIST += %D%/RESULTS.md %D%/features.py %D%/proxy.py %D%/proxy_ends.py %D%/containers.py %D%/containers.sh %D%/lookups.py
EXTRA_DIST += %D%/boot.py %D%/discovery.py %D%/join.py %D%/measure.py %D%/rates.py %D%/register.py \
	%D%/followers.py %D%/ports.py %D%/sizing.py %D%/sockets.py %D%/watch.py
.PHONY: bench
bench: all tests/support/crowd tests/bench/bench_echo
	top_builddir='$(abs_top_builddir)' python3 -B '$(srcdir)'/%D%/join.py
	top_builddir='$(abs_top_builddir)' python3 -B '$(srcdir)'/%D%/boot.py
	top_builddir='$(abs_top_builddir)' python3 -B '$(srcdir)'/%D%/discovery.py

EXTRA_PROGRAMS += %D%/bench_seal
tests_bench_bench_seal_LDADD = $(room_libs) $(SODIUM_LIBS) $(MSGPACK_LIBS)

EXTRA_PROGRAMS += %D%/bench_join
tests_bench_bench_join_LDADD = $(core_ldadd)

EXTRA_PROGRAMS += %D%/bench_claims
tests_bench_bench_claims_LDADD = $(front_libs) $(core_ldadd)

EXTRA_PROGRAMS += %D%/bench_directory
tests_bench_bench_directory_LDADD = $(front_libs) $(core_ldadd)

if HAVE_HTTP
EXTRA_PROGRAMS += %D%/bench_watch
tests_bench_bench_watch_LDADD = $(churn_ldadd)
EXTRA_PROGRAMS += %D%/bench_pick
tests_bench_bench_pick_LDADD = libkith_agent.la $(churn_ldadd) $(PTHREAD_LIBS)
if HAVE_DNS
EXTRA_PROGRAMS += %D%/bench_answers
tests_bench_bench_answers_LDADD = libkith_dnsclient.la $(dns_libs) $(churn_ldadd)
endif
endif

EXTRA_PROGRAMS += %D%/bench_echo
tests_bench_bench_echo_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE
tests_bench_bench_echo_LDADD =

EXTRA_PROGRAMS += %D%/bench_kept
tests_bench_bench_kept_LDADD = libkith_files.la $(core_ldadd)

EXTRA_PROGRAMS += %D%/bench_sync
tests_bench_bench_sync_LDADD = $(core_ldadd)

EXTRA_PROGRAMS += %D%/bench_forged
tests_bench_bench_forged_LDADD = $(core_ldadd)

EXTRA_PROGRAMS += %D%/bench_members
tests_bench_bench_members_LDADD = $(core_ldadd)

EXTRA_PROGRAMS += %D%/bench_client
tests_bench_bench_client_LDADD = libkith-client.la
EXTRA_DIST += %D%/consul_cached.go %D%/picks.py

EXTRA_PROGRAMS += %D%/bench_expiry
tests_bench_bench_expiry_LDADD = $(core_ldadd)

EXTRA_DIST += %D%/compare_cluster.py %D%/compare_consul.py %D%/compare_events.py \
	%D%/compare_link.py %D%/compare_nebula.py %D%/compare_scenes.py %D%/compare_serf.py %D%/harness.py
