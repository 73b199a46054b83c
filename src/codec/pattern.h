/* SPDX-License-Identifier: ISC */
/*
 * codec/pattern.h: regular expressions, for filters and for Serf's clients (globs are base/glob.h's).
 *
 *	RE2's syntax --kith_pattern_compile()--> steps in a pool --kith_pattern_matches()--> yes or no
 *
 * A pattern becomes an automaton all of whose states are followed at once (Thompson, 1968): nothing is
 * ever tried again, so a match costs at most the pattern's steps for each character, whatever is asked.
 * The C library's costs more than any bound for `(a*)*b` or `((a{30}){30}){30}`.
 * The patterns of one request share a pool, which bounds them together; it can be copied with them.
 *
 * Taken: . [a-z] [^a-z] [[:alpha:]] ( ) (?: ) (?i) | * + ? {n,m} and the lazy ones, ^ $ \A \z \b \B,
 * \d \w \s \D \W \S, \t \n \r \f \v. Not taken: \p{..}, other flags; there is no back-reference.
 */
#ifndef KITH_QUERY_PATTERN_H
#define KITH_QUERY_PATTERN_H

#include "codec/limits.h"

#include <kith/types.h>

/* One state: what it takes, and where it goes on. */
struct kith_pattern_step {
	uint8_t op;    /* enum in pattern.c */
	bool is_not, folds;
	int32_t a, b;  /* characters from a to b; or steps from here */
};

struct kith_patterns {
	struct kith_pattern_step steps[KITH_PATTERN_STEPS_MAX];
	uint32_t count;
};

struct kith_pattern {
	uint32_t at; /* its first step */
};

void kith_patterns_init(struct kith_patterns *all);
/* *why is a sentence when it fails. KITH_EINVAL; KITH_ETOOBIG: over its length, or the pool is full. */
[[nodiscard]] int kith_pattern_compile(struct kith_patterns *all, struct kith_pattern *p,
				       struct kith_bytes value, const char **why);
/* Whether it is found anywhere in the text. What is not UTF-8 counts as U+FFFD, byte by byte. */
bool kith_pattern_matches(const struct kith_patterns *all, const struct kith_pattern *p,
			  struct kith_bytes text);

#endif
