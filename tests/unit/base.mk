# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/base/test_base_addr \
	%D%/base/test_base_crc \
	%D%/base/test_base_cur \
	%D%/base/test_base_date \
	%D%/base/test_base_err \
	%D%/base/test_base_glob \
	%D%/base/test_base_heap \
	%D%/base/test_base_list \
	%D%/base/test_base_listening \
	%D%/base/test_base_map \
	%D%/base/test_base_mem \
	%D%/base/test_base_rendezvous \
	%D%/base/test_base_rng \
	%D%/base/test_base_search \
	%D%/base/test_base_slab \
	%D%/base/test_base_text \
	%D%/base/test_base_time \
	%D%/base/test_base_url
