# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/test_sim_args \
	%D%/test_sim_baseline \
	%D%/test_sim_checker

tests_unit_test_sim_baseline_LDADD = $(core_ldadd)
