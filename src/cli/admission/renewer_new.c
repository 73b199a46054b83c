/* SPDX-License-Identifier: ISC */
#include "cli/admission/renewer_new.h"

#include "base/text.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/file/vouch.h"
#include "cli/admission/signer/former_scope.h"
#include "cli/admission/signer/gate.h"
#include "cli/common/answer.h"

#include <string.h>

static enum kith_exit print(struct kith_cli *c, const struct kith_authority_file *f,
			    const struct kith_vouching *scope, kith_limit_set widened)
{
	char text[KITH_IDFILE_TEXT_MAX], id_text[KITH_ID_TEXT], date[KITH_DATE_TEXT];
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_answer an;
	uint8_t id[16];

	(void)kith_authority_print(f, text);
	kith_authority_id(id, scope->key);
	kith_hex_write(id, sizeof(id), id_text);
	kith_admit_protect_output(c);
	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "id", id_text);
		kith_answer_time(&an, "until", scope->until);
		kith_limits_write(widened, &an);
		kith_answer_text(&an, "renewer_file", text);
		got = kith_answer_print(&an, c);
	} else {
		fputs(text, c->out);
	}
	kith_wipe(text, sizeof(text));
	kith_cli_say(c, "renewer %s may extend certificates until %s", id_text,
		     kith_admit_date(scope->until, date));
	kith_limits_print(c, scope);
	kith_cli_say(c, "Keep the file secret: it can sign certificates. On a member: kith renew "
			"--install FILE");
	return got;
}

/* The file gets no cluster key, so it needs no update when that key is replaced. */
enum kith_exit kith_renewer_sign(struct kith_cli *c, const struct kith_signer *parent,
				 struct kith_new_renewer *r, struct kith_authority_file *f)
{
	struct kith_vouching *scope = &r->scope, former;
	const struct kith_grant grant = {.scope = scope, .renewer = r->name};
	struct kith_idfile path;
	enum kith_exit got;

	memset(f, 0, sizeof(*f));
	got = kith_admit_key(c, f->seed);
	scope->flags = 0;
	if ((scope->rights & KITH_RIGHT_SERVICE) != 0)
		scope->rights |= kith_vouch_own_scope(parent->file).rights & KITH_RIGHT_EXTERNAL;
	former = *scope;
	kith_former_renewer(c, parent, r->name, r->replaces, &former);
	kith_former_keep(c, r->options, "the renewer", &former, scope);
	if (got == KITH_EXIT_YES)
		got = kith_admit_identity(c, f->seed, scope->key, NULL);
	if (got == KITH_EXIT_YES)
		got = kith_gate_delegate(c, parent, &grant, &path);
	if (got == KITH_EXIT_YES) {
		r->widened = kith_limits_warn(c, "the renewer", kith_limits_of_scope(&former),
					      kith_limits_of_scope(scope));
		memcpy(f->cluster, path.cluster, sizeof(f->cluster));
		memcpy(f->anchors, path.authorities, sizeof(f->anchors));
		f->anchor_count = path.authority_count;
		memcpy(f->vouchings, path.vouchings, sizeof(f->vouchings));
		f->vouching_count = path.vouching_count;
	}
	kith_idfile_wipe(&path);
	return got;
}

enum kith_exit kith_renewer_create(struct kith_cli *c, const struct kith_signer *parent,
				   struct kith_new_renewer *r)
{
	struct kith_authority_file f;
	enum kith_exit got = kith_renewer_sign(c, parent, r, &f);

	if (got == KITH_EXIT_YES)
		got = print(c, &f, &r->scope, r->widened);
	kith_authority_wipe(&f);
	return got;
}
