/* SPDX-License-Identifier: ISC */
#include "cli/admission/current_key.h"

#include "base/shell.h"
#include "base/text.h"
#include "cli/admission/delivery.h"
#include "cli/admission/vouch.h"

#include <string.h>

void kith_key_id(const uint8_t key[KITH_KEY_LEN], char out[KITH_KEY_ID_TEXT])
{
	const struct kith_bytes part = {key, KITH_KEY_LEN};
	uint8_t id[KITH_KEY_ID_LEN];

	kith_hash(id, sizeof(id), KITH_LABEL_GATE_HINT, NULL, 0, &part, 1);
	kith_hex_write(id, sizeof(id), out);
}

int kith_current_key_place(struct kith_reply *authorities, const uint8_t key[KITH_KEY_LEN])
{
	struct kith_value_walk walk =
		kith_value_walk(kith_reply_get(authorities->root, "cluster_keys"));
	char id[KITH_KEY_ID_TEXT];
	struct kith_value listed;

	kith_key_id(key, id);
	for (int place = 0; kith_value_next(&walk, &listed); place++)
		if (strcmp(kith_reply_word(authorities, listed, ""), id) == 0)
			return place;
	return -1;
}

enum kith_exit kith_current_key_refuse(struct kith_cli *c, const struct kith_authority_file *f)
{
	char word[KITH_SHELL_WORD_MAX], hint[sizeof(word) + 200];

	snprintf(hint, sizeof(hint),
		 "finish the change of the key, or take the keys from a current authority file or "
		 "a\n"
		 "member's cluster.join: kith key copy FILE%s",
		 kith_shell_word(" --authority ", f->path, word));
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "outdated_key", hint,
			     "%s has other cluster keys than kithd", f->path);
}

static bool is_listed(struct kith_reply *authorities, const struct kith_mid *id)
{
	char hex[KITH_ID_TEXT];

	kith_hex_write(id->b, sizeof(id->b), hex);
	return *kith_reply_text(authorities, kith_vouch_find(authorities, hex), "id", "") != '\0';
}

static bool is_same_cluster(struct kith_cli *c, struct kith_reply *authorities,
			    const struct kith_authority_file *f)
{
	struct kith_mid id;

	for (int i = 0; i < f->anchor_count; i++) {
		kith_authority_id(id.b, f->anchors[i]);
		if (is_listed(authorities, &id))
			return true;
	}
	return kith_admit_authority_id(c, f, &id) == KITH_EXIT_YES && is_listed(authorities, &id);
}

/* A further key may also be the next one, which tickets can bring to their hosts first. */
static void warn_of_further_keys(struct kith_cli *c, struct kith_reply *authorities,
				 const struct kith_authority_file *f)
{
	char id[KITH_KEY_ID_TEXT];

	for (int i = 1; i < f->cluster_key_count; i++) {
		kith_key_id(f->cluster_keys[i], id);
		if (kith_current_key_place(authorities, f->cluster_keys[i]) < 0)
			kith_cli_say(c,
				     "warning: kithd does not accept the cluster key %s; if it is "
				     "a former key, drop it from %s",
				     id, f->path);
	}
}

enum kith_exit kith_current_key_check(struct kith_cli *c, const struct kith_authority_file *f)
{
	struct kith_cli unreported = *c;
	bool is_outdated = false;
	struct kith_reply r;

	kith_reply_init(&r);
	if (kith_vouch_ask(&unreported, NULL, &r) == KITH_EXIT_YES &&
	    kith_value_count(kith_reply_get(r.root, "cluster_keys")) > 0 &&
	    is_same_cluster(&unreported, &r, f)) {
		is_outdated = kith_current_key_place(&r, f->cluster_keys[0]) < 0;
		warn_of_further_keys(c, &r, f);
	}
	kith_reply_fini(&r);
	return is_outdated ? kith_current_key_refuse(c, f) : KITH_EXIT_YES;
}
