# SPDX-License-Identifier: ISC
#
# The rules for a member's records, as a model that spin searches.

EXTRA_DIST += %D%/member.pml
ci_scripts += %D%/model.sh
