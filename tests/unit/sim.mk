# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/sim/common/test_sim_args \
	%D%/sim/world/test_sim_baseline \
	%D%/sim/world/test_sim_deletions \
	%D%/sim/world/test_sim_key_order \
	%D%/sim/world/test_sim_link \
	%D%/sim/world/test_sim_liveness \
	%D%/sim/world/test_sim_stability \
	%D%/sim/world/test_sim_truth \
	%D%/sim/world/test_sim_checker

tests_unit_sim_world_test_sim_baseline_LDADD = $(core_ldadd)
