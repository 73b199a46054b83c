# SPDX-License-Identifier: ISC
#
# HTTP and DNS are archives of their own, because a build can leave them out.

noinst_LTLIBRARIES += libkith_front.la
libkith_front_la_SOURCES = \
	%D%/dns/dns_name.c \
	%D%/dns/dns_name.h \
	%D%/rpc/dispatch.c \
	%D%/rpc/dispatch.h \
	%D%/rpc/rpc.c \
	%D%/rpc/rpc.h \
	%D%/serf/forced.c \
	%D%/serf/forced_list.c \
	%D%/serf/forced_list.h \
	%D%/serf/monitor.c \
	%D%/serf/serf.c \
	%D%/serf/serf.h \
	%D%/serf/serf_join.c \
	%D%/serf/serf_query.c \
	%D%/serf/stream.c \
	%D%/serf/stream.h \
	%D%/serf/table.c

# This module and those below it, in the order of the link.
front_libs = libkith_front.la libkith_api.la libkith_registry.la libkith_directory.la libkith_codec.la \
	libkith_json.la

if HAVE_HTTP
noinst_LTLIBRARIES += libkith_http.la
libkith_http_la_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_builddir)/src
libkith_http_la_SOURCES = \
	%D%/consul/consul.c \
	%D%/consul/consul.h \
	%D%/consul/consul_address.c \
	%D%/consul/consul_address.h \
	%D%/consul/consul_agent.c \
	%D%/consul/consul_answer.c \
	%D%/consul/consul_ask.c \
	%D%/consul/consul_ask.h \
	%D%/consul/consul_audit.c \
	%D%/consul/consul_body.c \
	%D%/consul/consul_body.h \
	%D%/consul/consul_body_in.h \
	%D%/consul/consul_catalog.c \
	%D%/consul/consul_walk.c \
	%D%/consul/consul_walk.h \
	%D%/consul/consul_change.c \
	%D%/consul/consul_check.c \
	%D%/consul/consul_cluster.c \
	%D%/consul/consul_external.c \
	%D%/consul/consul_external.h \
	%D%/consul/consul_fields.c \
	%D%/consul/consul_filter.c \
	%D%/consul/consul_filter.h \
	%D%/consul/consul_import.c \
	%D%/consul/consul_route.c \
	%D%/consul/consul_route.h \
	%D%/consul/consul_shape.c \
	%D%/consul/consul_shape.h \
	%D%/consul/consul_word.c \
	%D%/consul/consul_word.h \
	%D%/http/http.c \
	%D%/http/http.h \
	%D%/http/http_accept.c \
	%D%/http/http_accept.h \
	%D%/http/http_answer.c \
	%D%/http/http_body.c \
	%D%/http/http_cache.c \
	%D%/http/http_cache.h \
	%D%/http/http_change.c \
	%D%/http/http_gate.c \
	%D%/http/http_gate.h \
	%D%/http/http_native.c \
	%D%/http/http_native.h \
	%D%/http/http_meanings.c \
	%D%/http/http_meanings.h \
	%D%/http/http_meanings_args.c \
	%D%/http/http_meanings_in.h \
	%D%/http/http_openapi.c \
	%D%/http/http_openapi.h \
	%D%/http/http_page.c \
	%D%/http/http_page.h \
	%D%/http/http_prometheus.c \
	%D%/http/http_prometheus.h \
	%D%/http/http_refusal.c \
	%D%/http/http_refusal.h \
	%D%/http/http_request.c \
	%D%/http/http_request.h \
	%D%/http/http_schema.c \
	%D%/http/http_schema.h \
	%D%/http/http_session.c \
	%D%/http/http_session.h \
	%D%/http/http_slices.c \
	%D%/http/http_slices.h \
	%D%/http/http_watch.c \
	%D%/http/http_watch.h
http_libs = libkith_http.la libkith_json_read.la $(JANSSON_LIBS)
else
http_libs =
endif

# http_page.c embeds the status page.
EXTRA_DIST += %D%/http/page/page.html %D%/http/page/page.css \
	%D%/http/page/ask.js \
	%D%/http/page/changes.js \
	%D%/http/page/elements.js \
	%D%/http/page/focus.js \
	%D%/http/page/header.js \
	%D%/http/page/layout.js \
	%D%/http/page/map.js \
	%D%/http/page/members.js \
	%D%/http/page/page.js \
	%D%/http/page/proxy.js \
	%D%/http/page/services.js \
	%D%/http/page/survey.js \
	%D%/http/page/trends.js \
	%D%/http/page/words.js

if HAVE_DNS
noinst_LTLIBRARIES += libkith_dns.la
libkith_dns_la_CPPFLAGS = $(AM_CPPFLAGS) $(LDNS_CFLAGS)
libkith_dns_la_SOURCES = \
	%D%/dns/dns.c \
	%D%/dns/dns.h \
	%D%/dns/dns_answer.c \
	%D%/dns/dns_answer.h \
	%D%/dns/dns_nat.c \
	%D%/dns/dns_nat.h \
	%D%/dns/dns_once.c \
	%D%/dns/dns_once.h \
	%D%/dns/dns_pick.c \
	%D%/dns/dns_pick.h \
	%D%/dns/dns_record.c \
	%D%/dns/dns_record.h \
	%D%/dns/dns_service.c \
	%D%/dns/dns_service.h \
	%D%/dns/dns_srv.c \
	%D%/dns/dns_srv.h \
	%D%/dns/dns_tags.c \
	%D%/dns/dns_tags.h \
	%D%/dns/dns_tell.c \
	%D%/dns/dns_tell.h \
	%D%/dns/dns_why.c \
	%D%/dns/dns_why.h \
	%D%/dns/dns_forward.c \
	%D%/dns/dns_forward.h \
	%D%/dns/dns_wire.c \
	%D%/dns/dns_wire.h
dns_libs = libkith_dns.la $(LDNS_LIBS)
else
dns_libs =
endif

EXTRA_DIST += \
	%D%/README.md \
	%D%/consul/README.md \
	%D%/dns/README.md \
	%D%/http/README.md \
	%D%/rpc/README.md \
	%D%/serf/README.md
