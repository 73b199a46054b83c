# SPDX-License-Identifier: ISC
#
# One cmocka program per source file, test_<room>_<file>.c, one line each in <room>.mk:
#
#	unit_tests += %D%/base/test_base_cur
#
# It is made of the .c file of that name and links the room archives, tests/support, the failing allocator of
# src/sim and cmocka
# (LDADD below). Only a test that needs more sets tests_unit_<folder>_test_<room>_<file>_LDADD, starting
# with $(LDADD). One cmocka group a program: TAP takes one plan.

LDADD = libkith_support.la libkith_sim.la $(front_libs) $(room_libs) \
	$(CMOCKA_LIBS) $(SODIUM_LIBS) $(MSGPACK_LIBS)

unit_tests =

include %D%/base.mk
include %D%/wire.mk
include %D%/seal.mk
include %D%/core.mk
include %D%/lib.mk
include %D%/files.mk
include %D%/host.mk
include %D%/agent.mk
include %D%/nss.mk
include %D%/codec.mk
include %D%/registry.mk
include %D%/api.mk
include %D%/front.mk
include %D%/directory.mk
include %D%/daemon.mk
include %D%/cli.mk
include %D%/client.mk
include %D%/containers.mk
include %D%/proxy.mk
include %D%/sim.mk

quick_programs += $(unit_tests)
