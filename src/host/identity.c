/* SPDX-License-Identifier: ISC */
#include "host/identity.h"
#include "base/shell.h"
#include "files/epoch.h"
#include "files/machine.h"
#include "host/clock.h"
#include "host/snapshot.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* If the file and the state directory both have an identity, they must agree. */
static enum kith_file_result find_identity(struct kith_idfile *id, const struct kith_state *state,
					   const char *path, bool *is_installed,
					   struct kith_report *r)
{
	uint8_t seed[KITH_KEY_LEN];
	enum kith_file_result result = kith_state_identity_read(state, seed, r);
	enum kith_file_result verdict = KITH_FILE_OK;

	*is_installed = result == KITH_FILE_OK;
	if (result != KITH_FILE_OK && result != KITH_FILE_ABSENT) {
		verdict = result;
	} else if (result == KITH_FILE_ABSENT && !id->has_identity) {
		kith_report_add(
			r, path, 0,
			"the file needs an existing identity (admit --key), but %s has none; use "
			"it on the host that made the key, or add the former file's identity line",
			state->path);
		verdict = KITH_FILE_BAD;
	} else if (result == KITH_FILE_OK && id->has_identity &&
		   memcmp(seed, id->identity, sizeof seed) != 0) {
		kith_report_add(
			r, path, 0,
			"its identity is not the one in %s; choose another state directory with "
			"--state, or install the file with kith join FILE",
			state->path);
		verdict = KITH_FILE_BAD;
	} else if (result == KITH_FILE_OK) {
		memcpy(id->identity, seed, sizeof seed);
		id->has_identity = true;
	}
	explicit_bzero(seed, sizeof seed);
	return verdict;
}

/* The operator may have replaced the identity file since, even with one of another authority. */
static bool supersedes(const struct kith_idfile *renewal, const struct kith_idfile *id)
{
	struct kith_certificate old, new;

	return strcmp(renewal->cluster, id->cluster) == 0 &&
	       memcmp(renewal->authorities[0], id->authorities[0], KITH_KEY_LEN) == 0 &&
	       kith_certificate_read(id->certificate, id->certificate_len, &old) == 0 &&
	       kith_certificate_read(renewal->certificate, renewal->certificate_len, &new) == 0 &&
	       memcmp(old.identity, new.identity, sizeof old.identity) == 0 &&
	       new.serial > old.serial;
}

/* An unusable file is ignored: the cluster delivers the renewal again. */
void kith_identity_apply_renewal(struct kith_idfile *id, const struct kith_state *state)
{
	struct kith_report ignored = {0};
	struct kith_idfile renewal;
	char path[KITH_PATH_MAX];

	kith_state_path(state, KITH_STATE_CERTIFICATE, path);
	if (kith_idfile_read_renewal(path, &renewal, &ignored) == KITH_FILE_OK &&
	    supersedes(&renewal, id))
		kith_idfile_renew(id, &renewal);
	kith_report_clear(&ignored);
}

bool kith_identity_is_of_ticket(const struct kith_idfile *id)
{
	const int last = id->vouching_count - 1;
	struct kith_vouching v;

	return last >= 0 &&
	       kith_vouching_read(id->vouchings[last].bytes, id->vouchings[last].len, &v, NULL) ==
		       0 &&
	       (v.flags & KITH_VOUCH_TICKET) != 0;
}

void kith_identity_note_machine(const struct kith_idfile *id, const struct kith_state *state)
{
	struct kith_machine_marks here = kith_machine_here(), recorded;
	struct kith_report ignored = {0};

	if (kith_identity_is_of_ticket(id) && here.is_known &&
	    kith_machine_read(state, &recorded, &ignored) == KITH_FILE_OK &&
	    !kith_machine_differs(&recorded, &here)) {
		here.marks[KITH_MARK_HAS_RUN] = 1;
		if (here.marks[KITH_MARK_HARDWARE] == 0)
			here.marks[KITH_MARK_HARDWARE] = recorded.marks[KITH_MARK_HARDWARE];
		if (memcmp(here.marks, recorded.marks, sizeof here.marks) != 0)
			(void)kith_machine_write(state, &here, &ignored);
	}
	kith_report_clear(&ignored);
}

/* The marks of kith join alone prove nothing here, because it may run outside the member's
 * container. */
static enum kith_file_result refuse_copy(const char *name, const struct kith_state *state,
					 struct kith_report *r)
{
	const struct kith_machine_marks here = kith_machine_here();
	struct kith_machine_marks recorded;
	const enum kith_file_result result = kith_machine_read(state, &recorded, r);

	if (result != KITH_FILE_OK || !kith_machine_differs(&recorded, &here) ||
	    (recorded.marks[KITH_MARK_HAS_RUN] | recorded.marks[KITH_MARK_IS_COPY]) == 0)
		return result;
	kith_report_add(r, state->path, 0,
			"this is a copy of %s from another machine; give it an identity with a "
			"valid ticket, or, if the original is gone, remove %s/" KITH_STATE_MACHINE,
			name, state->path);
	return KITH_FILE_BAD;
}

enum kith_file_result kith_identity_read(struct kith_idfile *id, const char *path,
					 const struct kith_state *state, bool *is_installed,
					 struct kith_report *r)
{
	enum kith_file_result result = kith_idfile_read(path, id, r);

	if (result == KITH_FILE_ABSENT)
		kith_report_add(
			r, path, 0,
			"there is no identity file; install the one that kith admit printed: "
			"kith join FILE (a new cluster: kith init NAME; a trial: kithd --dev)");
	if (result != KITH_FILE_OK)
		return result;
	if (id->has_ticket) {
		kith_report_add(
			r, path, 0,
			"this is a ticket, not an identity file; install it with kith join FILE");
		return KITH_FILE_BAD;
	}
	if (kith_state_has_left(state->path)) {
		char word[KITH_SHELL_WORD_MAX];

		kith_report_add(r, state->path, 0,
				"this host has left the cluster permanently; to let it rejoin: "
				"kith leave --undo --state %s",
				kith_shell_word("", state->path, word));
		return KITH_FILE_BAD;
	}
	kith_identity_apply_renewal(id, state);
	if (kith_identity_is_of_ticket(id))
		result = refuse_copy(id->name, state, r);
	return result == KITH_FILE_OK ? find_identity(id, state, path, is_installed, r) : result;
}

/* An embedded member gets only the first line of an error, and the cure comes last. */
static void add_as_one_line(struct kith_report *r, const char *lines)
{
	char joined[1024] = "";

	for (const char *end; (end = strchr(lines, '\n')) != NULL; lines = end + 1) {
		const size_t len = strlen(joined);

		snprintf(joined + len, sizeof(joined) - len, "%s%.*s", len > 0 ? "; " : "",
			 (int)(end - lines), lines);
	}
	kith_report_add(r, NULL, 0, "%s", joined);
}

/* An installed identity had an epoch. Without it, old records of this member could be replayed. */
enum kith_file_result kith_identity_epoch(uint32_t *epoch, const char *name,
					  const struct kith_mid *mid,
					  const struct kith_state *state, bool is_installed,
					  struct kith_report *r, struct kith_report *hints)
{
	struct kith_report found = {0};
	enum kith_file_result result = kith_epoch_read(state->path, mid, epoch, &found);
	struct kith_report *to = result == KITH_FILE_OK ? hints : r;

	if (found.count > 0)
		add_as_one_line(to, kith_report_text(&found));
	kith_report_clear(&found);
	if (result != KITH_FILE_ABSENT || !is_installed)
		return result;
	kith_report_add(r, state->path, 0,
			"there is an identity but no epoch, so this directory is incomplete; "
			"create a new identity (kith admit %s with its former options, "
			"then kith join FILE into an empty "
			"state directory)",
			name);
	return KITH_FILE_BAD;
}

static void set_version(uint8_t version[3])
{
	const char *p = kith_version();

	for (int i = 0; i < 3 && *p != '\0'; i++) {
		char *end;

		version[i] = (uint8_t)strtoul(p, &end, 10);
		p = *end == '.' ? end + 1 : "";
	}
}

/* An identity can be installed twice, and peers would drop the events of a reused epoch as copies.
 * So an installation's first epoch comes from the clock. It stays far below the highest epoch. */
static uint32_t last_epoch(uint32_t stored)
{
	enum { YEAR_2026_UNIX_S = 1767225600 };
	const int64_t unix_s = kith_clock_unix_ms() / 1000;

	if (stored > 0 || unix_s < YEAR_2026_UNIX_S || unix_s > UINT32_MAX)
		return stored;
	return (uint32_t)(unix_s - YEAR_2026_UNIX_S);
}

void kith_identity_configure(struct kith_config *out, const struct kith_idfile *id, uint32_t epoch)
{
	set_version(out->version);
	out->cluster = id->cluster;
	memcpy(out->identity_seed, id->identity, sizeof out->identity_seed);
	out->certificate = (struct kith_bytes){id->certificate, id->certificate_len};
	memcpy(out->authorities, id->authorities, sizeof out->authorities);
	out->authority_count = id->authority_count;
	for (uint8_t i = 0; i < id->vouching_count; i++)
		out->vouchings[i] =
			(struct kith_bytes){id->vouchings[i].bytes, id->vouchings[i].len};
	out->vouching_count = id->vouching_count;
	memcpy(out->cluster_keys, id->cluster_keys, sizeof out->cluster_keys);
	out->cluster_key_count = id->cluster_key_count;
	out->epoch = last_epoch(epoch);
	kith_clock_entropy(out->secret_seed, sizeof out->secret_seed);
	kith_clock_entropy(out->choice_seed, sizeof out->choice_seed);
}

bool kith_identity_trust(uint8_t keys[KITH_AUTHORITIES_MAX][KITH_KEY_LEN], uint8_t *count,
			 const uint8_t key[KITH_KEY_LEN])
{
	for (unsigned i = 0; i < *count; i++)
		if (memcmp(keys[i], key, KITH_KEY_LEN) == 0)
			return true;
	if (*count == KITH_AUTHORITIES_MAX)
		return false;
	memcpy(keys[(*count)++], key, KITH_KEY_LEN);
	return true;
}

/* Makes a node whose output goes nowhere. */
static int try_node(struct kith_node **node, const struct kith_idfile *id)
{
	struct kith_config config;
	int error;

	kith_config_init(&config, KITH_PROFILE_LAN);
	kith_identity_configure(&config, id, 0);
	config.addrs[config.addr_count++] =
		(struct kith_addr){.family = 4, .ip = {127, 0, 0, 1}, .port = 1};
	error = kith_node_new(node, &config, kith_clock_now(), kith_clock_unix_ms());
	explicit_bzero(&config, sizeof config);
	return error;
}

bool kith_identity_verify(const struct kith_idfile *id, char *why, size_t why_size)
{
	struct kith_certificate cert;
	uint8_t key[KITH_KEY_LEN];
	struct kith_node *node = NULL;
	const int error = try_node(&node, id);

	kith_node_free(&node);
	if (kith_certificate_read(id->certificate, id->certificate_len, &cert) != 0 ||
	    kith_identity_public(id->identity, key, NULL) != 0 ||
	    memcmp(key, cert.identity, sizeof key) != 0)
		snprintf(why, why_size, "the file's certificate is for another identity");
	else if (strcmp(cert.name, id->name) != 0)
		snprintf(why, why_size, "the file names %s, but its certificate names %s", id->name,
			 cert.name);
	else if (error == KITH_ECERT || error == KITH_EAUTH)
		snprintf(why, why_size,
			 "the file is damaged, or not signed by its authority for cluster %s",
			 id->cluster);
	else if (error != 0)
		snprintf(why, why_size, "no member can start from the file: %s",
			 kith_strerror(error));
	else
		return true;
	return false;
}

bool kith_identity_is_revoked(const struct kith_idfile *id, const struct kith_state *state)
{
	struct kith_report ignored = {0};
	struct kith_snapshot snapshot;
	struct kith_node *node = NULL;
	struct kith_member self;
	struct kith_out out;
	bool is_revoked = false;

	if (try_node(&node, id) != 0)
		return false;
	kith_node_self(node, &self);
	(void)kith_snapshot_restore(&snapshot, node, NULL, state, &ignored);
	/* A timer applies revocations, and waits up to a minute for an heir. */
	kith_node_tick(node, kith_clock_now() + 120 * KITH_SECOND);
	while (kith_node_next(node, &out))
		is_revoked |= out.kind == KITH_OUT_EVENT && out.event.kind == KITH_EVENT_REVOKED &&
			      memcmp(&out.event.mid, &self.mid, sizeof self.mid) == 0;
	kith_node_free(&node);
	kith_report_clear(&ignored);
	return is_revoked;
}
