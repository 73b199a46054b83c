# SPDX-License-Identifier: ISC

ci_scripts += %D%/senders.sh %D%/former_names.sh %D%/serf.sh %D%/serf2kith.sh
slow_scripts += %D%/case_events.py

EXTRA_DIST += %D%/harness.py %D%/long_events.py %D%/long_migration.py
