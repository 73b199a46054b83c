# SPDX-License-Identifier: ISC

host_ldadd = libkith_host.la libkith_files.la $(LDADD) $(PTHREAD_LIBS)

unit_tests += %D%/host/test_host_saver %D%/host/test_host_sockaddr %D%/host/test_host_tcp
tests_unit_host_test_host_saver_LDADD = $(host_ldadd)
tests_unit_host_test_host_sockaddr_LDADD = $(host_ldadd)
tests_unit_host_test_host_tcp_LDADD = $(host_ldadd)
tests_unit_host_test_host_tcp_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_clock_now,--wrap=kith_node_reseed \
	-Wl,--wrap=kith_node_stream -Wl,--wrap=kith_node_stream_data -Wl,--wrap=kith_netwatch_connected

unit_tests += %D%/host/test_host_forget
tests_unit_host_test_host_forget_LDADD = libkith_host.la $(front_ldadd)
tests_unit_host_test_host_forget_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_node_user_event_next

unit_tests += %D%/host/test_host_home
tests_unit_host_test_host_home_LDADD = libkith_host.la libkith_files.la $(front_ldadd) $(host_ldadd)
tests_unit_host_test_host_home_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_netwatch_ipv4 \
	-Wl,--wrap=kith_netwatch_is_local,--wrap=kith_saver_run

unit_tests += %D%/host/test_host_advertise
tests_unit_host_test_host_advertise_LDADD = $(host_ldadd)
tests_unit_host_test_host_advertise_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_node_seeds,--wrap=kith_node_members \
	-Wl,--wrap=kith_node_mesh,--wrap=kith_seeder_find,--wrap=kith_seeder_has_literal

unit_tests += %D%/host/test_host_bound
tests_unit_host_test_host_bound_LDADD = $(host_ldadd)
tests_unit_host_test_host_bound_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=send

unit_tests += %D%/host/test_host_path_tests
tests_unit_host_test_host_path_tests_LDADD = libkith_host.la $(tests_unit_directory_test_directory_closed_LDADD) \
	$(host_ldadd)
tests_unit_host_test_host_path_tests_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=kith_connections_count_repeats,--wrap=kith_connections_list \
	-Wl,--wrap=kith_node_inner_address,--wrap=kith_node_report_closed,--wrap=kith_thread_start

unit_tests += %D%/host/test_host_seeds
tests_unit_host_test_host_seeds_LDADD = $(host_ldadd)
tests_unit_host_test_host_seeds_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_clock_now,--wrap=kith_node_mesh \
	-Wl,--wrap=kith_node_view,--wrap=kith_node_members,--wrap=kith_node_reach,--wrap=kith_node_set_seeds \
	-Wl,--wrap=kith_node_self,--wrap=getaddrinfo

ci_programs += %D%/host/test_host_spare
tests_unit_host_test_host_spare_LDADD = $(host_ldadd)
tests_unit_host_test_host_spare_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_node_mesh,--wrap=kith_node_view \
	-Wl,--wrap=kith_node_members,--wrap=kith_node_member,--wrap=kith_node_reach,--wrap=kith_node_seeds

unit_tests += %D%/host/test_host_sources
tests_unit_host_test_host_sources_LDADD = $(host_ldadd)
tests_unit_host_test_host_sources_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_node_mesh,--wrap=kith_node_is_hub \
	-Wl,--wrap=kith_node_seeds,--wrap=kith_route_source

ci_programs += %D%/host/test_host_port_choice
tests_unit_host_test_host_port_choice_LDADD = $(host_ldadd)
tests_unit_host_test_host_port_choice_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kith_node_mesh,--wrap=kith_node_stats \
	-Wl,--wrap=kith_node_symptoms,--wrap=kith_node_members,--wrap=kith_node_member,--wrap=kith_node_port_ping
