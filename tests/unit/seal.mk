# SPDX-License-Identifier: ISC

unit_tests += \
	%D%/seal/test_seal_certificate \
	%D%/seal/test_seal_channel \
	%D%/seal/test_seal_datagram \
	%D%/seal/test_seal_hash \
	%D%/seal/test_seal_identity \
	%D%/seal/test_seal_scope \
	%D%/seal/test_seal_secrecy \
	%D%/seal/test_seal_secret \
	%D%/seal/test_seal_session \
	%D%/seal/test_seal_steps \
	%D%/seal/test_seal_stream \
	%D%/seal/test_seal_keyring \
	%D%/seal/test_seal_vault \
	%D%/seal/test_seal_vectors

EXTRA_DIST += %D%/seal/seal_fixture.h
