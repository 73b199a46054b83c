# SPDX-License-Identifier: ISC
#
# Names and requests in, answers out. The JSON writer is an archive of its own, so that the
# command line links it without the rest: the writer with its two forms, and the reader of msgpack.
# The DNS is one, too: it alone needs ldns.

noinst_LTLIBRARIES += libkith_json.la
libkith_json_la_SOURCES = \
	%D%/buf.c \
	%D%/buf.h \
	%D%/calls.h \
	%D%/json.c \
	%D%/json.h \
	%D%/out.c \
	%D%/out.h \
	%D%/tree.c \
	%D%/tree.h \
	%D%/tree_template.h \
	%D%/utf8.c \
	%D%/utf8.h

noinst_LTLIBRARIES += libkith_query.la
libkith_query_la_SOURCES = \
	%D%/apart.c \
	%D%/apart.h \
	%D%/changes.c \
	%D%/changes.h \
	%D%/check.c \
	%D%/check.h \
	%D%/checks.c \
	%D%/checks.h \
	%D%/conn.c \
	%D%/conn.h \
	%D%/definition.c \
	%D%/definition.h \
	%D%/directory.c \
	%D%/directory.h \
	%D%/directory_index.c \
	%D%/dispatch.c \
	%D%/dispatch.h \
	%D%/dns_name.c \
	%D%/dns_name.h \
	%D%/expr.c \
	%D%/expr.h \
	%D%/expr_parse.c \
	%D%/expr_scan.c \
	%D%/expr_scan.h \
	%D%/filter.c \
	%D%/filter.h \
	%D%/join.c \
	%D%/join.h \
	%D%/limits.h \
	%D%/members.c \
	%D%/members.h \
	%D%/metrics.c \
	%D%/metrics.h \
	%D%/monitor.c \
	%D%/monitor.h \
	%D%/native.c \
	%D%/native.h \
	%D%/native_renew.c \
	%D%/native_stats.c \
	%D%/native_status.c \
	%D%/native_trust.c \
	%D%/native_why.c \
	%D%/near.c \
	%D%/near.h \
	%D%/offers.c \
	%D%/offers.h \
	%D%/offers_check.c \
	%D%/offers_in.h \
	%D%/offers_keep.c \
	%D%/pattern.c \
	%D%/pattern.h \
	%D%/ping.c \
	%D%/ping.h \
	%D%/problems.c \
	%D%/problems.h \
	%D%/reply.c \
	%D%/reply.h \
	%D%/revoked.c \
	%D%/revoked.h \
	%D%/rpc.c \
	%D%/rpc.h \
	%D%/serf.c \
	%D%/serf.h \
	%D%/server.h \
	%D%/services.c \
	%D%/services.h \
	%D%/services_check.c \
	%D%/services_list.c \
	%D%/services_pick.c \
	%D%/stream.c \
	%D%/stream.h \
	%D%/table.c \
	%D%/table.h \
	%D%/tags.c \
	%D%/tags.h \
	%D%/when.c \
	%D%/when.h

# HTTP, which needs jansson: an archive as well. Who answers routes of his own lists his files here.
if HAVE_HTTP
noinst_LTLIBRARIES += libkith_http.la
libkith_http_la_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_builddir)/src $(JANSSON_CFLAGS)
libkith_http_la_SOURCES = \
	%D%/consul.c \
	%D%/consul.h \
	%D%/consul_agent.c \
	%D%/consul_ask.c \
	%D%/consul_ask.h \
	%D%/consul_body.c \
	%D%/consul_body.h \
	%D%/consul_catalog.c \
	%D%/consul_change.c \
	%D%/consul_filter.c \
	%D%/consul_filter.h \
	%D%/consul_shape.c \
	%D%/consul_shape.h \
	%D%/consul_word.c \
	%D%/consul_word.h \
	%D%/http.c \
	%D%/http.h \
	%D%/http_accept.c \
	%D%/http_accept.h \
	%D%/http_body.c \
	%D%/http_gate.c \
	%D%/http_gate.h \
	%D%/http_native.c \
	%D%/http_native.h \
	%D%/http_openapi.c \
	%D%/http_openapi.h \
	%D%/http_page.c \
	%D%/http_page.h \
	%D%/http_prometheus.c \
	%D%/http_prometheus.h \
	%D%/http_request.c \
	%D%/http_request.h \
	%D%/json_read.c \
	%D%/json_read.h
http_libs = libkith_http.la $(JANSSON_LIBS)
else
http_libs =
endif

# The status page is compiled in: each of its files as an array, page_html and so on.
page_files = %D%/page/page.html %D%/page/page.css %D%/page/page.js
EXTRA_DIST += $(page_files)
CLEANFILES += %D%/page.inc
$(libkith_http_la_OBJECTS): %D%/page.inc
%D%/page.inc: $(page_files)
	$(AM_V_GEN)$(MKDIR_P) %D% && for type in html css js; do \
		echo "static const unsigned char page_$$type[] = {" && \
		od -An -v -tx1 '$(srcdir)'/%D%/page/page.$$type | sed 's/[0-9a-f][0-9a-f]/0x&,/g' && \
		echo '};' || exit 1; \
	done >$@.new && mv $@.new $@

if HAVE_DNS
noinst_LTLIBRARIES += libkith_dns.la
libkith_dns_la_CPPFLAGS = $(AM_CPPFLAGS) $(LDNS_CFLAGS)
libkith_dns_la_SOURCES = \
	%D%/dns.c \
	%D%/dns.h \
	%D%/dns_answer.c \
	%D%/dns_answer.h \
	%D%/dns_once.c \
	%D%/dns_once.h \
	%D%/dns_pick.c \
	%D%/dns_pick.h \
	%D%/dns_record.c \
	%D%/dns_record.h \
	%D%/dns_service.c \
	%D%/dns_service.h \
	%D%/dns_tell.c \
	%D%/dns_tell.h \
	%D%/dns_wire.c \
	%D%/dns_wire.h
dns_libs = libkith_dns.la $(LDNS_LIBS)
else
dns_libs =
endif
