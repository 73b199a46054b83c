# SPDX-License-Identifier: ISC
#
# The rules for a member's records, as a model that spin searches.
# contrib/check.d/proverif.sh checks the symbolic models of the cryptography, *.m4.

EXTRA_DIST += %D%/member.pml %D%/common.m4 %D%/datagram.m4 %D%/stream.m4
ci_scripts += %D%/model.sh
