/* SPDX-License-Identifier: ISC */
#include "agent/ticket.h"
#include "files/machine.h"
#include "files/keyring.h"
#include "files/ticket_name.h"
#include "host/clock.h"
#include "host/identity.h"
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int kith_agent_file_error(enum kith_file_result result)
{
	switch (result) {
	case KITH_FILE_OK:
		return 0;
	case KITH_FILE_ABSENT:
		return KITH_ENOTFOUND;
	case KITH_FILE_BAD:
		return KITH_EMALFORMED;
	case KITH_FILE_BUSY:
		return KITH_ESTATE;
	default:
		return KITH_ESYSTEM;
	}
}

static int explain(struct kith_report *r, int result, const char *problem)
{
	kith_report_add(r, NULL, 0, "the ticket %s", problem);
	return result;
}

static bool read_delegation(const struct kith_idfile *f, int i, struct kith_vouching *v)
{
	return i >= 0 &&
	       kith_vouching_read(f->vouchings[i].bytes, f->vouchings[i].len, v, NULL) == 0;
}

/* Returns the latest end that every delegation allows, in unix seconds. */
static uint32_t latest_end_s(const struct kith_idfile *f, int64_t unix_s)
{
	uint32_t end_s = UINT32_MAX;
	struct kith_vouching v;

	for (int i = 0; i < f->vouching_count && read_delegation(f, i, &v); i++) {
		const int64_t longest_s = unix_s + v.hours * INT64_C(3600);

		if (v.hours > 0 && longest_s < end_s)
			end_s = (uint32_t)longest_s;
		if (v.until < end_s)
			end_s = v.until;
	}
	return end_s;
}

/* Authorities and keys can both be replaced, so one in common suffices. */
static bool is_same_cluster(const struct kith_idfile *a, const struct kith_idfile *b)
{
	bool is_same = memcmp(a->authorities[0], b->authorities[0], KITH_KEY_LEN) == 0;

	for (int i = 0; i < a->cluster_key_count; i++)
		is_same |= memcmp(a->cluster_keys[i], b->cluster_keys[0], KITH_KEY_LEN) == 0;
	return is_same && strcmp(a->cluster, b->cluster) == 0;
}

/* An image brings its old ticket to every start, which must not undo a renewal or a new key. */
static int supersedes(struct kith_idfile *f, const struct kith_vouching *v,
		      const struct kith_certificate *cert, const struct kith_idfile *installed,
		      struct kith_report *r)
{
	struct kith_certificate old_cert;
	struct kith_vouching old;

	if (!is_same_cluster(installed, f))
		return explain(r, KITH_EMALFORMED,
			       "is for another cluster; use an empty state_dir");
	if (!read_delegation(installed, installed->vouching_count - 1, &old) ||
	    (old.flags & KITH_VOUCH_TICKET) == 0)
		return explain(r, 0, "is ignored, because the member was admitted by name");
	if (kith_certificate_read(installed->certificate, installed->certificate_len, &old_cert) !=
	    0)
		old_cert.not_after = 0;
	if (v->until < (old.flags == KITH_VOUCH_POOL ? old_cert.not_after : old.until))
		return explain(r, 0, "is ignored, because the installed ticket lasts longer");
	if (memcmp(v->key, old.key, sizeof old.key) != 0)
		return 1;
	memcpy(f->cluster_keys, installed->cluster_keys, sizeof f->cluster_keys);
	f->cluster_key_count = installed->cluster_key_count;
	return cert->not_after > old_cert.not_after;
}

static int sign(struct kith_idfile *f, const char *name, const struct kith_idfile *installed,
		struct kith_report *r)
{
	const int64_t unix_ms = kith_clock_unix_ms();
	struct kith_certificate cert = {.serial = (uint64_t)unix_ms,
					.not_after = latest_end_s(f, unix_ms / 1000)};
	uint8_t key[KITH_KEY_LEN];
	struct kith_vouching v;
	struct kith_mid mid;
	int result;

	if (!read_delegation(f, f->vouching_count - 1, &v) ||
	    kith_identity_public(f->ticket, key, NULL) != 0 ||
	    memcmp(key, v.key, sizeof key) != 0 ||
	    kith_identity_public(installed->identity, cert.identity, &mid) != 0)
		return explain(r, KITH_EMALFORMED, "is damaged; use the output of kith ticket");
	result = installed->certificate_len > 0 ? supersedes(f, &v, &cert, installed, r) : 1;
	if (result != 1)
		return result;
	if (cert.not_after <= unix_ms / 1000)
		return explain(r, KITH_EEXPIRED,
			       "has expired; ask for a new one, or set the clock");
	kith_ticket_name(&v, &mid, f->name);
	if (name == NULL)
		name = kith_ticket_allows(installed->name, &v) ? installed->name : f->name;
	if (!kith_ticket_allows(name, &v) || name[strlen(name) - 1] == '.') {
		kith_report_add(r, "name", 0, "'%.80s' does not fit the ticket: use a name like %s",
				name, v.name);
		return KITH_EINVAL;
	}
	snprintf(cert.name, sizeof cert.name, "%s", name);
	snprintf(cert.zone, sizeof cert.zone, "%s", v.zone);
	snprintf(cert.roles, sizeof cert.roles, "%s", v.services);
	cert.rights = v.rights & (KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_EXTERNAL);
	if (v.services[0] != '\0')
		cert.rights |= KITH_RIGHT_SERVICE;
	f->certificate_len = sizeof f->certificate;
	if (kith_certificate_sign(&cert, f->ticket, f->cluster, f->certificate,
				  &f->certificate_len) != 0)
		return explain(r, KITH_EMALFORMED, "has an invalid scope; ask for a new one");
	memcpy(f->name, cert.name, sizeof f->name);
	memcpy(f->identity, installed->identity, sizeof f->identity);
	explicit_bzero(f->ticket, sizeof f->ticket);
	f->has_identity = true;
	f->has_ticket = false;
	return 1;
}

int kith_agent_ticket_use_on_copy(struct kith_idfile *f, const char *name,
				  const struct kith_state *state, struct kith_report *r)
{
	struct kith_idfile old = {.certificate_len = 0}, fresh = {.certificate_len = 0};
	enum kith_file_result found = KITH_FILE_ABSENT;
	char path[KITH_FORMER_PATH_MAX];
	struct kith_vouching v;
	struct kith_mid mid;
	int result = 0;

	kith_clock_entropy(fresh.identity, sizeof fresh.identity);
	if (kith_machine_differs(state) &&
	    kith_idfile_read(kith_state_path(state, KITH_STATE_JOIN, path), &old, r) ==
		    KITH_FILE_OK &&
	    is_same_cluster(&old, f) && read_delegation(&old, old.vouching_count - 1, &v) &&
	    (v.flags & KITH_VOUCH_TICKET) != 0)
		result = sign(f, name, &fresh, r);
	if (result == 1)
		found = kith_state_identity_read(state, old.identity, r);
	if (found == KITH_FILE_OK && kith_identity_public(old.identity, NULL, &mid) == 0)
		found = kith_machine_set_aside(state, &mid, path, r);
	kith_idfile_wipe(&old);
	kith_idfile_wipe(&fresh);
	if (found != KITH_FILE_OK && found != KITH_FILE_ABSENT)
		return kith_agent_file_error(found);
	return result == KITH_EEXPIRED ? 0 : result;
}

int kith_agent_ticket_use(struct kith_idfile *f, const char *name, const struct kith_state *state,
			  struct kith_report *r)
{
	struct kith_idfile installed = {.certificate_len = 0};
	enum kith_file_result found;
	char path[KITH_PATH_MAX];
	bool has_identity;
	int result;

	if (access(kith_state_path(state, KITH_STATE_JOIN, path), F_OK) == 0)
		found = kith_identity_read(&installed, path, state, &has_identity, r);
	else
		found = kith_state_identity_read(state, installed.identity, r);
	if (found == KITH_FILE_ABSENT) {
		kith_clock_entropy(installed.identity, sizeof installed.identity);
		found = KITH_FILE_OK;
	}
	result =
		found == KITH_FILE_OK ? sign(f, name, &installed, r) : kith_agent_file_error(found);
	if (result == 1 && installed.certificate_len > 0)
		(void)kith_keyring_merge(state->path, &installed, true, f);
	kith_idfile_wipe(&installed);
	return result;
}
