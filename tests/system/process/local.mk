# SPDX-License-Identifier: ISC

quick_scripts += %D%/bytes.sh %D%/dev.sh %D%/notify.py %D%/config_check.sh %D%/fleet.sh \
	%D%/private.sh %D%/reload.sh %D%/commands.py %D%/start.sh %D%/states.sh
ci_scripts += %D%/restarts.py %D%/judge.py %D%/modes.sh %D%/disk.sh %D%/signals.sh \
	%D%/disk_damage.sh %D%/disk_full.sh %D%/disk_restart.sh %D%/environment.sh %D%/faults.sh \
	%D%/handover.py
slow_scripts += %D%/conf_syntax.sh %D%/saved_files.sh

if HAVE_HTTP
slow_scripts += %D%/case_history.py %D%/case_retries.py
endif

EXTRA_DIST += %D%/disk_client.c %D%/harness.py %D%/long_diagnosis.py %D%/long_incidents.py \
	%D%/lookups.py %D%/troubles.py %D%/troubles_local.py
