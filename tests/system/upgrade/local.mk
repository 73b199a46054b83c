# SPDX-License-Identifier: ISC

EXTRA_DIST += %D%/harness.py %D%/long_drain_mixed.py %D%/long_metered_mixed.py %D%/long_upgrade.py \
	%D%/long_upgrade_star.py
