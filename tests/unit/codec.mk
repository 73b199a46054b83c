# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/codec/test_query_apart \
	%D%/codec/test_query_buf \
	%D%/codec/test_query_expr \
	%D%/codec/test_query_hcl \
	%D%/codec/test_query_json \
	%D%/codec/test_query_out \
	%D%/codec/test_query_pattern \
	%D%/codec/test_query_tree \
	%D%/codec/test_query_utf8 \
	%D%/codec/test_query_when

tests_unit_codec_test_query_apart_LDADD = $(front_ldadd)
tests_unit_codec_test_query_buf_LDADD = $(front_ldadd)
tests_unit_codec_test_query_expr_LDADD = $(front_ldadd)
tests_unit_codec_test_query_hcl_LDADD = $(front_ldadd)
tests_unit_codec_test_query_json_LDADD = $(front_ldadd)
tests_unit_codec_test_query_out_LDADD = $(front_ldadd)
tests_unit_codec_test_query_pattern_LDADD = $(front_ldadd)
tests_unit_codec_test_query_tree_LDADD = $(front_ldadd)
tests_unit_codec_test_query_utf8_LDADD = $(front_ldadd)
tests_unit_codec_test_query_when_LDADD = $(front_ldadd)
