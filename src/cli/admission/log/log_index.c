/* SPDX-License-Identifier: ISC */
#include "cli/admission/log/log_index.h"

#include "base/date.h"
#include "base/text.h"
#include "cli/admission/file/vouch.h"
#include "cli/admission/log/issued.h"
#include "files/base64.h"
#include "wire/record.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

enum { TIME = 1, WHAT, NAME, ID, UNTIL, ZONE, SERVICES, KEY, RIGHTS, RECORD, DAYS };
enum { DAY_S = 86400, LOGGING_MAX_S = 30 /* from a signature to its entry */ };

static uint32_t read_time(const char *text)
{
	int64_t unix_ms;

	return kith_date_parse(text, &unix_ms) ? (uint32_t)(unix_ms / 1000) : 0;
}

static enum kith_signed_kind read_kind(const char *word)
{
	if (strcmp(word, "admitted") == 0 || strcmp(word, "renewed") == 0)
		return KITH_SIGNED_HOST;
	if (strcmp(word, "revoked") == 0 || strcmp(word, "retired") == 0)
		return KITH_SIGNED_ENDED;
	return strcmp(word, "renewer") == 0 ? KITH_SIGNED_RENEWER : KITH_SIGNED_DELEGATION;
}

static int64_t life_s(const struct kith_certificate *cert)
{
	return cert->not_after - (int64_t)(cert->serial / 1000);
}

/* An entry from before 2.1.0 lacks the days, but --days gives whole days, and a spread default does
 * not. A delegate's limit gives whole days too, and is known only since its last delegation. */
static unsigned long guess_days(const struct kith_signed *log, const struct kith_certificate *cert)
{
	const int64_t at_most_s = life_s(cert) + LOGGING_MAX_S;

	if (cert->serial / 1000 < log->delegated_s || at_most_s >= log->limit_s)
		return 0;
	return at_most_s > 0 && at_most_s % DAY_S <= 2 * LOGGING_MAX_S
		       ? (unsigned long)(at_most_s / DAY_S)
		       : 0;
}

static void add_entry(void *ctx, char *const words[KITH_ISSUED_WORDS])
{
	struct kith_signed *log = ctx;
	struct kith_signed_entry e = {.kind = read_kind(words[WHAT]), .number = log->count};

	if (strcmp(words[WHAT], "hubs") == 0) {
		snprintf(log->hubs, sizeof(log->hubs), "%s", words[NAME]);
		log->hubs_number = log->count;
	}
	if (log->count == log->room) {
		struct kith_signed_entry *more =
			reallocarray(log->all, 2 * log->room + 16, sizeof(e));

		log->is_short_of_memory |= more == NULL;
		if (more == NULL)
			return;
		log->all = more;
		log->room = 2 * log->room + 16;
	}
	e.signed_as = e.kind;
	e.first_number = strcmp(words[WHAT], "renewed") != 0 ? e.number + 1 : 0;
	e.delegation.len = sizeof(e.delegation.bytes);
	if (kith_base64_read(words[RECORD], e.delegation.bytes, &e.delegation.len) != 0)
		e.delegation.len = 0;
	e.cert.serial = (uint64_t)read_time(words[TIME]) * 1000;
	e.cert.not_after = read_time(words[UNTIL]);
	e.days = *words[DAYS] != '\0' ? strtoul(words[DAYS], NULL, 10) : guess_days(log, &e.cert);
	snprintf(e.cert.name, sizeof(e.cert.name), "%s", words[NAME]);
	snprintf(e.cert.zone, sizeof(e.cert.zone), "%s", words[ZONE]);
	snprintf(e.cert.roles, sizeof(e.cert.roles), "%s", words[SERVICES]);
	e.has_rights = kith_hex_read(words[RIGHTS], &e.cert.rights, 1) == 0;
	if (!e.has_rights)
		e.cert.rights = KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_SERVICE;
	if (kith_hex_read(words[ID], e.id.b, sizeof(e.id.b)) == 0)
		log->all[log->count++] = e;
}

static int by_id(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct kith_mid));
}

static int by_id_and_number(const void *a, const void *b)
{
	const struct kith_signed_entry *x = a, *y = b;

	return by_id(a, b) != 0 ? by_id(a, b) : (x->number > y->number) - (x->number < y->number);
}

/* An ended host or key keeps its name and limits, although the revocation's entry has none. */
static void supersede(struct kith_signed_entry *e, struct kith_signed_entry later)
{
	if (e->kind == KITH_SIGNED_ENDED)
		return;
	later.first_number = e->first_number;
	/* A plain renewal lengthens the chosen lifetime, but does not lift it. */
	if (later.days == 0 && e->days != 0)
		later.days = life_s(&later.cert) > (int64_t)e->days * DAY_S
				     ? (unsigned long)(life_s(&later.cert) / DAY_S)
				     : e->days;
	if (later.kind != KITH_SIGNED_ENDED)
		*e = later;
	e->kind = later.kind;
	e->cert.serial = later.cert.serial;
}

static bool is_needed(void *ctx, char *const words[KITH_ISSUED_WORDS])
{
	const struct kith_signed *log = ctx;
	struct kith_mid id;

	return log->hosts == NULL || read_kind(words[WHAT]) != KITH_SIGNED_HOST ||
	       kith_hex_read(words[ID], id.b, sizeof(id.b)) != 0 ||
	       bsearch(&id, log->hosts, log->host_count, sizeof(id), by_id) != NULL;
}

static void read_delegations(const struct kith_authority_file *file, struct kith_signed *log)
{
	struct kith_record_head h;
	struct kith_vouching v;

	log->limit_s = INT64_MAX;
	for (unsigned i = 0; i < file->vouching_count; i++) {
		const struct kith_vouching_line *line = &file->vouchings[i];

		if (kith_record_read(line->bytes, line->len, &h) != 0 || !kith_vouch_read(line, &v))
			continue;
		if (h.seq > log->delegated_s)
			log->delegated_s = h.seq; /* the second of signing */
		if (v.hours != 0 && v.hours * INT64_C(3600) < log->limit_s)
			log->limit_s = v.hours * INT64_C(3600);
	}
}

enum kith_exit kith_signed_read(struct kith_cli *c, const struct kith_authority_file *file,
				struct kith_signed *log)
{
	return kith_signed_read_hosts(c, file, NULL, 0, log);
}

enum kith_exit kith_signed_read_hosts(struct kith_cli *c, const struct kith_authority_file *file,
				      const struct kith_mid *hosts, size_t count,
				      struct kith_signed *log)
{
	const struct kith_failure before = c->failure;
	enum kith_exit got;
	size_t kept = 0;

	*log = (struct kith_signed){.host_count = count};
	read_delegations(file, log);
	if (hosts != NULL && (log->hosts = calloc(count + 1, sizeof(*hosts))) != NULL) {
		memcpy(log->hosts, hosts, count * sizeof(*hosts));
		qsort(log->hosts, count, sizeof(*hosts), by_id);
	}
	got = kith_issued_read(c, file, is_needed, add_entry, log);
	free(log->hosts);
	log->hosts = NULL;
	if (got == KITH_EXIT_BUG)
		return got;
	log->is_damaged = got != KITH_EXIT_YES && strcmp(c->failure.code, "no_file") != 0;
	if (log->is_damaged)
		kith_cli_say(c, "warning: %s", c->failure.message);
	c->failure = before;
	if (log->is_short_of_memory)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot read the signing log");
	if (log->count > 0)
		qsort(log->all, log->count, sizeof(*log->all), by_id_and_number);
	for (size_t i = 0; i < log->count; i++) {
		if (kept == 0 || by_id(&log->all[kept - 1], &log->all[i]) != 0)
			log->all[kept++] = log->all[i];
		else
			supersede(&log->all[kept - 1], log->all[i]);
	}
	log->count = kept;
	return KITH_EXIT_YES;
}

enum kith_exit kith_signed_each(struct kith_cli *c, const char *cluster, const char *directory,
				const char *pattern, kith_signed_f visit, void *ctx)
{
	struct kith_authority_file file = {.is_sealed = true};
	struct dirent **entries = NULL;
	const int count = scandir(directory, &entries, NULL, alphasort);
	enum kith_exit got = KITH_EXIT_YES;

	if (count < 0 && errno != ENOENT && errno != ENOTDIR && errno != EACCES)
		return kith_cli_fail_errno(c, errno, "repeat the command", "cannot list %s",
					   directory);
	snprintf(file.cluster, sizeof(file.cluster), "%s", cluster);
	for (int i = 0; i < count; i++) {
		const char *name = entries[i]->d_name;

		if (got == KITH_EXIT_YES && fnmatch(pattern, name, 0) == 0 &&
		    snprintf(file.path, sizeof(file.path), "%s/%.*s.authority", directory,
			     (int)(strrchr(name, '.') - name), name) < KITH_PATH_MAX)
			got = visit(c, ctx, &file);
		free(entries[i]);
	}
	free(entries);
	return got;
}

void kith_signed_fini(struct kith_signed *log)
{
	free(log->all);
}

const struct kith_signed_entry *kith_signed_find(const struct kith_signed *log,
						 const struct kith_mid *id)
{
	return log->count > 0 ? bsearch(id, log->all, log->count, sizeof(*log->all), by_id) : NULL;
}

bool kith_signed_has_other_options(const struct kith_signed *log, const struct kith_mid *id,
				   const struct kith_admit *host)
{
	const struct kith_signed_entry *e = kith_signed_find(log, id);

	return e != NULL && (strcmp(e->cert.zone, host->zone) != 0 ||
			     strcmp(e->cert.roles, host->services) != 0 ||
			     (e->has_rights && e->cert.rights != kith_admit_rights(host)));
}
