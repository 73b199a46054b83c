# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/api/calls/test_query_changes \
	%D%/api/calls/test_query_join \
	%D%/api/calls/test_query_native \
	%D%/api/calls/test_query_native_status \
	%D%/api/calls/test_query_ping \
	%D%/api/calls/test_query_services \
	%D%/api/calls/test_query_table \
	%D%/api/request/test_query_access \
	%D%/api/request/test_query_conn \
	%D%/api/request/test_query_threats \
	%D%/api/state/test_query_absence \
	%D%/api/state/test_query_filter \
	%D%/api/state/test_query_floor \
	%D%/api/state/test_query_metrics \
	%D%/api/state/test_query_retries \
	%D%/api/state/test_query_revoked \
	%D%/api/state/test_query_tags
ci_programs += \
	%D%/api/state/test_query_feed

tests_unit_api_calls_test_query_changes_LDADD = $(front_ldadd)
tests_unit_api_calls_test_query_join_LDADD = $(front_ldadd)
tests_unit_api_calls_test_query_native_LDADD = $(front_ldadd)
tests_unit_api_calls_test_query_native_status_LDADD = $(front_ldadd)
tests_unit_api_calls_test_query_ping_LDADD = $(front_ldadd)
tests_unit_api_calls_test_query_services_LDADD = $(front_ldadd)
tests_unit_api_calls_test_query_table_LDADD = $(front_ldadd)
tests_unit_api_request_test_query_access_LDADD = $(front_ldadd)
tests_unit_api_request_test_query_conn_LDADD = $(front_ldadd)
tests_unit_api_state_test_query_absence_LDADD = $(front_ldadd)
tests_unit_api_state_test_query_feed_LDADD = libkith_copies.la libkith_exchange.la $(front_ldadd)
tests_unit_api_state_test_query_filter_LDADD = $(front_ldadd)
tests_unit_api_state_test_query_floor_LDADD = $(front_ldadd)
tests_unit_api_state_test_query_metrics_LDADD = $(front_ldadd)
tests_unit_api_state_test_query_retries_LDADD = $(front_ldadd)
tests_unit_api_state_test_query_revoked_LDADD = $(front_ldadd)
tests_unit_api_state_test_query_tags_LDADD = $(front_ldadd)

if HAVE_HTTP

tests_unit_api_request_test_query_threats_LDADD = $(http_ldadd)
endif
