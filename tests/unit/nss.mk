# SPDX-License-Identifier: ISC
#
# What glibc calls is tested with getent, in tests/system/answers/nss.sh.

unit_tests += %D%/nss/test_nss_message

tests_unit_nss_test_nss_message_LDADD = libkith_nss.la $(CMOCKA_LIBS)
