# SPDX-License-Identifier: ISC
#
# Support for the long tests in contrib/check.d/ that install kith on fresh hosts.

ci_scripts += %D%/route.sh
EXTRA_DIST += %D%/docker.sh %D%/engines.sh %D%/replica
EXTRA_DIST += contrib/archive/short_copy.c contrib/archive/two_programs.c
EXTRA_DIST += %D%/engine.sh %D%/enter.sh %D%/lib.sh %D%/link.sh %D%/load.py %D%/webd.c
