# SPDX-License-Identifier: ISC
#
# Today's build against the fixtures of earlier releases; see README.md.

quick_scripts += %D%/abi.py %D%/files.sh %D%/files_30756b4.sh %D%/files_1.1.0.sh %D%/files_1.2.0.sh \
	%D%/files_1.3.0.sh %D%/files_1.4.0.sh %D%/files_1.5.0.sh %D%/files_2.0.0.sh \
	%D%/files_delegate.sh %D%/files_partial.sh %D%/floor.py %D%/programs.sh
ci_scripts += %D%/documented.py %D%/files_2.1.0.sh

quick_programs += %D%/absence %D%/signed_hubs
tests_compat_absence_LDADD = $(tests_compat_signed_hubs_LDADD)
tests_compat_signed_hubs_LDADD = libkith_files.la $(room_libs) $(SODIUM_LIBS) $(MSGPACK_LIBS) $(CMOCKA_LIBS)

EXTRA_DIST += %D%/README.md %D%/clock.sh %D%/config_size.c %D%/record_files.sh %D%/record_partial.sh %D%/releases
EXTRA_DIST += %D%/documented.txt
