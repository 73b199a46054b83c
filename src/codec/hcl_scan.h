/* SPDX-License-Identifier: ISC */
/* codec/hcl_scan.h: splits HCL 1 into tokens, for hcl_read.c. */
#ifndef KITH_QUERY_HCL_SCAN_H
#define KITH_QUERY_HCL_SCAN_H

#include "base/bytes.h"
#include "codec/buf.h"

/* Any other token is one character, and its kind is that character. */
enum { KITH_HCL_END = 256, KITH_HCL_WORD, KITH_HCL_STRING, KITH_HCL_HEREDOC, KITH_HCL_BAD };

struct kith_hcl_token {
	int kind;
	uint32_t line;
	struct kith_bytes source;
	size_t text_at, text_len; /* the value of a word, string or heredoc, in `texts` */
	const char *problem;	  /* of KITH_HCL_BAD, with its cure */
};

struct kith_hcl_scanner {
	const uint8_t *p, *end;
	uint32_t line;
	struct kith_buf texts; /* each is followed by a NUL; bad if memory ran out */
};

void kith_hcl_scan_init(struct kith_hcl_scanner *s, struct kith_bytes text);
void kith_hcl_scan_fini(struct kith_hcl_scanner *s);
/* Skips blanks and comments. A word is a name, a number, true or false. */
struct kith_hcl_token kith_hcl_scan(struct kith_hcl_scanner *s);

#endif
