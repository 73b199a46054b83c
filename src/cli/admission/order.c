/* SPDX-License-Identifier: ISC */
#include "cli/admission/order.h"

#include "cli/admission/admit_io.h"
#include "cli/admission/vouch.h"
#include "cli/common/answer.h"
#include "files/keyring.h"
#include "files/machine.h"
#include "seal/certificate.h"
#include "wire/record.h"

#include <string.h>
#include <time.h>

/* A default lifetime is drawn from 370 to 400 days, so a new certificate may end that much sooner.
 */
enum { SPREAD_S = 31 * 86400 };

/* The membership that a ticket or an identity file gives. Absent parts are zero. */
struct grant {
	struct kith_certificate cert;
	struct kith_vouching signer, pool;
	uint64_t issued_ms;
	int64_t until_s;
};

static struct grant grant_of(const struct kith_idfile *f)
{
	struct kith_record_head head = {.seq = 0};
	struct grant g = {.issued_ms = 0};

	for (unsigned i = 0; i < f->vouching_count; i++)
		if (kith_record_read(f->vouchings[i].bytes, f->vouchings[i].len, &head) == 0 &&
		    kith_vouch_read(&f->vouchings[i], &g.signer) &&
		    g.signer.flags == KITH_VOUCH_POOL)
			g.pool = g.signer;
	g.until_s = kith_cert_read(f->certificate, f->certificate_len, &g.cert) == 0
			    ? g.cert.not_after
			    : g.signer.until;
	g.issued_ms =
		g.signer.flags == KITH_VOUCH_TICKET ? head.seq * UINT64_C(1000) : g.cert.serial;
	return g;
}

static bool is_same_key(const uint8_t a[KITH_KEY_LEN], const uint8_t b[KITH_KEY_LEN])
{
	return memcmp(a, b, KITH_KEY_LEN) == 0;
}

/* Any cluster can have the same name. The files of an authority's successor keep its key. */
static bool is_same_cluster(const struct kith_idfile *a, const struct kith_idfile *b)
{
	for (unsigned i = 0; i < a->authority_count; i++)
		for (unsigned k = 0; k < b->authority_count; k++)
			if (is_same_key(a->authorities[i], b->authorities[k]))
				return strcmp(a->cluster, b->cluster) == 0;
	return false;
}

/* An earlier file loses even if it lasts longer, because it may be revoked or give former rights.
 * An expired or revoked host has nothing left to lose. */
enum kith_order kith_order_of(const char *state_dir, const struct kith_idfile *f,
			      const struct kith_idfile *installed)
{
	const struct grant new = grant_of(f), old = grant_of(installed);
	const bool is_shorter = new.until_s + (f->has_ticket ? 0 : SPREAD_S) < old.until_s;
	const uint64_t precision_ms = f->has_ticket ? 1000 : 1;

	if (!is_same_cluster(f, installed))
		return KITH_ORDER_FOREIGN;
	if (f->has_ticket ? !kith_vouch_is_of_ticket(installed)
			  : !is_same_key(new.cert.identity, old.cert.identity))
		return KITH_ORDER_UNRELATED;
	if (is_same_key(new.signer.key, old.signer.key) &&
	    (f->has_ticket || new.cert.serial == old.cert.serial))
		return KITH_ORDER_SAME;
	if (kith_state_is_revoked(state_dir) ||
	    (old.until_s <= time(NULL) && new.until_s > old.until_s))
		return KITH_ORDER_LATER;
	if (f->has_ticket && old.signer.flags == KITH_VOUCH_POOL && is_shorter &&
	    old.until_s > time(NULL) && is_same_key(new.pool.key, old.pool.key))
		return KITH_ORDER_POOLED;
	if (new.issued_ms + precision_ms <= old.issued_ms)
		return KITH_ORDER_EARLIER;
	return is_shorter ? KITH_ORDER_SHORTER : KITH_ORDER_LATER;
}

enum kith_exit kith_order_answer(struct kith_cli *c, const struct kith_install *in,
				 const struct kith_idfile *f)
{
	const struct grant g = grant_of(f);
	struct kith_answer an;

	if (!c->json)
		return KITH_EXIT_YES;
	kith_answer_init(&an, true);
	kith_answer_text(&an, "cluster", f->cluster);
	kith_answer_text(&an, "name", f->name);
	kith_answer_text(&an, "zone", g.cert.zone);
	kith_answer_time(&an, "not_after", g.cert.not_after);
	kith_answer_text(&an, "state_dir", in->state_dir);
	kith_answer_text(&an, "config_file", NULL);
	kith_answer_text(&an, "next", NULL);
	return kith_answer_print(&an, c);
}

/* A copy of a host gets a new identity (cli/admission/image.h), which has no lifetime to lose. */
static bool starts_anew(const struct kith_install *in, const char *name,
			const struct kith_idfile *installed, const struct kith_idfile *f)
{
	return f->has_ticket && grant_of(f).until_s > time(NULL) &&
	       (kith_machine_differs(&in->state) ||
		(name != NULL && strcmp(name, installed->name) != 0));
}

static enum kith_exit compare(struct kith_cli *c, const struct kith_install *in, const char *name,
			      const struct kith_idfile *installed, struct kith_idfile *f,
			      bool *is_needless)
{
	static const char hint[] = "to install it as it is: kith join --force FILE";
	const enum kith_order order = kith_order_of(in->state_dir, f, installed);
	const bool is_copy = starts_anew(in, name, installed, f);
	char old_end[KITH_DATE_TEXT], new_end[KITH_DATE_TEXT];

	kith_admit_date((uint32_t)grant_of(installed).until_s, old_end);
	kith_admit_date((uint32_t)grant_of(f).until_s, new_end);
	if (order == KITH_ORDER_SHORTER && !is_copy)
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "too_short", hint,
				     "the file would shorten this host's membership from %s to %s",
				     old_end, new_end);
	*is_needless = !is_copy && (order == KITH_ORDER_EARLIER || order == KITH_ORDER_POOLED);
	if (*is_needless) {
		kith_cli_say(c, "%s has %s, until %s; nothing changed\n  %s", installed->name,
			     order == KITH_ORDER_POOLED ? "its pool's certificate"
							: "a newer certificate",
			     old_end, hint);
		return kith_order_answer(c, in, installed);
	}
	if (order != KITH_ORDER_FOREIGN && order != KITH_ORDER_UNRELATED &&
	    !kith_keyring_merge(in->state_dir, installed,
				order != KITH_ORDER_SAME && order != KITH_ORDER_EARLIER, f))
		kith_cli_say(c,
			     "the file has a former cluster key, so this host keeps its own\n  %s",
			     hint);
	return KITH_EXIT_YES;
}

enum kith_exit kith_order_check(struct kith_cli *c, const struct kith_install *in, const char *name,
				struct kith_idfile *f, bool *is_needless)
{
	struct kith_report ignored = {0};
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_idfile installed;
	char path[KITH_PATH_MAX];

	*is_needless = false;
	if (kith_place_become_owner(in->state_dir) != 0)
		return KITH_EXIT_YES; /* the installation creates the directory, or reports this */
	if (kith_idfile_read(kith_state_path(&in->state, KITH_STATE_JOIN, path), &installed,
			     &ignored) == KITH_FILE_OK)
		got = compare(c, in, name, &installed, f, is_needless);
	kith_place_return();
	kith_idfile_wipe(&installed);
	kith_report_clear(&ignored);
	return got;
}
