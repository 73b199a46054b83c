/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/hubs.h"

#include "base/shell.h"
#include "base/text.h"
#include "seal/hubs.h"

static struct kith_mid signer_of(const struct kith_hub_list *l)
{
	struct kith_mid id;

	kith_authority_id(id.b, l->bytes + KITH_HUB_LIST_SIGNER_AT);
	return id;
}

bool kith_signer_owns_hubs(const struct kith_signer *s, const struct kith_hub_list *l)
{
	const struct kith_mid signer = signer_of(l);

	return l->len > 0 && kith_same_id(&signer, &s->chain.own);
}

static bool is_in_force(const struct kith_signer *s, const struct kith_hub_list *l)
{
	const struct kith_mid signer = signer_of(l);

	return l->len > 0 && kith_chain_is_first_or_heir(&s->chain, signer) &&
	       !kith_reply_bool(kith_vouch_find(&s->known, &signer), "retired", false);
}

/* A stolen hub must not be able to invent this list. */
struct kith_hub_list kith_signer_read_hubs(const struct kith_signer *s, struct kith_reply *r)
{
	const char *hex = kith_reply_text(r, r->root, "list", "");
	const size_t len = strlen(hex) / 2;
	uint8_t bytes[KITH_HUB_LIST_MAX];
	struct kith_hub_list l;

	if (len <= sizeof(bytes) && kith_hex_read(hex, bytes, len) == 0 &&
	    kith_hub_list_read(&l, (struct kith_bytes){bytes, len}) && is_in_force(s, &l) &&
	    kith_hub_list_verify(&l, &s->chain.cid))
		return l;
	return (struct kith_hub_list){.len = 0};
}

uint64_t kith_signer_filed_hubs_number(const struct kith_signer *s)
{
	const struct kith_hub_list *l = &s->file->hubs;

	return kith_signer_owns_hubs(s, l) || is_in_force(s, l) ? kith_hub_list_number(l) : 0;
}

void kith_signer_warn_of_older_hubs(const struct kith_cli *c, const struct kith_signer *s)
{
	char filed[KITH_HUB_TEXT_MAX + 1], current[KITH_HUB_TEXT_MAX + 1],
		word[KITH_SHELL_WORD_MAX];
	struct kith_cli loud = {.err = c->err};

	if (kith_hub_list_number(&s->hubs) <= kith_signer_filed_hubs_number(s) ||
	    strcmp(kith_hub_list_text(&s->file->hubs, filed),
		   kith_hub_list_text(&s->hubs, current)) == 0)
		return;
	kith_cli_say(&loud,
		     "kith: warning: %s has %s hubs, so a new host may not find the cluster at %s\n"
		     "      Update the file through the same member, then repeat this command:\n"
		     "      kith authority seeds --mesh partial%s",
		     s->file->path, *filed != '\0' ? "outdated" : "no signed", current,
		     kith_shell_word(" --authority ", s->file->path, word));
}
