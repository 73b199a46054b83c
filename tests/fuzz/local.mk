# SPDX-License-Identifier: ISC
#
# A target fuzz_x.c defines LLVMFuzzerTestOneInput; two lines add it:
#
#	fuzz_programs += %D%/fuzz_x
#	tests_fuzz_fuzz_x_LDADD = $(fuzz_ldadd)
#	EXTRA_DIST += %D%/fuzz_x.in
#
# fuzz_x.in/ holds its corpus (at least one file), fuzz_x.repro/ every input that once crashed it.
# Any compiler links main.c, which replays both in make check; --with-fuzzer links libFuzzer.

fuzz_programs =

fuzz_programs += %D%/fuzz_batch
tests_fuzz_fuzz_batch_LDADD = $(client_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_batch.in

fuzz_programs += %D%/fuzz_certificate
tests_fuzz_fuzz_certificate_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_certificate.in

fuzz_programs += %D%/fuzz_claim
tests_fuzz_fuzz_claim_LDADD = $(front_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_claim.in

if HAVE_CONTAINERS
fuzz_programs += %D%/fuzz_labels
tests_fuzz_fuzz_labels_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
tests_fuzz_fuzz_labels_LDADD = $(containers_libs) $(fuzz_ldadd)
endif
EXTRA_DIST += %D%/fuzz_labels.in

fuzz_programs += %D%/fuzz_mapping
tests_fuzz_fuzz_mapping_LDADD = $(proxy_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_mapping.in

fuzz_programs += %D%/fuzz_share
tests_fuzz_fuzz_share_LDADD = $(front_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_share.in

fuzz_programs += %D%/fuzz_summary
tests_fuzz_fuzz_summary_LDADD = $(front_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_summary.in

fuzz_programs += %D%/fuzz_datagram
tests_fuzz_fuzz_datagram_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_datagram.in

fuzz_programs += %D%/fuzz_framing
tests_fuzz_fuzz_framing_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_framing.in

fuzz_programs += %D%/fuzz_keyring
tests_fuzz_fuzz_keyring_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_keyring.in

fuzz_programs += %D%/fuzz_msg
tests_fuzz_fuzz_msg_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_msg.in

fuzz_programs += %D%/fuzz_nss
tests_fuzz_fuzz_nss_LDADD = libkith_nss.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_nss.in

fuzz_programs += %D%/fuzz_node
tests_fuzz_fuzz_node_LDADD = libkith_corefix.la $(fuzz_ldadd) $(CMOCKA_LIBS)
EXTRA_DIST += %D%/fuzz_node.in %D%/fuzz_node.repro
fuzz_programs += %D%/fuzz_inventory
tests_fuzz_fuzz_inventory_LDADD = $(tests_fuzz_fuzz_node_LDADD)
EXTRA_DIST += %D%/fuzz_inventory.in
fuzz_programs += %D%/fuzz_verdicts
tests_fuzz_fuzz_verdicts_LDADD = $(tests_fuzz_fuzz_node_LDADD)
EXTRA_DIST += %D%/fuzz_verdicts.in

fuzz_programs += %D%/fuzz_record
tests_fuzz_fuzz_record_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_record.in

fuzz_programs += %D%/fuzz_record_id
tests_fuzz_fuzz_record_id_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_record_id.in

fuzz_programs += %D%/fuzz_stream
tests_fuzz_fuzz_stream_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_stream.in

fuzz_programs += %D%/fuzz_tags
tests_fuzz_fuzz_tags_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_tags.in

fuzz_programs += %D%/fuzz_scenario
tests_fuzz_fuzz_scenario_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_scenario.in

if FUZZER
fuzz_ldadd = $(FUZZ_LIBS)
check_PROGRAMS += $(fuzz_programs)
else
fuzz_ldadd = libkith_fuzzmain.la
check_LTLIBRARIES += libkith_fuzzmain.la
quick_programs += $(fuzz_programs)
endif
fuzz_ldadd += libkith_support.la libkith_sim.la $(front_libs) $(room_libs) \
	$(SODIUM_LIBS) $(MSGPACK_LIBS)

libkith_fuzzmain_la_SOURCES = %D%/main.c

# The RPC server over a node of arrays, which stands in for libkith.
fuzz_programs += %D%/fuzz_rpc
tests_fuzz_fuzz_rpc_LDADD = libkith_rpcclient.la $(front_libs) \
	libkith_fakenode.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_rpc.in %D%/fuzz_rpc.repro

fuzz_programs += %D%/fuzz_services
tests_fuzz_fuzz_services_LDADD = $(front_libs) libkith_fakenode.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_services.in %D%/fuzz_services.repro

fuzz_programs += %D%/fuzz_check
tests_fuzz_fuzz_check_SOURCES = %D%/fuzz_check.c src/fetch/grpc.c src/fetch/request.c src/fetch/search.c
tests_fuzz_fuzz_check_CPPFLAGS = $(AM_CPPFLAGS) -D_GNU_SOURCE
tests_fuzz_fuzz_check_LDADD = $(front_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_check.in %D%/fuzz_check.repro

fuzz_programs += %D%/fuzz_history
tests_fuzz_fuzz_history_LDADD = $(front_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_history.in

fuzz_programs += %D%/fuzz_expr
tests_fuzz_fuzz_expr_LDADD = $(front_libs) libkith_fakenode.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_expr.in

fuzz_programs += %D%/fuzz_tagged
tests_fuzz_fuzz_tagged_LDADD = $(front_libs) libkith_fakenode.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_tagged.in

fuzz_programs += %D%/fuzz_date
tests_fuzz_fuzz_date_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_date.in

fuzz_programs += %D%/fuzz_duration
tests_fuzz_fuzz_duration_LDADD = $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_duration.in

fuzz_programs += %D%/fuzz_failover
tests_fuzz_fuzz_failover_LDADD = $(front_libs) libkith_fakenode.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_failover.in %D%/fuzz_failover.repro

# The DNS over such a node.
if HAVE_DNS
fuzz_programs += %D%/fuzz_dns
endif
tests_fuzz_fuzz_dns_LDADD = libkith_dnsclient.la $(dns_libs) $(front_libs) \
	libkith_fakenode.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_dns.in %D%/fuzz_dns.repro

fuzz_programs += %D%/fuzz_envelope %D%/fuzz_handlers
tests_fuzz_fuzz_envelope_LDADD = $(fuzz_ldadd)
tests_fuzz_fuzz_handlers_LDADD = $(cli_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_envelope.in %D%/fuzz_handlers.in

# HTTP over the RPC server over such a node.
if HAVE_HTTP
fuzz_programs += %D%/fuzz_http %D%/fuzz_import
endif
tests_fuzz_fuzz_http_LDADD = libkith_httpclient.la libkith_rpcclient.la $(http_libs) $(front_libs) \
	libkith_fakenode.la $(fuzz_ldadd)
tests_fuzz_fuzz_import_LDADD = $(tests_fuzz_fuzz_http_LDADD)
EXTRA_DIST += %D%/fuzz_http.in %D%/fuzz_import.in

fuzz_programs += %D%/fuzz_hcl
tests_fuzz_fuzz_hcl_LDADD = libkith_json.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_hcl.in

fuzz_programs += %D%/fuzz_environment
tests_fuzz_fuzz_environment_LDADD = libkith_daemon.la libkith_program.la \
	libkith_host.la libkith_files.la $(front_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_environment.in

fuzz_programs += %D%/fuzz_netstat
tests_fuzz_fuzz_netstat_LDADD = libkith_host.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_netstat.in

fuzz_programs += %D%/fuzz_hosts
tests_fuzz_fuzz_hosts_LDADD = $(tests_fuzz_fuzz_environment_LDADD)
EXTRA_DIST += %D%/fuzz_hosts.in

fuzz_programs += %D%/fuzz_names
tests_fuzz_fuzz_names_LDADD = libkith_rpcclient.la libkith_daemon.la libkith_program.la \
	libkith_host.la libkith_files.la \
	$(front_libs) libkith_fakenode.la $(fuzz_ldadd) $(PTHREAD_LIBS) $(EV_LIBS)
EXTRA_DIST += %D%/fuzz_names.in

fuzz_programs += %D%/fuzz_chain
tests_fuzz_fuzz_chain_LDADD = $(cli_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_chain.in

fuzz_programs += %D%/fuzz_channels
tests_fuzz_fuzz_channels_LDADD = $(cli_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_channels.in

fuzz_programs += %D%/fuzz_issued
tests_fuzz_fuzz_issued_LDADD = $(cli_libs) $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_issued.in

fuzz_programs += %D%/fuzz_kept
tests_fuzz_fuzz_kept_LDADD = libkith_files.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_kept.in

fuzz_programs += %D%/fuzz_former_keys
tests_fuzz_fuzz_former_keys_LDADD = libkith_files.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_former_keys.in

fuzz_programs += %D%/fuzz_hubs
tests_fuzz_fuzz_hubs_LDADD = libkith_files.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_hubs.in

fuzz_programs += %D%/fuzz_ini
tests_fuzz_fuzz_ini_LDADD = libkith_files.la $(fuzz_ldadd)
EXTRA_DIST += %D%/fuzz_ini.in

# make fuzz in any build: the targets with libFuzzer, in fuzz-build/ unless this build has it.
# make fuzz-run tries each for FUZZ_SECONDS, as TAP; new inputs stay in fuzz-corpus/.
FUZZ_SECONDS = 60
FUZZ_JOBS = 1

if FUZZER
fuzz: $(fuzz_programs)
fuzz-run: fuzz
	@$(SHELL) $(srcdir)/%D%/run.sh $(FUZZ_SECONDS) $(FUZZ_JOBS) $(fuzz_programs)
else
fuzz fuzz-run:
	$(MKDIR_P) fuzz-build
	test -f fuzz-build/Makefile || { cd fuzz-build && \
		$(abs_top_srcdir)/configure -q CC=clang-22 CFLAGS='-O1 -g' \
			--with-fuzzer --with-sanitizer=address,undefined; }
	cd fuzz-build && $(MAKE) $(AM_MAKEFLAGS) FUZZ_SECONDS='$(FUZZ_SECONDS)' \
		FUZZ_JOBS='$(FUZZ_JOBS)' $@
endif

EXTRA_DIST += %D%/run.sh

clean-local: clean-fuzz
clean-fuzz:
	rm -rf fuzz-build fuzz-corpus
