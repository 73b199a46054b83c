# SPDX-License-Identifier: ISC
#
# Real daemons, by subject. In each tier, the tests that wait longest come first, so that the others run
# meanwhile. Under sanitizers a start takes ten times as long, so a test with hundreds of them is slow.

include %D%/admission/local.mk
include %D%/answers/local.mk
include %D%/consul/local.mk
include %D%/containers/local.mk
include %D%/events/local.mk
include %D%/http/local.mk
include %D%/manual/local.mk
include %D%/membership/local.mk
include %D%/mesh/local.mk
include %D%/process/local.mk
include %D%/proxy/local.mk
include %D%/services/local.mk
include %D%/upgrade/local.mk

EXTRA_DIST += %D%/README.md
