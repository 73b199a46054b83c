# SPDX-License-Identifier: ISC
#
# The verbs (cmd_*.c) and what they share with them are tested from outside, in tests/cli/.

cli_ldadd = libkith_support.la libkith_sim.la $(cli_libs) $(CMOCKA_LIBS)

unit_tests += \
	%D%/cli/admission/test_cli_admit \
	%D%/cli/common/test_cli_args \
	%D%/cli/rpc/test_cli_caller \
	%D%/cli/host/test_cli_place \
	%D%/cli/host/test_cli_spawn \
	%D%/cli/host/test_cli_trial \
	%D%/cli/common/test_cli_text \
	%D%/cli/verbs/test_cli_verbs

tests_unit_cli_admission_test_cli_admit_LDADD = $(cli_ldadd)
tests_unit_cli_common_test_cli_args_LDADD = $(cli_ldadd)
tests_unit_cli_rpc_test_cli_caller_LDADD = $(cli_ldadd)
tests_unit_cli_host_test_cli_place_LDADD = $(cli_ldadd)
tests_unit_cli_host_test_cli_spawn_LDADD = $(cli_ldadd)
tests_unit_cli_host_test_cli_trial_LDADD = $(cli_ldadd)
tests_unit_cli_common_test_cli_text_LDADD = $(cli_ldadd)
tests_unit_cli_verbs_test_cli_verbs_LDADD = $(cli_ldadd)
