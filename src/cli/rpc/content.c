/* SPDX-License-Identifier: ISC */
#include "cli/rpc/content.h"

#include "base/text.h"
#include <errno.h>
#include <kith/broadcast.h>

enum kith_exit kith_content_ask(struct kith_cli *c, const struct kith_args *a, struct kith_ask *q)
{
	const char *payload = a->operand_count > 1 ? a->operands[1] : "", *filter;
	char input[KITH_BROADCAST_BYTES_MAX + 1], filters[4096]; /* kithd refuses the excess */
	size_t len = strlen(payload);
	struct kith_text t;

	kith_text_init(&t, filters, sizeof(filters));
	for (unsigned at = 0; (filter = kith_args_next(a, "filter", &at)) != NULL;) {
		/* An unset shell variable must not address the whole cluster. */
		if (filter[strspn(filter, " \t\r\n")] == '\0')
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "omit it to address all members", "--filter is empty");
		kith_text_str(&t, t.len > 0 ? "\n" : "");
		kith_text_str(&t, filter);
	}
	if (strcmp(payload, "-") == 0) {
		payload = input;
		len = fread(input, 1, sizeof(input), stdin);
		if (ferror(stdin))
			return kith_cli_fail_errno(c, errno, NULL, "cannot read standard input");
	}
	kith_ask_init(q);
	kith_write_key_text(&q->w, "name", a->operands[0]);
	kith_write_key(&q->w, "payload");
	kith_write_bytes(&q->w, (const uint8_t *)payload, len);
	if (t.len > 0)
		kith_write_key_text(&q->w, "filter", filters);
	return KITH_EXIT_YES;
}
