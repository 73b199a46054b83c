# SPDX-License-Identifier: ISC

quick_scripts += %D%/services.sh %D%/apps.sh %D%/checks.sh %D%/crashes.py %D%/operate.py \
	%D%/roles.py
ci_scripts += %D%/evidence.sh %D%/children.py %D%/dead_servers.py %D%/signal_table.py \
	%D%/stopping.py %D%/succession.py %D%/check_secrets.py %D%/overrides.py %D%/views.sh \
	%D%/check_resources.sh %D%/checker.py %D%/client.sh %D%/definitions.py %D%/registration.py \
	%D%/withdrawn.sh
slow_scripts += %D%/case_agent.py %D%/case_cache.py %D%/case_everywhere.py %D%/case_withheld.py

if HAVE_HTTP
if HAVE_DNS
slow_scripts += %D%/case_canary.py
endif
endif

EXTRA_DIST += %D%/cache.c %D%/definition_files.py %D%/harness.py %D%/router_load.py
