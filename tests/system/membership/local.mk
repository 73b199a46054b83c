# SPDX-License-Identifier: ISC

quick_scripts += %D%/kept.sh %D%/seed_listings.sh %D%/watch.sh %D%/case_join.py
ci_scripts += %D%/absence.py %D%/flap.sh
slow_scripts += %D%/life.sh %D%/case_crash.py %D%/case_cut.py %D%/case_kept.py \
	%D%/case_lifecycle.py %D%/case_network.py %D%/case_replacement.py %D%/case_seeds.py \
	%D%/case_stop.py

if HAVE_HTTP
slow_scripts += %D%/case_chaos.py %D%/case_torture.py
if HAVE_DNS
slow_scripts += %D%/case_churn.py
endif
endif

EXTRA_DIST += %D%/delays.py %D%/harness.py %D%/long_figures.py %D%/long_stop.py %D%/many.py \
	%D%/theft.py %D%/torture/README.md %D%/torture/calls.py %D%/torture/checks.py \
	%D%/torture/cluster.py %D%/torture/disk.c %D%/torture/faults.py %D%/torture/hosts.py \
	%D%/torture/machines.py %D%/torture/member.c %D%/torture/model.py %D%/torture/operations.py \
	%D%/torture/readiness.py %D%/torture/runner.py %D%/torture/watchers.py
