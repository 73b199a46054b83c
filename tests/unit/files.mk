# SPDX-License-Identifier: ISC

files_ldadd = libkith_files.la $(LDADD)

unit_tests += \
	%D%/files/test_files_authority \
	%D%/files/test_files_base64 \
	%D%/files/test_files_disk \
	%D%/files/test_files_epoch \
	%D%/files/test_files_fields \
	%D%/files/test_files_idfile \
	%D%/files/test_files_ini \
	%D%/files/test_files_ini_layout \
	%D%/files/test_files_kept \
	%D%/files/test_files_plan \
	%D%/files/test_files_report \
	%D%/files/test_files_seed \
	%D%/files/test_files_state \
	%D%/files/test_files_suggest

tests_unit_files_test_files_authority_LDADD = $(files_ldadd)
tests_unit_files_test_files_base64_LDADD = $(files_ldadd)
tests_unit_files_test_files_disk_LDADD = $(files_ldadd)
tests_unit_files_test_files_epoch_LDADD = $(files_ldadd)
tests_unit_files_test_files_fields_LDADD = $(files_ldadd)
tests_unit_files_test_files_idfile_LDADD = $(files_ldadd)
tests_unit_files_test_files_ini_LDADD = $(files_ldadd)
tests_unit_files_test_files_ini_layout_LDADD = $(files_ldadd)
tests_unit_files_test_files_kept_LDADD = $(files_ldadd)
tests_unit_files_test_files_plan_LDADD = $(files_ldadd)
tests_unit_files_test_files_report_LDADD = $(files_ldadd)
tests_unit_files_test_files_seed_LDADD = $(files_ldadd)
tests_unit_files_test_files_state_LDADD = $(files_ldadd)
tests_unit_files_test_files_suggest_LDADD = $(files_ldadd)
