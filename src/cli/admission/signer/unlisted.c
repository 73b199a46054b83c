/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/unlisted.h"

#include "base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

enum { NAMED_MAX = 20 };

/* There is one for each entry of the log, at first in the log's order. */
struct host {
	const struct kith_signed_entry *entry;
	bool is_listed, is_revoked;
};

/* --- validity --- */

/* Returns the earliest logged end that a valid certificate can have. A renewer logs its extensions
 * on its own host, so while one is in force, that is the time of the first renewer. */
static int64_t earliest_end_s(const struct kith_unlisted_search *s)
{
	const struct kith_chain *chain = &s->signer->chain;
	const int64_t now_s = time(NULL);
	int64_t first_s = now_s;
	bool is_in_force = false;
	struct kith_delegation logged;

	for (const struct kith_delegation *d = chain->all; d < chain->all + chain->count; d++) {
		if (!kith_delegation_is_renewer_of(d, s->author))
			continue;
		is_in_force |= !d->is_retired && d->scope.until > now_s;
		first_s = (int64_t)d->signed_s < first_s ? (int64_t)d->signed_s : first_s;
	}
	for (size_t i = 0; is_in_force && i < s->log->count; i++)
		if (kith_delegation_read(&s->log->all[i].delegation, &logged) &&
		    kith_delegation_is_renewer_of(&logged, s->author) &&
		    (int64_t)logged.signed_s < first_s)
			first_s = (int64_t)logged.signed_s;
	return is_in_force ? first_s : now_s;
}

static bool is_valid(const struct kith_unlisted_search *s, const struct host *h, int64_t earliest_s)
{
	const struct kith_signed_entry *by_signer =
		kith_signed_find(&s->signer->log, &h->entry->id);
	struct kith_certificate cert = h->entry->cert;

	memcpy(cert.issuer, s->author->b, sizeof(cert.issuer));
	return !h->is_revoked && cert.not_after > earliest_s &&
	       (by_signer == NULL || by_signer->kind != KITH_SIGNED_ENDED) &&
	       kith_chain_allows(&s->signer->chain, &cert);
}

static bool has_other_authorities(const struct kith_unlisted_search *s)
{
	const struct kith_chain *chain = &s->signer->chain;

	for (const struct kith_delegation *d = chain->all; d < chain->all + chain->count; d++)
		if (!d->is_retired && !kith_same_id(&d->id, s->author) &&
		    (d->is_anchor || (d->scope.flags != 0 && d->scope.until > (int64_t)time(NULL) &&
				      (d->scope.flags & KITH_VOUCH_TICKET) == 0)))
			return true;
	return false;
}

/* --- the search --- */

static void mark(const struct kith_unlisted_search *s, struct host *hosts)
{
	const struct kith_signed_entry *e;

	for (size_t i = 0; i < s->log->count; i++)
		hosts[i].entry = &s->log->all[i];
	for (size_t i = 0; i < s->listed->count; i++) {
		e = kith_signed_find(s->log, &s->listed->all[i]);
		if (e != NULL)
			hosts[e - s->log->all].is_listed = true;
	}
	for (size_t i = 0; i < s->signer->revocation_count; i++) {
		const struct kith_reported *r = &s->signer->revocations[i];

		e = kith_signed_find(s->log, &r->target);
		if (e != NULL && kith_signer_may_revoke(s->signer, &r->by, s->author))
			hosts[e - s->log->all].is_revoked = true;
	}
}

static int by_name_newest_first(const void *a, const void *b)
{
	const struct kith_signed_entry *x = ((const struct host *)a)->entry;
	const struct kith_signed_entry *y = ((const struct host *)b)->entry;
	const int order = strcasecmp(x->cert.name, y->cert.name);

	return order != 0
		       ? order
		       : (x->first_number < y->first_number) - (x->first_number > y->first_number);
}

static void add_host(struct kith_unlisted *u, const struct kith_signed_entry *e)
{
	struct kith_unlisted_host *h = &u->all[u->count++];

	h->id = e->id;
	memcpy(h->name, e->cert.name, sizeof(h->name));
	h->is_expired_in_log = e->cert.not_after <= (int64_t)time(NULL);
}

enum kith_exit kith_unlisted_find(struct kith_cli *c, const struct kith_unlisted_search *search,
				  struct kith_unlisted *u)
{
	const size_t count = search->log->count;
	const int64_t earliest_s = earliest_end_s(search);
	struct host *hosts = calloc(count + 1, sizeof(*hosts));
	const char *listed_name = "";
	bool has_host = false;

	*u = (struct kith_unlisted){.all = calloc(count + 1, sizeof(*u->all))};
	if (hosts == NULL || u->all == NULL) {
		free(hosts);
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot examine the hosts");
	}
	mark(search, hosts);
	qsort(hosts, count, sizeof(*hosts), by_name_newest_first);
	for (const struct host *h = hosts; h < hosts + count; h++) {
		if (h->entry->kind != KITH_SIGNED_HOST)
			continue;
		has_host = true;
		if (h->is_listed)
			listed_name = h->entry->cert.name;
		else if (is_valid(search, h, earliest_s) &&
			 (search->concerns == NULL || search->concerns(search->ctx, h->entry)) &&
			 strcasecmp(listed_name, h->entry->cert.name) != 0)
			add_host(u, h->entry);
	}
	free(hosts);
	u->is_searched = true;
	u->has_other_authorities = has_other_authorities(search);
	u->lacks_log = search->log->is_damaged || (!has_host && !search->signer->chain.is_pool);
	return KITH_EXIT_YES;
}

enum kith_exit kith_unlisted_ask(struct kith_cli *c, struct kith_unlisted_search search,
				 struct kith_unlisted *u)
{
	struct kith_listed_ids listed;
	enum kith_exit got = kith_delivery_list(c, false, &listed);

	search.listed = &listed;
	if (got == KITH_EXIT_YES)
		got = kith_unlisted_find(c, &search, u);
	free(listed.all);
	return got;
}

void kith_unlisted_fini(struct kith_unlisted *u)
{
	free(u->all);
}

/* --- reporting --- */

void kith_unlisted_say(struct kith_cli *c, const struct kith_unlisted *u)
{
	if (!u->is_searched)
		return;
	if (u->count > 0)
		kith_cli_say(c, "The signing log has %zu valid host%s that kithd does not list:",
			     u->count, u->count == 1 ? "" : "s");
	for (size_t i = 0; i < u->count && i < NAMED_MAX; i++)
		kith_cli_say(c, "  %s (%s)%s", u->all[i].name, KITH_HEX(&u->all[i].id),
			     u->all[i].is_expired_in_log ? ", if a renewer has extended it" : "");
	if (u->count > NAMED_MAX)
		kith_cli_say(c, "  and %zu more, which --json names", u->count - NAMED_MAX);
	if (u->lacks_log)
		kith_cli_say(c, "The signing log is damaged or has no host, so it may lack some.");
	kith_cli_say(c, "This command cannot count the forgotten hosts of tickets%s.",
		     u->has_other_authorities ? " and of other authorities" : "");
}

void kith_unlisted_write(const struct kith_unlisted *u, struct kith_answer *an)
{
	if (!u->is_searched)
		return;
	kith_write_key_array(&an->w, "unlisted");
	for (size_t i = 0; i < u->count; i++) {
		kith_write_map(&an->w);
		kith_write_key_text(&an->w, "name", u->all[i].name);
		kith_write_key_text(&an->w, "id", KITH_HEX(&u->all[i].id));
		kith_write_end(&an->w);
	}
	kith_write_end(&an->w);
	kith_write_key_array(&an->w, "uncounted");
	kith_write_text(&an->w, "tickets");
	if (u->has_other_authorities)
		kith_write_text(&an->w, "other_authorities");
	if (u->lacks_log)
		kith_write_text(&an->w, "unlogged");
	kith_write_end(&an->w);
}
