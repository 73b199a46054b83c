# SPDX-License-Identifier: ISC

unit_tests += %D%/agent/test_agent
tests_unit_agent_test_agent_LDADD = $(agent_libs) $(LDADD) $(PTHREAD_LIBS)

unit_tests += %D%/agent/test_agent_pick
tests_unit_agent_test_agent_pick_LDADD = libkith_agent.la $(front_ldadd) $(PTHREAD_LIBS)

if HAVE_HTTP
unit_tests += %D%/agent/test_agent_candidates
tests_unit_agent_test_agent_candidates_LDADD = libkith_agent.la $(churn_ldadd) $(PTHREAD_LIBS)
endif
