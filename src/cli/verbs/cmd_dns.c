/* SPDX-License-Identifier: ISC */
/* `kith dns NAME [TYPE]`: what the DNS of this host answers, and why. */
#include "cli/verbs/verb.h"

#include "cli/rpc/ask.h"

#include <string.h>

enum { CELL_MAX = 1024 };

static const char *cell(struct kith_reply *r, struct kith_value map, const char *key, char out[CELL_MAX])
{
	return kith_clean(kith_reply_text(r, map, key, "?"), out, CELL_MAX);
}

static void print_records(struct kith_cli *c, struct kith_reply *r, struct kith_value records)
{
	static const char *const heads[] = {"NAME", "TTL", "TYPE", "DATA", NULL};
	struct kith_value_walk walk = kith_value_walk(records);
	struct kith_value record;
	KITH_SCOPED_TABLE(t);

	if (kith_value_count(records) == 0)
		return;
	kith_table_init(&t, heads);
	while (kith_value_next(&walk, &record)) {
		char name[CELL_MAX], type[CELL_MAX], ttl[KITH_AGE_TEXT_MAX];

		snprintf(ttl, sizeof(ttl), "%u", (unsigned)kith_reply_uint(record, "ttl_s", 0));
		kith_table_row(&t, KITH_COLOR_NONE,
			       (const char *const[]){cell(r, record, "name", name), ttl,
						     cell(r, record, "type", type),
						     kith_ask_clean(r, kith_reply_text(r, record, "data", "?"))});
	}
	kith_table_print(&t, c);
}

static void print_instances(struct kith_cli *c, struct kith_reply *r, struct kith_value instances)
{
	static const char *const heads[] = {"REASON", "NODE", "ID", NULL};
	struct kith_value_walk walk = kith_value_walk(instances);
	struct kith_value instance;
	KITH_SCOPED_TABLE(t);

	if (kith_value_count(instances) == 0)
		return;
	kith_table_init(&t, heads);
	while (kith_value_next(&walk, &instance)) {
		char why[CELL_MAX], node[CELL_MAX], id[CELL_MAX];

		kith_table_row(&t, KITH_COLOR_NONE,
			       (const char *const[]){cell(r, instance, "why", why),
						     cell(r, instance, "node", node),
						     cell(r, instance, "id", id)});
	}
	kith_table_print(&t, c);
}

static void print(struct kith_cli *c, struct kith_reply *r, struct kith_value dns, bool is_answered)
{
	char status[CELL_MAX], name[CELL_MAX], type[CELL_MAX];
	const char *more = "";

	print_records(c, r, kith_reply_get(dns, "answers"));
	if (c->verbose) {
		print_records(c, r, kith_reply_get(dns, "more"));
		print_instances(c, r, kith_reply_get(dns, "instances"));
		kith_print_omitted_addrs(c, r, dns, "");
	}
	if (is_answered)
		return;
	if (strchr(cell(r, dns, "name", name), '.') == NULL)
		more = "; use a name like web.service or db-1.node";
	else if (!c->verbose && kith_value_count(kith_reply_get(dns, "omitted_addrs")) > 0)
		more = "; -v shows why an address is omitted";
	else if (!c->verbose && kith_value_count(kith_reply_get(dns, "instances")) > 0)
		more = "; -v shows why each instance is omitted";
	kith_cli_say(c, "kith: %s: no records for %s %s%s", cell(r, dns, "status", status), name,
		     cell(r, dns, "type", type), more);
}

static enum kith_exit kith_cmd_dns(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", a->operands[0]);
	if (a->operand_count > 1)
		kith_write_key_text(&q.w, "type", a->operands[1]);
	got = kith_ask(&q, c, "kith.dns", &r);
	if (got == KITH_EXIT_YES) {
		const struct kith_value dns = kith_reply_get(r.root, "dns");
		const bool is_answered = kith_value_count(kith_reply_get(dns, "answers")) > 0;

		if (c->json)
			got = kith_answer_value(c, dns);
		else
			print(c, &r, dns, is_answered);
		if (got == KITH_EXIT_YES && !is_answered)
			got = KITH_EXIT_NO;
	}
	return got;
}

const struct kith_verb kith_verb_dns = {
	.group = "look",
	.name = "dns",
	.args = "NAME [TYPE]",
	.synopsis = "show this host's DNS answer for a name",
	.help = "Looks up NAME; see kith-dns(7). The domain is optional: web.service. TYPE is A,\n"
		"AAAA, SRV, TXT and so on (default: ANY, which gives no SRV). -v adds the\n"
		"additional records and shows why each instance or address is included or\n"
		"omitted. Exits with 1 if there is no record.\n"
		"The reasons for an instance are:\n"
		"  named        it is in the answer\n"
		"  type         it has no record of the requested type\n"
		"  limit        the answer is full, or has dns.max-addresses or 16 host names\n"
		"  hostname     it is at a host name, and other instances have addresses\n"
		"  unresolved   this host knows no address for its host name\n"
		"  alias        the answer is a CNAME, which names only one instance\n"
		"  gone         its host has left, is quarantined, or was reported failed\n"
		"  unreachable  this host has no direct path to its host\n"
		"  drained      it is in maintenance\n"
		"  critical     its checks fail\n"
		"  closed       tests of its port, or of most ports of its host, fail\n"
		"  silent       its host missed the last probe\n"
		"  ejected      its circuit breaker is open\n"
		"  warning      its checks warn, and dns.only-passing is set\n"
		"  zone         it is not in the requested zone\n"
		"  tag          it lacks the requested tag\n"
		"  idle         its weight is 0, and other instances are available\n"
		"  far          dns.prefer found enough other instances",
	.example = "web.service SRV",
	.operands_min = 1,
	.operands_max = 2,
	.run = kith_cmd_dns,
};
