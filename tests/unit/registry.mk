# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/registry/test_query_check_note \
	%D%/registry/test_query_checks \
	%D%/registry/test_query_definition \
	%D%/registry/test_query_offers \
	%D%/registry/test_query_offers_check \
	%D%/registry/test_query_offers_keep \
	%D%/registry/test_query_offers_queue \
	%D%/registry/test_query_offers_sockets \
	%D%/registry/test_query_overrides \
	%D%/registry/test_query_published \
	%D%/registry/test_query_share_rules \
	%D%/registry/test_query_warm_up
EXTRA_DIST += \
	%D%/registry/offers_fixture.h \
	%D%/registry/published_fixture.h

tests_unit_registry_test_query_check_note_LDADD = $(front_ldadd)
tests_unit_registry_test_query_checks_LDADD = $(front_ldadd)
tests_unit_registry_test_query_definition_LDADD = $(front_ldadd)
tests_unit_registry_test_query_offers_LDADD = $(front_ldadd)
tests_unit_registry_test_query_offers_check_LDADD = $(front_ldadd)
tests_unit_registry_test_query_offers_keep_LDADD = $(front_ldadd)
tests_unit_registry_test_query_offers_queue_LDADD = $(front_ldadd)
tests_unit_registry_test_query_offers_sockets_LDADD = $(front_ldadd)
tests_unit_registry_test_query_overrides_LDADD = $(front_ldadd)
tests_unit_registry_test_query_published_LDADD = $(front_ldadd)
tests_unit_registry_test_query_share_rules_LDADD = $(front_ldadd)
tests_unit_registry_test_query_warm_up_LDADD = $(front_ldadd)
