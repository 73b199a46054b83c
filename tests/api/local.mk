# SPDX-License-Identifier: ISC
#
# Programs that use the public headers and the shared library only, as an embedder would:
#
#	quick_programs += %D%/test_x
#	tests_api_test_x_LDADD = $(api_ldadd)

quick_programs += %D%/test_tallies %D%/test_words
api_ldadd = libkith.la $(CMOCKA_LIBS)
tests_api_test_tallies_LDADD = $(api_ldadd)
tests_api_test_words_LDADD = $(api_ldadd)

# The scripts compile their programs themselves: as C and as C++, without any flag of ours.
quick_scripts += %D%/embedded.sh
EXTRA_DIST += %D%/embedded.c
quick_scripts += %D%/examples.sh
ci_scripts += %D%/installed.sh %D%/pair.sh

EXTRA_DIST += %D%/app.c %D%/calls.c %D%/failover.c %D%/follow.c %D%/living.c %D%/outcomes.c
EXTRA_DIST += contrib/examples/events.c contrib/examples/pair.c \
	contrib/examples/member.c contrib/examples/peers.c contrib/examples/service.c
EXTRA_DIST += %D%/registrant.c

# For tests/system/services/views.sh.
EXTRA_PROGRAMS += %D%/model %D%/views
check_DATA += %D%/model$(EXEEXT) %D%/views$(EXEEXT)
CLEANFILES += %D%/model$(EXEEXT) %D%/views$(EXEEXT)
tests_api_model_LDADD = libkith-client.la
tests_api_views_LDADD = libkith-client.la $(EV_LIBS)
EXTRA_DIST += tests/system/services/router_load.py

# For the deployment test.
EXTRA_PROGRAMS += %D%/router
check_DATA += %D%/router$(EXEEXT)
CLEANFILES += %D%/router$(EXEEXT)
tests_api_router_SOURCES = contrib/examples/router.c
tests_api_router_LDADD = libkith-client.la $(PTHREAD_LIBS)
tests_api_router_LDFLAGS = -static
