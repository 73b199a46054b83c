/* SPDX-License-Identifier: ISC */
#include "cli/admission/ticket.h"

#include "base/glob.h"
#include "base/text.h"
#include "cli/admission/vouch.h"

#include <ctype.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static bool is_allowed(const char *name, const struct kith_vouching *v)
{
	return kith_name_is_valid(name, KITH_NAME_MAX) &&
	       kith_globs_match(v->name, (struct kith_bytes){(const uint8_t *)name, strlen(name)});
}

/* This host's, up to the first dot if need be, in lower case. */
static bool take_hostname(const struct kith_vouching *v, char name[KITH_NAME_MAX + 1])
{
	if (gethostname(name, KITH_NAME_MAX + 1) != 0)
		return false;
	name[KITH_NAME_MAX] = '\0';
	for (char *p = name; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	if (!is_allowed(name, v) || name[strlen(name) - 1] == '.')
		name[strcspn(name, ".")] = '\0';
	return strcmp(name, "localhost") != 0 && is_allowed(name, v);
}

/* The first pattern with eight digits of the identity for its star: a name that no other has. */
static void make_name(const struct kith_vouching *v, const struct kith_mid *mid,
		      char name[KITH_NAME_MAX + 1])
{
	const size_t len = strcspn(v->name, " ");
	char digits[2 * 4 + 1];
	struct kith_text t;
	bool has_star = false;

	kith_hex_write(mid->b, 4, digits);
	kith_text_init(&t, name, KITH_NAME_MAX + 1);
	for (size_t i = 0; i < len; i++) {
		if (v->name[i] != '*')
			kith_text_mem(&t, v->name[i] == '?' ? "0" : &v->name[i], 1);
		else if (!has_star)
			kith_text_str(&t, digits);
		has_star |= v->name[i] == '*';
	}
}

static enum kith_exit find_name(struct kith_cli *c, const char *given, const struct kith_vouching *v,
				const struct kith_mid *mid, char name[KITH_NAME_MAX + 1])
{
	if (given != NULL && !is_allowed(given, v))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "give a matching --name, or omit it to generate one",
				     "the ticket allows names like %s; %s does not match", v->name, given);
	if (given != NULL)
		memcpy(name, given, strlen(given) + 1);
	else if (!take_hostname(v, name))
		make_name(v, mid, name);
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
