# SPDX-License-Identifier: ISC
#
# tests/system/containers/containers.py runs the whole program, against recorded replies.

if HAVE_CONTAINERS
unit_tests += \
	%D%/containers/test_containers_health \
	%D%/containers/test_containers_registration \
	%D%/containers/test_containers_service

tests_unit_containers_test_containers_health_LDADD = $(containers_libs) $(CMOCKA_LIBS)
tests_unit_containers_test_containers_registration_LDADD = $(containers_libs) $(CMOCKA_LIBS)
tests_unit_containers_test_containers_service_LDADD = $(containers_libs) $(CMOCKA_LIBS)
endif
