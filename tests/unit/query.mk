# SPDX-License-Identifier: ISC
#
# A node of arrays (support/fake_node.h) stands in for libkith, so these link no room above query.

query_ldadd = libkith_rpcclient.la libkith_query.la libkith_json.la libkith_fakenode.la \
	libkith_support.la libkith_sim.la libkith_wire.la libkith_base.la $(CMOCKA_LIBS) $(MSGPACK_LIBS)

unit_tests += \
	%D%/query/codec/test_query_apart \
	%D%/query/codec/test_query_buf \
	%D%/query/codec/test_query_expr \
	%D%/query/codec/test_query_hcl \
	%D%/query/codec/test_query_json \
	%D%/query/codec/test_query_out \
	%D%/query/codec/test_query_pattern \
	%D%/query/codec/test_query_tree \
	%D%/query/codec/test_query_utf8 \
	%D%/query/codec/test_query_when \
	%D%/query/calls/test_query_changes \
	%D%/query/request/test_query_access \
	%D%/query/request/test_query_conn \
	%D%/query/request/test_query_threats \
	%D%/query/state/test_query_absence \
	%D%/query/state/test_query_filter \
	%D%/query/calls/test_query_join \
	%D%/query/state/test_query_metrics \
	%D%/query/front/serf/test_query_monitor \
	%D%/query/calls/test_query_native \
	%D%/query/calls/test_query_native_status \
	%D%/query/calls/test_query_ping \
	%D%/query/state/test_query_floor \
	%D%/query/state/test_query_retries \
	%D%/query/state/test_query_revoked \
	%D%/query/state/test_query_tags \
	%D%/query/front/rpc/test_query_rpc \
	%D%/query/front/serf/test_query_serf \
	%D%/query/calls/test_query_services \
	%D%/query/front/serf/test_query_stream \
	%D%/query/calls/test_query_table \
	%D%/query/services/test_query_check_note \
	%D%/query/services/test_query_checks \
	%D%/query/services/test_query_definition \
	%D%/query/services/test_query_offers \
	%D%/query/services/test_query_offers_check \
	%D%/query/services/test_query_offers_keep \
	%D%/query/services/test_query_offers_queue \
	%D%/query/services/test_query_offers_sockets \
	%D%/query/services/test_query_overrides \
	%D%/query/services/test_query_published \
	%D%/query/services/test_query_share_rules \
	%D%/query/services/test_query_warm_up

EXTRA_DIST += %D%/query/services/offers_fixture.h %D%/query/services/published_fixture.h

tests_unit_query_codec_test_query_apart_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_buf_LDADD = $(query_ldadd)
tests_unit_query_calls_test_query_changes_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_check_note_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_checks_LDADD = $(query_ldadd)
tests_unit_query_request_test_query_conn_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_definition_LDADD = $(query_ldadd)
# This one reads a real node.
tests_unit_query_codec_test_query_expr_LDADD = $(query_ldadd)
tests_unit_query_state_test_query_absence_LDADD = $(query_ldadd)
tests_unit_query_state_test_query_filter_LDADD = $(query_ldadd)
tests_unit_query_calls_test_query_join_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_hcl_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_json_LDADD = $(query_ldadd)
tests_unit_query_state_test_query_metrics_LDADD = $(query_ldadd)
tests_unit_query_front_serf_test_query_monitor_LDADD = $(query_ldadd)
tests_unit_query_calls_test_query_native_LDADD = $(query_ldadd)
tests_unit_query_calls_test_query_native_status_LDADD = $(query_ldadd)
tests_unit_query_state_test_query_tags_LDADD = $(query_ldadd)
tests_unit_query_state_test_query_floor_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_offers_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_offers_check_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_offers_keep_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_offers_queue_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_offers_sockets_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_overrides_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_published_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_share_rules_LDADD = $(query_ldadd)
tests_unit_query_services_test_query_warm_up_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_out_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_pattern_LDADD = $(query_ldadd)
tests_unit_query_calls_test_query_ping_LDADD = $(query_ldadd)
tests_unit_query_request_test_query_access_LDADD = $(query_ldadd)
tests_unit_query_state_test_query_retries_LDADD = $(query_ldadd)
tests_unit_query_state_test_query_revoked_LDADD = $(query_ldadd)
tests_unit_query_front_rpc_test_query_rpc_LDADD = $(query_ldadd)
tests_unit_query_front_serf_test_query_serf_LDADD = $(query_ldadd)
tests_unit_query_calls_test_query_services_LDADD = $(query_ldadd)
tests_unit_query_front_serf_test_query_stream_LDADD = $(query_ldadd)
tests_unit_query_calls_test_query_table_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_tree_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_utf8_LDADD = $(query_ldadd)
tests_unit_query_codec_test_query_when_LDADD = $(query_ldadd)

if HAVE_HTTP
slow_programs += %D%/query/front/http/test_query_fresh
unit_tests += \
	%D%/query/front/consul/test_query_consul_catalog \
	%D%/query/front/consul/test_query_consul_change \
	%D%/query/front/consul/test_query_consul_external \
	%D%/query/front/consul/test_query_consul_host \
	%D%/query/front/consul/test_query_readiness \
	%D%/query/front/consul/test_query_consul_route \
	%D%/query/front/consul/test_query_consul_shape \
	%D%/query/front/http/test_query_http \
	%D%/query/front/http/test_query_http_cache \
	%D%/query/front/http/test_query_http_page \
	%D%/query/front/http/test_query_sieve \
	%D%/query/front/http/test_query_slices \
	%D%/query/front/http/test_query_work \
	%D%/query/front/http/test_query_http_prometheus

http_ldadd = libkith_httpclient.la $(http_libs) $(query_ldadd)
tests_unit_query_front_consul_test_query_consul_catalog_LDADD = $(http_ldadd)
tests_unit_query_front_consul_test_query_consul_change_LDADD = $(http_ldadd)
tests_unit_query_front_consul_test_query_consul_external_LDADD = $(http_ldadd)
tests_unit_query_front_consul_test_query_consul_host_LDADD = $(http_ldadd)
tests_unit_query_front_consul_test_query_readiness_LDADD = $(http_ldadd)
tests_unit_query_front_consul_test_query_consul_route_LDADD = $(http_ldadd)
tests_unit_query_front_consul_test_query_consul_shape_LDADD = $(http_ldadd)
# This one reads real nodes in the simulator.
tests_unit_query_front_http_test_query_fresh_LDADD = $(http_libs) libkith_query.la libkith_json.la $(LDADD)
tests_unit_query_front_http_test_query_sieve_LDADD = $(churn_ldadd)
tests_unit_query_front_http_test_query_slices_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
tests_unit_query_front_http_test_query_slices_LDADD = $(churn_ldadd) $(JANSSON_LIBS)
tests_unit_query_front_http_test_query_work_LDADD = $(churn_ldadd)
tests_unit_query_front_http_test_query_work_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_node_members
tests_unit_query_front_http_test_query_http_LDADD = $(http_ldadd)
tests_unit_query_front_http_test_query_http_cache_LDADD = $(http_ldadd)
tests_unit_query_front_http_test_query_http_page_LDADD = $(http_ldadd)
tests_unit_query_front_http_test_query_http_prometheus_LDADD = $(http_ldadd)
tests_unit_query_request_test_query_threats_LDADD = $(http_ldadd)
endif

if HAVE_DNS
unit_tests += \
	%D%/query/front/dns/test_query_dns \
	%D%/query/front/dns/test_query_dns_memo \
	%D%/query/front/dns/test_query_dns_pick \
	%D%/query/front/dns/test_query_dns_message \
	%D%/query/front/dns/test_query_dns_peers

dns_ldadd = libkith_dnsclient.la $(dns_libs) $(query_ldadd)
tests_unit_query_front_dns_test_query_dns_LDADD = $(dns_ldadd)
tests_unit_query_front_dns_test_query_dns_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_ranked_at
tests_unit_query_front_dns_test_query_dns_memo_LDADD = $(dns_ldadd)
tests_unit_query_front_dns_test_query_dns_pick_LDADD = $(dns_ldadd)
tests_unit_query_front_dns_test_query_dns_message_LDADD = $(dns_ldadd)
tests_unit_query_front_dns_test_query_dns_peers_LDADD = $(dns_ldadd)

endif

ci_programs += %D%/query/state/test_query_feed
tests_unit_query_state_test_query_feed_LDADD = libkith_copies.la libkith_exchange.la $(query_ldadd)
