# SPDX-License-Identifier: ISC

libkith_cli_la_SOURCES += \
	%D%/admission/log_file.c \
	%D%/admission/log_file.h \
	%D%/admission/revocation.c \
	%D%/admission/revocation.h
