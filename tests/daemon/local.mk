# SPDX-License-Identifier: ISC
#
# Real processes on loopback, in shell or Python, speaking TAP.

# These start hundreds of processes, and a start takes ten times as long under sanitizers. contrib/check
# therefore runs most of them optimised, and the full check all of them both ways.
daemon_long = \
	%D%/authority.sh \
	%D%/conf_syntax.sh \
	%D%/life.sh \
	%D%/procedures.py \
	%D%/saved_files.sh \
	%D%/signing.py \
	%D%/suggestions.py

# disk, flap and signals wait longest. They start early, so that the other tests run meanwhile.
daemon_tests = \
	$(daemon_long) \
	%D%/disk.sh %D%/flap.sh %D%/signals.sh \
	%D%/answers.sh \
	%D%/apps.sh \
	%D%/bytes.sh \
	%D%/check_resources.sh \
	%D%/checks.sh \
	%D%/client.sh \
	%D%/consul.sh \
	%D%/checker.py %D%/definitions.py \
	%D%/dev.sh \
	%D%/disk_restart.sh \
	%D%/dns.sh \
	%D%/dns_forward.py \
	%D%/dns_hosts.py \
	%D%/environment.sh \
	%D%/handover.py \
	%D%/http.sh \
	%D%/interop.py \
	%D%/kept.sh \
	%D%/keys.sh \
	%D%/metrics.sh \
	%D%/notify.py \
	%D%/nss.sh \
	%D%/private.sh \
	%D%/reload.sh \
	%D%/renewal.py \
	%D%/resolving.py \
	%D%/revoke.sh \
	%D%/serf.sh \
	%D%/serf2kith.sh \
	%D%/services.sh \
	%D%/start.sh \
	%D%/states.sh \
	%D%/watch.sh

dist_check_SCRIPTS += $(daemon_tests)
EXTRA_DIST += %D%/consul_client.py %D%/dns_tcp.py %D%/grpc_server.py \
	%D%/lib.sh %D%/lookups.py %D%/many.py %D%/page.py %D%/recipes.py \
	%D%/long_renewal.py %D%/shifted.py %D%/shifted_clock.c
EXTRA_DIST += %D%/definition_files.py
TESTS += $(daemon_tests)
