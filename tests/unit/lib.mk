# SPDX-License-Identifier: ISC

unit_tests += %D%/lib/test_lib_tags
