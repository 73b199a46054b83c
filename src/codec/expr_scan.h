/* SPDX-License-Identifier: ISC */
/*
 * codec/expr_scan.h: the words of a filter, what they mean as values, and the sentence on what is
 * wrong.
 *
 * The scan goes through a text of the caller's that ends in NUL. What quotes hold is made what it means in
 * its place, so words point into that text and live as long. After the first mistake `rc` is set, its
 * sentence stays, and nothing that is read counts any more.
 */
#ifndef KITH_QUERY_EXPR_SCAN_H
#define KITH_QUERY_EXPR_SCAN_H

#include "base/text.h"

struct kith_scan {
	char *text;    /* borrowed */
	const char *p; /* what comes next */
	struct kith_text why;
	int rc;        /* 0, KITH_EINVAL, KITH_ETOOBIG */
};

/* A word as it stands, or what quotes hold. */
struct kith_word {
	const char *p;
	size_t len;
	bool is_quoted;
	bool has_index; /* it had a key in brackets */
};

void kith_scan_blanks(struct kith_scan *s);
/* Words with a blank between; none is taken if not all are there. */
bool kith_scan_take(struct kith_scan *s, const char *words);
bool kith_scan_next_is(struct kith_scan *s, const char *word);
/* Up to a blank, a parenthesis or one of `ends`; or what is quoted. a["b"] becomes a.b. */
struct kith_word kith_scan_word(struct kith_scan *s, const char *ends);

/* Begins the sentence on what is wrong with a word, or with the place if it has no length; the caller
 * writes on into `why`. False: there was a mistake before. */
bool kith_scan_blame(struct kith_scan *s, struct kith_word w);
/* The whole of it. */
void kith_scan_fail(struct kith_scan *s, struct kith_word w, const char *why);
/* What comes next is what is wrong. */
void kith_scan_fail_here(struct kith_scan *s, const char *why);

/* Whether it is one of words with a blank between. */
bool kith_word_is_among(struct kith_word w, const char *words);
/* A whole decimal number; with `is_go`, any integer literal of Go. */
bool kith_word_number(struct kith_word w, bool is_go, int64_t *value);
/* "5ms", "1.5s"; parts of a microsecond are left out. */
bool kith_word_time(struct kith_word w, int64_t *us);

#endif
