# SPDX-License-Identifier: ISC
#
# tests/system/proxy/proxy.py runs the whole program.

unit_tests += \
	%D%/proxy/test_proxy_dial \
	%D%/proxy/test_proxy_mapping

tests_unit_proxy_test_proxy_dial_LDADD = $(proxy_libs) $(CMOCKA_LIBS)
tests_unit_proxy_test_proxy_mapping_LDADD = $(proxy_libs) $(CMOCKA_LIBS)
