# SPDX-License-Identifier: ISC

host_ldadd = libkith_host.la libkith_files.la $(LDADD) $(PTHREAD_LIBS)

unit_tests += %D%/host/test_host_saver %D%/host/test_host_sockaddr
tests_unit_host_test_host_saver_LDADD = $(host_ldadd)
tests_unit_host_test_host_sockaddr_LDADD = $(host_ldadd)
