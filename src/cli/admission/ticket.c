/* SPDX-License-Identifier: ISC */
#include "cli/admission/ticket.h"

#include "base/text.h"
#include "cli/admission/admit_io.h"
#include "cli/admission/delivery.h"
#include "cli/admission/order.h"
#include "cli/admission/vouch.h"
#include "files/ticket_name.h"

#include <ctype.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* This host's, up to the first dot if need be, in lower case. */
static bool take_hostname(const struct kith_vouching *v, char name[KITH_NAME_MAX + 1])
{
	if (gethostname(name, KITH_NAME_MAX + 1) != 0)
		return false;
	name[KITH_NAME_MAX] = '\0';
	for (char *p = name; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	if (!kith_ticket_allows(name, v) || name[strlen(name) - 1] == '.')
		name[strcspn(name, ".")] = '\0';
	return strcmp(name, "localhost") != 0 && kith_ticket_allows(name, v);
}

static enum kith_exit find_name(struct kith_cli *c, const char *given, const struct kith_vouching *v,
				const struct kith_mid *mid, char name[KITH_NAME_MAX + 1])
{
	if (given != NULL && !kith_ticket_allows(given, v))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "give a matching --name, or omit it to generate one",
				     "the ticket allows names like %s; %s does not match", v->name, given);
	if (given != NULL)
		memcpy(name, given, strlen(given) + 1);
	else if (!take_hostname(v, name))
		kith_ticket_name(v, mid, name);
	return kith_admit_check_dots(c, name);
}

/* The ticket as the authority that it is to this host. */
static void as_authority(const struct kith_idfile *f, struct kith_authority_file *a)
{
	memset(a, 0, sizeof(*a));
	memcpy(a->cluster, f->cluster, sizeof(a->cluster));
	memcpy(a->seed, f->ticket, sizeof(a->seed));
	memcpy(a->cluster_keys, f->cluster_keys, sizeof(a->cluster_keys));
	a->cluster_key_count = f->cluster_key_count;
	memcpy(a->seeds, f->seeds, sizeof(a->seeds));
	a->seed_count = f->seed_count;
	memcpy(a->anchors, f->authorities, sizeof(a->anchors));
	a->anchor_count = f->authority_count;
	memcpy(a->vouchings, f->vouchings, sizeof(a->vouchings));
	a->vouching_count = f->vouching_count;
}

enum kith_exit kith_ticket_use(struct kith_cli *c, const char *name, const uint8_t *identity,
			       struct kith_idfile *f)
{
	struct kith_admit m = {.days = KITH_ADMIT_DAYS_MAX};
	struct kith_authority_file ticket;
	char made[KITH_NAME_MAX + 1];
	uint8_t seed[KITH_KEY_LEN];
	struct kith_vouching v;
	struct kith_mid mid;
	uint32_t not_after;
	enum kith_exit got;

	if (f->vouching_count == 0 || !kith_vouch_read(&f->vouchings[f->vouching_count - 1], &v))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file",
				     "use the file that kith ticket printed, unchanged",
				     "the ticket has no valid delegation from an authority");
	if ((int64_t)v.until <= (int64_t)time(NULL))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "ticket_expired", "ask for a new one: kith ticket",
				     "the ticket has expired, or this host's clock is wrong");
	got = identity == NULL ? kith_admit_key(c, seed) : KITH_EXIT_YES;
	if (identity != NULL)
		memcpy(seed, identity, sizeof(seed));
	if (got == KITH_EXIT_YES)
		got = kith_admit_identity(c, seed, m.identity, &mid);
	if (got == KITH_EXIT_YES)
		got = find_name(c, name, &v, &mid, made);
	if (got == KITH_EXIT_YES) {
		m.name = made;
		m.zone = v.zone;
		m.services = v.services;
		m.external = (v.rights & KITH_RIGHT_EXTERNAL) != 0;
		m.withheld = (uint8_t)~v.rights;
		as_authority(f, &ticket);
		got = kith_admit_member(c, &ticket, &m, f, &not_after);
		kith_authority_wipe(&ticket);
	}
	if (got == KITH_EXIT_YES && identity == NULL) {
		f->has_identity = true;
		memcpy(f->identity, seed, sizeof(seed));
	}
	kith_wipe(seed, sizeof(seed));
	return got;
}

/* --- a running member ------------------------------------------------------------------------ */

static bool has_cluster_key(const struct kith_idfile *f, const uint8_t key[KITH_KEY_LEN])
{
	for (unsigned i = 0; i < f->cluster_key_count; i++)
		if (memcmp(f->cluster_keys[i], key, KITH_KEY_LEN) == 0)
			return true;
	return false;
}

/* Only the certificate changes while the member runs. */
static enum kith_exit check_change(struct kith_cli *c, const struct kith_install *in,
				   const struct kith_idfile *installed, const struct kith_idfile *f)
{
	struct kith_certificate old, new;
	const char *other = NULL;

	if (strcmp(installed->cluster, f->cluster) != 0 || !has_cluster_key(installed, f->cluster_keys[0]))
		other = "cluster key";
	else if (kith_cert_read(installed->certificate, installed->certificate_len, &old) != 0 ||
		 kith_cert_read(f->certificate, f->certificate_len, &new) != 0 ||
		 strcmp(old.name, new.name) != 0 || strcmp(old.zone, new.zone) != 0)
		other = "name or zone";
	if (other == NULL)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "busy", kith_install_stop_hint(in),
			     "the ticket gives this host another %s, which needs a restart", other);
}

static enum kith_exit deliver(struct kith_cli *c, const struct kith_idfile *f, struct kith_delivery *d)
{
	enum kith_exit got = KITH_EXIT_YES;
	char id[KITH_ID_TEXT];
	struct kith_mid mid;

	kith_mid_make(&mid, d->member.cert.identity);
	kith_hex_write(mid.b, sizeof(mid.b), id);
	got = kith_delivery_find(c, id, &d->member);
	kith_delivery_set(d, f);
	for (unsigned i = 0; got == KITH_EXIT_YES && i < f->vouching_count; i++)
		got = kith_vouch_tell(c, &f->vouchings[i]);
	if (got == KITH_EXIT_YES)
		got = kith_delivery_send(c, d);
	if (got == KITH_EXIT_YES)
		got = kith_delivery_await(c, d, 1);
	if (got == KITH_EXIT_YES && !d->has_arrived)
		return kith_cli_fail(c, KITH_EXIT_TIMEOUT, "timeout", "see kith status",
				     "%s has not stored its new certificate", f->name);
	return got;
}

static enum kith_exit rewrite(struct kith_cli *c, const struct kith_install *in,
			      const struct kith_idfile *f)
{
	const int error = kith_place_become_owner(in->state_dir);
	struct kith_report report = {0};
	enum kith_exit got = KITH_EXIT_YES;
	enum kith_file_result result;
	char path[KITH_PATH_MAX];

	if (error != 0)
		return kith_cli_fail_errno(c, error, NULL, "cannot write as the owner of %s", in->state_dir);
	result = kith_idfile_write(kith_state_path(&in->state, KITH_STATE_JOIN, path), 0, f, &report);
	kith_place_return();
	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, path, NULL);
	kith_report_clear(&report);
	return got;
}

/* An embedded member follows its identity file. The old file returns unless the member confirms. */
static enum kith_exit deliver_by_file(struct kith_cli *c, const struct kith_install *in,
				      const struct kith_idfile *installed, const struct kith_idfile *f)
{
	struct kith_idfile next = *installed;
	enum kith_exit got;

	memcpy(next.certificate, f->certificate, sizeof(next.certificate));
	next.certificate_len = f->certificate_len;
	memcpy(next.vouchings, f->vouchings, sizeof(next.vouchings));
	next.vouching_count = f->vouching_count;
	got = rewrite(c, in, &next);
	kith_idfile_wipe(&next);
	if (got != KITH_EXIT_YES)
		return got;
	got = kith_install_await(c, in->state_dir, f, KITH_RECEIPT_CERTIFICATE);
	if (got != KITH_EXIT_YES)
		(void)rewrite(c, in, installed);
	return got;
}

/* The member has stored the certificate. The next start also needs the new ticket's seeds. */
static void store_seeds(const struct kith_install *in, const char *path, const struct kith_idfile *f)
{
	struct kith_report report = {0};
	struct kith_idfile installed;

	if (f->seed_count > 0 &&
	    kith_place_read_installed(in->state_dir, &installed, &report) == KITH_FILE_OK &&
	    kith_place_become_owner(in->state_dir) == 0) {
		memcpy(installed.seeds, f->seeds, sizeof(installed.seeds));
		installed.seed_count = f->seed_count;
		(void)!kith_idfile_write(path, 0, &installed, &report); /* the old seeds stay otherwise */
		kith_place_return();
	}
	kith_idfile_wipe(&installed);
	kith_report_clear(&report);
}

static enum kith_exit report_rollover(struct kith_cli *c, const struct kith_install *in,
				      const struct kith_idfile *f, const struct kith_certificate *cert)
{
	char date[KITH_DATE_TEXT];

	kith_cli_say(c, "%s has taken the ticket, and is a member until %s", f->name,
		     kith_admit_date(cert->not_after, date));
	return kith_order_answer(c, in, f);
}

enum kith_exit kith_ticket_roll_over(struct kith_cli *c, struct kith_install *in, const char *name,
				     struct kith_idfile *f)
{
	const struct kith_failure busy = c->failure;
	struct kith_delivery d = {.has_arrived = false};
	struct kith_idfile installed = {.seed_count = 0};
	struct kith_report report = {0};
	enum kith_exit got = busy.exit;
	uint8_t seed[KITH_KEY_LEN];
	char path[KITH_PATH_MAX];
	bool has_identity = false;

	kith_state_path(&in->state, KITH_STATE_JOIN, path);
	if (kith_place_read_installed(in->state_dir, &installed, &report) == KITH_FILE_OK &&
	    kith_vouch_is_of_ticket(&installed) &&
	    kith_install_identity(in, c, seed, &has_identity) == KITH_EXIT_YES && has_identity) {
		memset(&c->failure, 0, sizeof(c->failure));
		got = kith_ticket_use(c, name != NULL ? name : installed.name, seed, f);
	}
	if (got == KITH_EXIT_YES)
		got = check_change(c, in, &installed, f);
	if (got == KITH_EXIT_YES) {
		kith_delivery_set(&d, f);
		got = kith_receipt_holder(in->state_dir) == KITH_HOLDER_EMBEDDED
			      ? deliver_by_file(c, in, &installed, f)
			      : deliver(c, f, &d);
	}
	if (got == KITH_EXIT_YES) {
		store_seeds(in, path, f);
		got = report_rollover(c, in, f, &d.member.cert);
	}
	kith_wipe(seed, sizeof(seed));
	kith_idfile_wipe(&installed);
	kith_report_clear(&report);
	return got;
}
