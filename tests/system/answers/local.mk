# SPDX-License-Identifier: ISC

quick_scripts += %D%/answers.sh %D%/dns.sh %D%/nss.sh
ci_scripts += %D%/filters.py %D%/dns_forward.py %D%/dns_glibc.py %D%/dns_hosts.py %D%/dns_walks.py \
	%D%/resolving.py
slow_scripts += %D%/case_discovery.py %D%/case_failover.py

if HAVE_HTTP
if HAVE_CURL
if HAVE_DNS
slow_scripts += %D%/case_alone.py %D%/case_families.py
if HAVE_NSS
ci_scripts += %D%/case_shares.py
endif
endif
endif
if HAVE_DNS
slow_scripts += %D%/case_lost_together.py %D%/case_sockets.py %D%/case_closed.py
if HAVE_NSS
quick_scripts += %D%/case_grid.py
slow_scripts += %D%/case_ports.py
endif
endif
endif

EXTRA_DIST += %D%/dns_tcp.py %D%/harness.py %D%/long_addresses.py %D%/long_grid.py \
	%D%/long_shares.py %D%/no_sock_diag.c %D%/offering_member.c %D%/picker.c %D%/recipes.py \
	%D%/shares/Calls.java %D%/shares/calls.go %D%/shares/calls.js %D%/shares/calls.py \
	%D%/shares/lists.py %D%/shares/office.py
