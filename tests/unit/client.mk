# SPDX-License-Identifier: ISC
#
# The calls of libkith-client are tested with a real kithd, in tests/system/services/client.sh.

client_ldadd = libkith_support.la $(client_libs) $(PTHREAD_LIBS) $(CMOCKA_LIBS)

unit_tests += \
	%D%/client/test_client_diff \
	%D%/client/test_client_exchange \
	%D%/client/test_client_reply \
	%D%/client/test_client_roster

tests_unit_client_test_client_diff_LDADD = libkith_calls.la $(client_ldadd)
tests_unit_client_test_client_exchange_LDADD = $(client_ldadd)
tests_unit_client_test_client_reply_LDADD = $(client_ldadd)
tests_unit_client_test_client_roster_LDADD = $(client_ldadd)
