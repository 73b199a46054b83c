# SPDX-License-Identifier: ISC

ci_scripts += %D%/hubs.py %D%/metered.py
slow_scripts += %D%/case_addresses.py %D%/case_blocked_udp.py %D%/case_zones.py

if HAVE_HTTP
if HAVE_CURL
if HAVE_DNS
slow_scripts += %D%/case_regions.py
endif
endif
if HAVE_DNS
slow_scripts += %D%/case_branches.py %D%/case_star.py %D%/case_dead_flows.py %D%/case_hubs.py \
	%D%/case_sources.py %D%/case_networks.py %D%/case_nat.py %D%/case_conversion.py \
	%D%/case_cut_hubs.py %D%/case_outer.py %D%/case_home.py
if HAVE_NSS
slow_scripts += %D%/case_no_udp.py
endif
endif
endif

EXTRA_DIST += %D%/harness.py %D%/long_branches.py %D%/long_conversion.py %D%/long_link.py \
	%D%/long_nat.py %D%/long_sites.py
