# SPDX-License-Identifier: ISC

ci_scripts += %D%/peers.sh %D%/pick_recipe.py
slow_scripts += %D%/advice.py %D%/procedures.py %D%/suggestions.py %D%/case_lookup_recipes.py \
	%D%/case_manual.py %D%/case_test_cluster.py %D%/case_user.py %D%/case_wrong_turns.py

if HAVE_HTTP
if HAVE_CURL
if HAVE_DNS
slow_scripts += %D%/case_deploy.py
endif
endif
if HAVE_DNS
slow_scripts += %D%/case_networks_page.py
endif
endif

EXTRA_DIST += %D%/effects.py %D%/harness.py %D%/long_deploy.py %D%/long_peers.py \
	%D%/long_tunnels.py %D%/networks_page.py %D%/peer_hosts.py %D%/peer_programs.py
