# SPDX-License-Identifier: ISC
#
# A node of arrays (support/fake_node.h) stands in for libkith, also in the tests of api, registry and codec.

front_ldadd = libkith_rpcclient.la $(front_libs) libkith_fakenode.la libkith_support.la libkith_sim.la \
	libkith_wire.la libkith_base.la $(CMOCKA_LIBS) $(MSGPACK_LIBS)

unit_tests += \
	%D%/front/rpc/test_query_rpc \
	%D%/front/serf/test_query_monitor \
	%D%/front/serf/test_query_serf \
	%D%/front/serf/test_query_stream

tests_unit_front_rpc_test_query_rpc_LDADD = $(front_ldadd)
tests_unit_front_serf_test_query_monitor_LDADD = $(front_ldadd)
tests_unit_front_serf_test_query_serf_LDADD = $(front_ldadd)
tests_unit_front_serf_test_query_stream_LDADD = $(front_ldadd)

if HAVE_DNS
dns_ldadd = libkith_dnsclient.la $(dns_libs) $(front_ldadd)
unit_tests += \
	%D%/front/dns/test_query_dns \
	%D%/front/dns/test_query_dns_memo \
	%D%/front/dns/test_query_dns_message \
	%D%/front/dns/test_query_dns_peers \
	%D%/front/dns/test_query_dns_pick

tests_unit_front_dns_test_query_dns_LDADD = $(dns_ldadd)
tests_unit_front_dns_test_query_dns_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_ranked_at
tests_unit_front_dns_test_query_dns_memo_LDADD = $(dns_ldadd)
tests_unit_front_dns_test_query_dns_message_LDADD = $(dns_ldadd)
tests_unit_front_dns_test_query_dns_peers_LDADD = $(dns_ldadd)
tests_unit_front_dns_test_query_dns_pick_LDADD = $(dns_ldadd)
endif

if HAVE_HTTP
http_ldadd = libkith_httpclient.la $(http_libs) $(front_ldadd)
slow_programs += \
	%D%/front/http/test_query_fresh
unit_tests += \
	%D%/front/consul/test_query_consul_catalog \
	%D%/front/consul/test_query_consul_change \
	%D%/front/consul/test_query_consul_external \
	%D%/front/consul/test_query_consul_host \
	%D%/front/consul/test_query_consul_route \
	%D%/front/consul/test_query_consul_shape \
	%D%/front/consul/test_query_readiness \
	%D%/front/http/test_query_http \
	%D%/front/http/test_query_http_cache \
	%D%/front/http/test_query_http_page \
	%D%/front/http/test_query_http_prometheus \
	%D%/front/http/test_query_sieve \
	%D%/front/http/test_query_slices \
	%D%/front/http/test_query_work

tests_unit_front_consul_test_query_consul_catalog_LDADD = $(http_ldadd)
tests_unit_front_consul_test_query_consul_change_LDADD = $(http_ldadd)
tests_unit_front_consul_test_query_consul_external_LDADD = $(http_ldadd)
tests_unit_front_consul_test_query_consul_host_LDADD = $(http_ldadd)
tests_unit_front_consul_test_query_consul_route_LDADD = $(http_ldadd)
tests_unit_front_consul_test_query_consul_shape_LDADD = $(http_ldadd)
tests_unit_front_consul_test_query_readiness_LDADD = $(http_ldadd)
tests_unit_front_http_test_query_fresh_LDADD = $(http_libs) $(front_libs) $(LDADD)
tests_unit_front_http_test_query_http_LDADD = $(http_ldadd)
tests_unit_front_http_test_query_http_cache_LDADD = $(http_ldadd)
tests_unit_front_http_test_query_http_page_LDADD = $(http_ldadd)
tests_unit_front_http_test_query_http_prometheus_LDADD = $(http_ldadd)
tests_unit_front_http_test_query_sieve_LDADD = $(churn_ldadd)
tests_unit_front_http_test_query_slices_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
tests_unit_front_http_test_query_slices_LDADD = $(churn_ldadd) $(JANSSON_LIBS)
tests_unit_front_http_test_query_work_LDADD = $(churn_ldadd)
tests_unit_front_http_test_query_work_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_node_members
endif
