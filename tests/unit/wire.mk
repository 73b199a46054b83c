# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/wire/test_wire_mp \
	%D%/wire/test_wire_msg \
	%D%/wire/test_wire_record \
	%D%/wire/test_wire_record_vectors \
	%D%/wire/test_wire_service \
	%D%/wire/test_wire_service_vectors
