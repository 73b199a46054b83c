/* SPDX-License-Identifier: ISC */
#include "cli/admission/rotation_report.h"

#include "base/text.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/file/vouch.h"
#include "cli/admission/signer/unlisted.h"

#include <time.h>

const char *kith_rotation_names(struct kith_reply *progress, const char *group,
				char out[KITH_ROTATION_NAMES_TEXT])
{
	const struct kith_value members = kith_reply_get(progress->root, group);
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(members, "names"));
	uint64_t left = kith_reply_uint(members, "count", 0);
	struct kith_value name;
	struct kith_text t;

	kith_text_init(&t, out, KITH_ROTATION_NAMES_TEXT);
	for (;
	     t.len < KITH_ROTATION_NAMES_TEXT - 2 * KITH_NAME_MAX && kith_value_next(&walk, &name);
	     left--) {
		kith_text_str(&t, t.len > 0 ? ", " : "");
		kith_text_str(&t, kith_reply_word(progress, name, "?"));
	}
	if (left > 0) {
		kith_text_str(&t, " and ");
		kith_text_u64(&t, left);
		kith_text_str(&t, " more");
	}
	return out;
}

struct signers {
	struct kith_cli *c;
	struct kith_answer *answer;
	size_t count;
};

static void add_signer(struct signers *s, const struct kith_mid *id,
		       const struct kith_vouching *scope)
{
	const char *kind = scope->flags == KITH_VOUCH_TICKET ? "ticket"
			   : scope->flags == KITH_VOUCH_POOL ? "pool"
			   : scope->flags == 0		     ? "renewer"
							     : "delegate";
	char hex[KITH_ID_TEXT], date[KITH_DATE_TEXT];

	if ((int64_t)scope->until < (int64_t)time(NULL))
		return;
	if (s->count++ == 0)
		kith_cli_say(s->c, "These keys can still admit hosts. If one was stolen, revoke or "
				   "retire it, and rotate again:");
	kith_hex_write(id->b, sizeof(id->b), hex);
	kith_cli_say(s->c, "  %-8s %s for %s until %s", kind, hex, scope->name,
		     kith_admit_date(scope->until, date));
	kith_write_map(&s->answer->w);
	kith_answer_text(s->answer, "id", hex);
	kith_answer_text(s->answer, "kind", kind);
	kith_answer_text(s->answer, "names", scope->name);
	kith_answer_time(s->answer, "until", scope->until);
	kith_write_end(&s->answer->w);
}

static const struct kith_delegation *find_valid(const struct kith_chain *chain,
						const struct kith_mid *id)
{
	for (size_t i = 0; i < chain->count; i++)
		if (kith_same_id(&chain->all[i].id, id) && !chain->all[i].is_retired)
			return &chain->all[i];
	return NULL;
}

/* kithd does not know a ticket that was made without it and never used, but the log does. */
static void list_signers(struct signers *s, const struct kith_signer *known)
{
	const struct kith_chain *chain = &known->chain;

	for (const struct kith_delegation *d = chain->all; d < chain->all + chain->count; d++)
		if (!d->is_anchor && !kith_same_id(&d->id, &chain->own) &&
		    find_valid(chain, &d->id) == d)
			add_signer(s, &d->id, &d->scope);
	for (size_t i = 0; i < known->log.count; i++) {
		const struct kith_signed_entry *e = &known->log.all[i];
		struct kith_vouching scope;

		if (e->kind == KITH_SIGNED_HOST || e->kind == KITH_SIGNED_ENDED ||
		    kith_chain_find(chain, &chain->own, &e->id) != NULL)
			continue;
		if (!kith_vouch_read(&e->delegation, &scope)) /* an older log lacks the record */
			scope = (struct kith_vouching){
				.flags = e->kind == KITH_SIGNED_RENEWER ? 0 : KITH_VOUCH_VOUCHES,
				.name = "?",
				.until = e->cert.not_after};
		add_signer(s, &e->id, &scope);
	}
}

static void explain(struct kith_cli *c, struct kith_reply *progress,
		    const struct kith_unlisted *unlisted, const char *id, uint32_t grace_until_s)
{
	char date[KITH_DATE_TEXT], names[KITH_ROTATION_NAMES_TEXT];

	kith_cli_say(c, "The cluster key is %s.", id);
	if (*kith_rotation_names(progress, "absent", names) != '\0')
		kith_cli_say(c, "Absent: %s", names);
	if (kith_reply_bool(progress->root, "may_be_cut_off", false))
		fprintf(c->err,
			"kith: warning: many hosts of tickets have failed, and still have the "
			"former key\n"
			"      If they run behind a cut, they %s when it ends; see kith members.\n",
			grace_until_s != 0 ? "get the new key" : "need a new ticket");
	kith_unlisted_say(c, unlisted);
	if (grace_until_s != 0)
		kith_cli_say(c,
			     "Until %s, a host with the former key and a valid certificate gets "
			     "the new key.\n"
			     "  To end that: kith key rotate --end-grace",
			     kith_admit_date(grace_until_s, date));
	else
		kith_cli_say(c, "A host or a ticket with a former key now needs a new file.");
	kith_cli_say(c, "Other authority and pool files need the key too:\n"
			"  for a pool, repeat kith authority pool NAME with its former options\n"
			"  otherwise: kith key copy THIS.authority --authority OTHER");
}

enum kith_exit kith_rotation_report(struct kith_cli *c, const struct kith_signer *known,
				    struct kith_reply *progress, const struct kith_announcement *a,
				    const uint8_t key[KITH_KEY_LEN])
{
	struct kith_value_walk walk =
		kith_value_walk(kith_reply_get(progress->root, "absent.names"));
	const struct kith_unlisted_search search = {
		.signer = known, .log = &known->log, .author = &known->chain.own};
	struct kith_unlisted unlisted = {.all = NULL};
	char id[KITH_KEY_ID_TEXT];
	struct kith_answer answer;
	struct kith_value name;

	kith_key_id(key, id);
	if (kith_unlisted_ask(c, search, &unlisted) != KITH_EXIT_YES) {
		kith_unlisted_fini(&unlisted);
		c->failure.outcome = "done";
		return kith_cli_append(c, "; the cluster key is now %s", id);
	}
	explain(c, progress, &unlisted, id, a->keys[1].grace_until_s);
	kith_answer_init(&answer, true);
	kith_answer_text(&answer, "id", id);
	if (a->keys[1].grace_until_s != 0)
		kith_answer_time(&answer, "grace_until", a->keys[1].grace_until_s);
	else
		kith_answer_text(&answer, "grace_until", NULL);
	kith_write_key_u64(&answer.w, "confirmed",
			   kith_reply_uint(progress->root, "confirmed.count", 0));
	kith_write_key_u64(&answer.w, "absent_count",
			   kith_reply_uint(progress->root, "absent.count", 0));
	kith_write_key_array(&answer.w, "absent");
	while (kith_value_next(&walk, &name))
		kith_write_text(&answer.w, kith_reply_word(progress, name, "?"));
	kith_write_end(&answer.w);
	kith_unlisted_write(&unlisted, &answer);
	kith_unlisted_fini(&unlisted);
	kith_write_key_array(&answer.w, "signers");
	list_signers(&(struct signers){.c = c, .answer = &answer}, known);
	kith_write_end(&answer.w);
	if (c->json)
		return kith_answer_print(&answer, c);
	kith_buf_fini(&answer.buf);
	return KITH_EXIT_YES;
}
