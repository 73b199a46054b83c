/* SPDX-License-Identifier: ISC */
/*
 * proxy/mapping.h: parses the proxy's settings, without I/O. A line is one of these:
 *
 *	[ADDRESS:]PORT=[TAG.]...SERVICE[:PORTNAME][ where FILTER]
 *	[ADDRESS:]PORT=LIST.query[:PORTNAME]
 *	allow NETWORK
 *	hold TIME
 */
#ifndef KITH_PROXY_MAPPING_H
#define KITH_PROXY_MAPPING_H

#include "base/subnet.h"
#include "codec/calls.h"

enum {
	KITH_MAPPINGS_MAX = 128,
	KITH_MAPPING_TEXT_SIZE = KITH_PROXY_MAPPING_SIZE,
	KITH_MAPPING_TAGS_MAX = 8,
	KITH_MAPPING_WORD_SIZE = KITH_SERVICE_NAME_MAX + 1,
	KITH_ALLOWED_MAX = 256,
	KITH_PROXY_WHY_SIZE = 1024
};

struct kith_mapping {
	char text[KITH_MAPPING_TEXT_SIZE]; /* in its normal form, which identifies it */
	struct kith_addr listen[2];
	size_t listen_count; /* with two, the host may lack the family of the second */
	char name[KITH_MAPPING_WORD_SIZE], port_name[KITH_MAPPING_WORD_SIZE];
	char tags[KITH_MAPPING_TAGS_MAX][KITH_MAPPING_WORD_SIZE];
	size_t tag_count;
	char filter[2048]; /* for kithd: the tags and the user's filter; "": none */
	bool is_list;
};

/* Starts as all zeros. */
struct kith_proxy_settings {
	struct kith_mapping *mappings; /* owned */
	size_t mapping_count;
	struct kith_subnet allowed[KITH_ALLOWED_MAX];
	size_t allowed_count;
	kith_us hold_us;
	bool has_hold;
};

/* Each function returns false after it has written the value, the problem and the cure. */
[[nodiscard]] bool kith_proxy_settings_add(struct kith_proxy_settings *s, const char *line,
					   char why[KITH_PROXY_WHY_SIZE]);
/* Adds the lines of a file, which may have comments, CRLF and a BOM. `path` is for messages. */
[[nodiscard]] bool kith_proxy_settings_add_file(struct kith_proxy_settings *s, const char *path,
						struct kith_bytes content,
						char why[KITH_PROXY_WHY_SIZE]);
void kith_proxy_settings_clear(struct kith_proxy_settings *s);
/* Writes a sentence into `why`, and returns false. */
[[gnu::format(printf, 2, 3)]] bool kith_proxy_refuse(char why[KITH_PROXY_WHY_SIZE],
						     const char *format, ...);

#endif
