# SPDX-License-Identifier: ISC
#
# Most of these read the directory through the front ends, and so link what front.mk defines.

unit_tests += \
	%D%/directory/test_directory_directory \
	%D%/directory/test_directory_hub_rule \
	%D%/directory/test_directory_incremental \
	%D%/directory/test_directory_names \
	%D%/directory/test_directory_ranked \
	%D%/directory/test_directory_routing

EXTRA_DIST += %D%/directory/churn_fixture.h %D%/directory/closed_fixture.h %D%/directory/grade_fixture.h

tests_unit_directory_test_directory_directory_LDADD = $(front_ldadd)
tests_unit_directory_test_directory_incremental_LDADD = $(front_libs) $(core_ldadd)
tests_unit_directory_test_directory_names_LDADD = $(front_ldadd)
tests_unit_directory_test_directory_ranked_LDADD = $(front_ldadd)
tests_unit_directory_test_directory_routing_LDADD = $(front_ldadd)

if HAVE_DNS
if HAVE_HTTP
unit_tests += %D%/directory/test_directory_alone
tests_unit_directory_test_directory_alone_LDADD = libkith_dnsclient.la $(dns_libs) $(http_ldadd)
ci_programs += %D%/directory/test_directory_candidates
tests_unit_directory_test_directory_candidates_LDADD = libkith_agent.la libkith_dnsclient.la $(dns_libs) \
	$(churn_ldadd) $(PTHREAD_LIBS)
unit_tests += %D%/directory/test_directory_claims
tests_unit_directory_test_directory_claims_LDADD = libkith_dnsclient.la $(dns_libs) $(http_ldadd)
unit_tests += %D%/directory/test_directory_closed
tests_unit_directory_test_directory_closed_LDADD = libkith_dnsclient.la $(dns_libs) $(http_ldadd)
unit_tests += %D%/directory/test_directory_closed_answers
tests_unit_directory_test_directory_closed_answers_LDADD = $(tests_unit_directory_test_directory_closed_LDADD)
unit_tests += %D%/directory/test_directory_closed_reviews
tests_unit_directory_test_directory_closed_reviews_LDADD = $(tests_unit_directory_test_directory_closed_LDADD)
unit_tests += %D%/directory/test_directory_closed_repeats
tests_unit_directory_test_directory_closed_repeats_LDADD = $(tests_unit_directory_test_directory_closed_LDADD)
unit_tests += %D%/directory/test_directory_closed_uses
tests_unit_directory_test_directory_closed_uses_LDADD = $(tests_unit_directory_test_directory_closed_LDADD)
unit_tests += %D%/directory/test_directory_families
tests_unit_directory_test_directory_families_LDADD = libkith_dnsclient.la $(dns_libs) $(http_ldadd)
unit_tests += %D%/directory/test_directory_grade
tests_unit_directory_test_directory_grade_LDADD = libkith_dnsclient.la $(dns_libs) $(http_ldadd)
unit_tests += %D%/directory/test_directory_memo
tests_unit_directory_test_directory_memo_LDADD = libkith_dnsclient.la $(dns_libs) $(churn_ldadd)
ci_programs += %D%/directory/test_directory_pause
tests_unit_directory_test_directory_pause_LDADD = libkith_dnsclient.la $(dns_libs) $(churn_ldadd)
unit_tests += %D%/directory/test_directory_regions
tests_unit_directory_test_directory_regions_LDADD = libkith_dnsclient.la $(dns_libs) $(http_ldadd)
ci_programs += %D%/directory/test_directory_sieve
tests_unit_directory_test_directory_sieve_LDADD = libkith_dnsclient.la $(dns_libs) $(churn_ldadd)
endif
endif
