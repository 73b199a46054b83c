/* SPDX-License-Identifier: ISC */
/* The small parsers around a health check: its target and codes, kith-check's request, the
 * responses, its note, and the weights in a peer's meta. */
#include "base/check.h"
#include "base/text.h"
#include "codec/limits.h"
#include "directory/weights.h"
#include "fetch/grpc.h"
#include "fetch/request.h"
#include "fetch/search.h"
#include "registry/check.h"
#include "registry/check_codes.h"
#include "registry/check_target.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A stored target is read again after each restart, and must stay the same. */
static void fit_twice(bool (*fit)(char *target), const char *text)
{
	char once[KITH_CHECK_TARGET_MAX + 1], twice[sizeof(once)];

	memcpy(once, text, sizeof(once));
	if (!fit(once))
		return;
	memcpy(twice, once, sizeof(once));
	KITH_ASSERT(fit(twice) && strcmp(once, twice) == 0);
}

static void read_weights(const uint8_t *data, size_t size)
{
	uint8_t meta[64] = "\x81\xAC"
			   "kith-weights";
	const size_t head = strlen((const char *)meta), len = size < 31 ? size : 31;

	meta[head] = (uint8_t)(0xA0 | len);
	memcpy(meta + head + 1, data, len);
	(void)kith_weights_of((struct kith_bytes){meta, head + 1 + len},
			      (struct kith_weights){1, 1});
}

/* The first line is the text, and the rest is the body. The size of the pieces must not matter. */
static void search(const char *input)
{
	const size_t len = strcspn(input, "\n");
	char text[KITH_CHECK_CONTAINS_MAX + 1] = "";
	struct kith_body_search s = {.text = text};
	const char *body = input + len;

	memcpy(text, input, len < sizeof(text) ? len : sizeof(text) - 1);
	for (const char *p = body; *p != '\0';) {
		const size_t piece = strnlen(p, 1 + (size_t)3 * (uint8_t)*p);

		kith_search_feed(&s, p, piece);
		p += piece;
	}
	KITH_ASSERT(kith_search_is_found(&s) == (strstr(body, text) != NULL));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char text[KITH_CHECK_TARGET_MAX + 1] = "", line[16], note[KITH_SERVICE_NOTE_MAX + 1];
	uint8_t message[sizeof(text) + KITH_GRPC_OVERHEAD];
	struct kith_fetch_request request;

	memcpy(text, data, size < sizeof(text) ? size : sizeof(text) - 1);
	fit_twice(kith_target_fit_tcp, text);
	fit_twice(kith_target_fit_grpc, text);
	fit_twice(kith_target_fit_url, text);
	kith_check_note(note, text);
	KITH_ASSERT(kith_text_is_line(note, strlen(note)));
	KITH_ASSERT(text[0] != 'H' || strlen(note) <= strcspn(text, "\n")); /* no HTTP body */
	KITH_ASSERT(kith_codes_are_valid(text) == kith_codes_overlap(text, 200, 599));
	search(text);
	read_weights(data, size);
	(void)kith_grpc_health_name(kith_grpc_read_response(data, size));
	/* A request is a well-formed message without a status. */
	KITH_ASSERT(kith_grpc_read_response(message, kith_grpc_write_request(text, message)) ==
		    KITH_GRPC_UNKNOWN);
	kith_grpc_decode_message(text, line, sizeof(line));
	KITH_ASSERT(strchr(line, '\n') == NULL);
	(void)kith_fetch_request_parse(text, &request);
	return 0;
}
