/* SPDX-License-Identifier: ISC */
#include "cli/handle/invocation.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static void write_escaped(FILE *f, struct kith_value value)
{
	struct kith_bytes text = {0};

	(void)kith_value_text(value, &text);
	for (size_t i = 0; i < text.len; i++) {
		if (text.p[i] == '\t' || text.p[i] == '\n')
			fputs(text.p[i] == '\t' ? "\\t" : "\\n", f);
		else
			fputc(text.p[i], f);
	}
}

/* NAME, address, role and tags, separated by tabs. */
static void write_member(FILE *f, struct kith_value member)
{
	struct kith_value_walk tags = kith_value_walk(kith_value_get(member, "Tags"));
	char address[INET6_ADDRSTRLEN] = "";
	struct kith_bytes ip = {0};
	struct kith_value item;

	(void)kith_value_bytes(kith_value_get(member, "Addr"), &ip);
	if (ip.len == 4 || ip.len == 16)
		inet_ntop(ip.len == 4 ? AF_INET : AF_INET6, ip.p, address, sizeof(address));
	write_escaped(f, kith_value_get(member, "Name"));
	fprintf(f, "\t%s\t", address);
	write_escaped(f, kith_reply_get(member, "Tags.role"));
	fputc('\t', f);
	for (unsigned i = 0; kith_value_next(&tags, &item); i++) {
		if (i > 0)
			fputc(i % 2 == 1 ? '=' : ',', f);
		write_escaped(f, item);
	}
	fputc('\n', f);
}

void kith_invocation_write_input(const struct kith_invocation *in, FILE *f)
{
	struct kith_value_walk members =
		kith_value_walk(kith_value_get(in->record->root, "Members"));
	struct kith_bytes payload;
	struct kith_value member;

	for (size_t i = 0; kith_value_next(&members, &member); i++)
		if (in->skipped == NULL || !in->skipped[i])
			write_member(f, member);
	if (!kith_value_bytes(kith_value_get(in->record->root, "Payload"), &payload) ||
	    payload.len == 0)
		return;
	fwrite(payload.p, 1, payload.len, f);
	if (payload.p[payload.len - 1] != '\n')
		fputc('\n', f);
}

static bool export_text(const char *name, struct kith_reply *r, const char *path)
{
	return setenv(name, kith_reply_text(r, r->root, path, ""), 1) == 0;
}

static bool export_tags(struct kith_reply *stats)
{
	struct kith_value_walk tags = kith_value_walk(kith_value_get(stats->root, "tags"));
	struct kith_value value;
	struct kith_bytes key;

	while (kith_value_pair(&tags, &key, &value)) {
		char name[sizeof("SERF_TAG_") + KITH_TAGS_MAX] = "SERF_TAG_";
		size_t len = strlen(name);

		for (size_t i = 0; i < key.len && i < KITH_TAGS_MAX; i++)
			if ((key.p[i] & 0xc0) != 0x80) /* one '_' for each character of UTF-8 */
				name[len++] = (char)(isalnum(key.p[i]) ? toupper(key.p[i]) : '_');
		if (setenv(name, kith_reply_word(stats, value, ""), 1) != 0)
			return false;
	}
	return true;
}

bool kith_invocation_export(const struct kith_invocation *in)
{
	struct kith_reply *r = in->record;
	const char *type = kith_reply_text(r, r->root, "Event", "");
	const bool is_query = strcmp(type, "query") == 0;
	char ltime[24];

	if (!export_text("SERF_EVENT", r, "Event") ||
	    !export_text("SERF_SELF_NAME", in->stats, "agent.name") ||
	    !export_text("SERF_SELF_ROLE", in->stats, "tags.role") || !export_tags(in->stats))
		return false;
	if (!is_query && strcmp(type, "user") != 0)
		return true;
	snprintf(ltime, sizeof(ltime), "%" PRIu64, kith_reply_uint(r->root, "LTime", 0));
	return export_text(is_query ? "SERF_QUERY_NAME" : "SERF_USER_EVENT", r, "Name") &&
	       setenv(is_query ? "SERF_QUERY_LTIME" : "SERF_USER_LTIME", ltime, 1) == 0 &&
	       export_text("KITH_FROM", r, "from.name") &&
	       export_text("KITH_FROM_ID", r, "from.id") && export_text("KITH_ID", r, "id");
}
