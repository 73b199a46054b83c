/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/log/log_file.h: locks a signing log, and reads it line by line.
 *
 * A crash during an append leaves part of a line, zeros, or both. No command has used that entry's
 * signature, so readers skip those bytes and the next append removes them.
 */
#ifndef KITH_CLI_LOG_FILE_H
#define KITH_CLI_LOG_FILE_H

#include "seal/identity.h"

#include <stdio.h>
#include <sys/types.h>

enum {
	KITH_LOG_FILE_SIG_BYTES = 4 * ((KITH_SIG_LEN + 2) / 3),
	KITH_LOG_FILE_LINE_BYTES = KITH_RECORD_MAX + KITH_LOG_FILE_SIG_BYTES
};

/* The end of an entry, to which the next entry is chained. */
struct kith_log_link {
	uint64_t number; /* 0 before the first entry, and for a malformed line */
	uint8_t signature[KITH_SIG_LEN];
};

struct kith_log_file {
	FILE *file;   /* owned */
	char *buffer; /* owned */
	size_t buffer_bytes;
	off_t size_bytes;
	off_t read_bytes; /* at the end, the size without an unfinished entry */
	bool lacks_newline;
	int error; /* errno of a failed open or read */

	char *line; /* the current entry, without surrounding white space */
	size_t len, line_number;
	struct kith_log_link link;
};

/* Waits for the lock, and creates the file if `appends`. Returns false with f->error set. */
bool kith_log_file_open(struct kith_log_file *f, const char *path, bool appends);
/* Also follows a failed open. */
void kith_log_file_close(struct kith_log_file *f);
/* Reads the next entry, which may be malformed. Returns false at the end, or with f->error set. */
bool kith_log_file_next(struct kith_log_file *f);
/* Sets f->link to the last entry. Returns 0, or that entry's line number if it is malformed. */
size_t kith_log_file_last(struct kith_log_file *f);

#endif
