# SPDX-License-Identifier: ISC

daemon_test_ldadd = libkith_daemon.la libkith_program.la libkith_host.la libkith_nss.la \
	libkith_files.la $(dns_libs) $(front_libs) $(LDADD) \
	$(EV_LIBS) $(RESOLV_LIBS) $(PTHREAD_LIBS)

if HAVE_DNS
unit_tests += %D%/daemon/net/test_daemon_dns_rate
endif
tests_unit_daemon_net_test_daemon_dns_rate_LDADD = $(daemon_test_ldadd)

unit_tests += \
	%D%/daemon/config/test_daemon_args \
	%D%/daemon/config/test_daemon_conf \
	%D%/daemon/config/test_daemon_options \
	%D%/daemon/config/test_daemon_services \
	%D%/daemon/config/test_daemon_tags \
	%D%/daemon/net/test_daemon_listen \
	%D%/daemon/runtime/test_daemon_clock \
	%D%/daemon/runtime/test_daemon_log \
	%D%/daemon/test_daemon_journal \
	%D%/daemon/test_daemon_network_problems \
	%D%/daemon/test_daemon_stored

tests_unit_daemon_test_daemon_network_problems_LDADD = libkith_daemon.la libkith_program.la \
	libkith_host.la \
	$(front_ldadd) $(PTHREAD_LIBS)
tests_unit_daemon_test_daemon_journal_LDADD = libkith_support.la $(daemon_libs) $(CMOCKA_LIBS)
tests_unit_daemon_test_daemon_stored_LDADD = libkith_support.la $(daemon_libs) $(CMOCKA_LIBS)
tests_unit_daemon_config_test_daemon_args_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_runtime_test_daemon_clock_LDADD = $(daemon_libs) $(CMOCKA_LIBS)
tests_unit_daemon_config_test_daemon_conf_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_net_test_daemon_listen_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_runtime_test_daemon_log_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_runtime_test_daemon_log_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=kith_clock_unix_ms,--wrap=kith_log_queue_new
tests_unit_daemon_config_test_daemon_options_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_config_test_daemon_services_LDADD = $(daemon_test_ldadd)
tests_unit_daemon_config_test_daemon_tags_LDADD = $(daemon_test_ldadd)
