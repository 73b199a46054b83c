/* SPDX-License-Identifier: ISC */
#include "cli/admission/log/issued.h"

#include "base/check.h"
#include "base/crc.h"
#include "base/date.h"
#include "base/text.h"
#include "cli/admission/log/log_file.h"
#include "files/base64.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
	RECENT_BYTES = 1024 * 1024, /* the end of a log, where no filter applies */
	LINE_MAX_LEN = KITH_RECORD_MAX -
		       KITH_SIG_LEN, /* what kith_sign() takes, less the former signature */
	SIG_TEXT = KITH_LOG_FILE_SIG_BYTES
};

bool kith_issued_path(const struct kith_authority_file *authority, char path[KITH_ISSUED_PATH_MAX])
{
	static const char from[] = ".authority";
	char *real = realpath(authority->path, NULL); /* one list, whatever links lead to the file */
	const char *file = real != NULL && strlen(real) < sizeof(authority->path) ? real : authority->path;
	const size_t len = strlen(file), end = sizeof(from) - 1;
	const bool has_end = len > end && strcmp(file + len - end, from) == 0;

	snprintf(path, KITH_ISSUED_PATH_MAX, "%.*s.issued", (int)(has_end ? len - end : len), file);
	free(real);
	return len > 0;
}

/* What is signed of a line: the former signature, and the line without its own. */
static size_t join(const struct kith_log_link *c, const char *line, size_t len,
		   uint8_t out[KITH_RECORD_MAX])
{
	memcpy(out, c->signature, KITH_SIG_LEN);
	memcpy(out + KITH_SIG_LEN, line, len);
	return KITH_SIG_LEN + len;
}

/* Returns whether the current entry follows `last`, and has the signature of `key` unless that is NULL. */
static bool follows(const struct kith_log_link *last, const struct kith_log_file *f, const uint8_t *key,
		    const struct kith_cid *cid)
{
	const size_t body = f->len - SIG_TEXT - 1;
	uint8_t bytes[KITH_RECORD_MAX];

	return f->link.number == last->number + 1 && body <= LINE_MAX_LEN &&
	       (key == NULL || kith_verify(key, KITH_LABEL_ISSUED, cid, bytes,
					   join(last, f->line, body, bytes), f->link.signature) == 0);
}

static enum kith_exit report_error(struct kith_cli *c, const char *path, int error, bool appends)
{
	const bool is_denied = kith_file_result_of(error) == KITH_FILE_DENIED;

	if (error == ENOENT && !appends)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "no_file",
				     "the signing log is created when the first host is admitted",
				     "no such file: %s", path);
	if (error == EISDIR)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", "move it away",
				     "%s: not a regular file", path);
	return kith_cli_fail_errno(c, error,
				   !is_denied ? "check that file and its disk, then repeat the command"
				   : appends  ? "every signature is logged next to the authority file; copy "
						"that file to a writable directory"
					      : "run as the user who owns it",
				   "%s", path);
}

/* A restarted chain is an error too: it cannot prove that no entry before it was removed. */
static enum kith_exit report_break(struct kith_cli *c, const char *path, size_t line, uint64_t count,
				   bool restarts)
{
	if (restarts)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "broken",
				     "older versions did this after a comment; compare the lines above it with "
				     "a copy, then move them to another file",
				     "%s:%zu: the numbering restarts at 1 after entry %llu", path, line,
				     (unsigned long long)count);
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "broken",
			     "restore the log from a backup, or move it away to start a new log",
			     "%s:%zu: the line after entry %llu does not match the authority's signature",
			     path,
			     line, (unsigned long long)count);
}

/* Copies the current entry without its signature into `text`, and splits it there. */
static void split(const struct kith_log_file *f, char text[KITH_RECORD_MAX], char *words[KITH_ISSUED_WORDS])
{
	const size_t body = f->len - SIG_TEXT - 1;

	snprintf(text, KITH_RECORD_MAX, "%.*s", body <= LINE_MAX_LEN ? (int)body : 0, f->line);
	for (size_t i = 0; i < KITH_ISSUED_WORDS; i++) {
		words[i] = text;
		text += strcspn(text, "\t");
		if (*text != '\0')
			*text++ = '\0';
	}
}

enum kith_exit kith_issued_read(struct kith_cli *c, const struct kith_authority_file *authority,
				bool (*needs)(void *ctx, char *const words[KITH_ISSUED_WORDS]),
				void (*fn)(void *ctx, char *const words[KITH_ISSUED_WORDS]),
				void *ctx)
{
	static const struct kith_log_link start;
	char path[KITH_ISSUED_PATH_MAX], text[KITH_RECORD_MAX], *words[KITH_ISSUED_WORDS];
	uint8_t key[KITH_KEY_LEN];
	struct kith_log_link last = start;
	struct kith_log_file f;
	struct kith_cid cid;
	enum kith_exit got = kith_admit_public_key(c, authority, key);

	if (got != KITH_EXIT_YES)
		return got;
	(void)kith_issued_path(authority, path);
	if (!kith_log_file_open(&f, path, false))
		return report_error(c, path, f.error, false);
	kith_cid_make(&cid, authority->cluster);
	for (; kith_log_file_next(&f); last = f.link) {
		bool is_needed;

		split(&f, text, words);
		is_needed = needs == NULL || f.size_bytes - f.read_bytes < RECENT_BYTES ||
			    needs(ctx, words);
		if (!follows(&last, &f, is_needed ? key : NULL, &cid)) {
			const bool restarts = follows(&start, &f, key, &cid);

			got = report_break(c, path, f.line_number, last.number, restarts);
			if (!restarts)
				break;
		}
		if (is_needed)
			fn(ctx, words);
	}
	kith_log_file_close(&f);
	if (f.error != 0)
		return report_error(c, path, f.error, false);
	if (got == KITH_EXIT_YES && f.read_bytes < f.size_bytes)
		kith_cli_say(c, "%s: ignoring an unfinished entry after entry %llu", path,
			     (unsigned long long)last.number);
	return got;
}

/* --- finding a host -------------------------------------------------------------------------- */

bool kith_issued_mentions(const struct kith_authority_file *authority, const struct kith_mid *own,
			  const struct kith_admit *m)
{
	char path[KITH_ISSUED_PATH_MAX], name[KITH_NAME_MAX + 3], id[2 * 16 + 1], own_id[2 * 16 + 1];
	struct kith_log_file f;
	struct kith_mid mid;
	bool is_there = false;

	kith_hex_write(own->b, sizeof(own->b), own_id);
	snprintf(name, sizeof(name), "\t%s\t", m->name != NULL ? m->name : own_id);
	kith_mid_make(&mid, m->identity);
	kith_hex_write(mid.b, sizeof(mid.b), id);
	if (!kith_issued_path(authority, path))
		return false;
	if (kith_log_file_open(&f, path, false))
		while (!is_there && kith_log_file_next(&f))
			is_there = strstr(f.line, name) != NULL || strstr(f.line, id) != NULL ||
				   strstr(f.line, own_id) != NULL;
	kith_log_file_close(&f);
	return is_there || f.error != 0;
}

struct search {
	const char *name;
	struct kith_certificate cert, former;
	char id[2 * 16 + 1], key[KITH_KEY_TEXT_LEN + 1];
	bool is_revoked;
};

static void match_entry(void *ctx, char *const words[KITH_ISSUED_WORDS])
{
	enum { WHAT = 2, NAME, ID, ZONE = 6, SERVICES, KEY, RIGHTS };
	const bool is_certificate = strcmp(words[WHAT], "admitted") == 0 || strcmp(words[WHAT], "renewed") == 0;
	struct search *s = ctx;
	const bool is_same_host = strcmp(words[ID], s->id) == 0;
	struct kith_certificate before;
	struct kith_mid mid;
	const bool is_full_id = kith_hex_read(s->name, mid.b, sizeof(mid.b)) == 0;

	s->is_revoked |= is_same_host && strcmp(words[WHAT], "revoked") == 0;
	if (!is_certificate || (!is_same_host && strcmp(words[is_full_id ? ID : NAME], s->name) != 0))
		return;
	s->is_revoked &= is_same_host;
	before = s->cert;
	snprintf(s->id, sizeof(s->id), "%s", words[ID]);
	snprintf(s->key, sizeof(s->key), "%s", words[KEY]);
	snprintf(s->cert.name, sizeof(s->cert.name), "%s", words[NAME]);
	snprintf(s->cert.zone, sizeof(s->cert.zone), "%s", words[ZONE]);
	snprintf(s->cert.roles, sizeof(s->cert.roles), "%s", words[SERVICES]);
	if (kith_hex_read(words[RIGHTS], &s->cert.rights, 1) != 0)
		s->cert.rights = KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_SERVICE;
	if (!is_same_host)
		s->former = s->cert;
	else if (before.rights != s->cert.rights || strcmp(before.roles, s->cert.roles) != 0 ||
		 strcmp(before.zone, s->cert.zone) != 0)
		s->former = before;
}

enum kith_exit kith_issued_find(struct kith_cli *c, const struct kith_authority_file *authority,
				const char *name, const char *key, struct kith_certificate *cert,
				struct kith_certificate *former)
{
	struct search s = {.name = name};
	const enum kith_exit got = kith_issued_read(c, authority, NULL, match_entry, &s);
	char id[sizeof(s.id)] = "";
	struct kith_mid mid;

	*former = s.former;
	if (got != KITH_EXIT_YES)
		return got;
	if (s.id[0] == '\0' || s.is_revoked)
		return kith_cli_fail(c, KITH_EXIT_NO, "not_found",
				     s.is_revoked ? "empty its state directory, and admit it as a new host"
						  : "on that host: kith init --identity; then here: kith admit NAME --key KEY",
				     s.is_revoked ? "%s is revoked" : "unknown member %s", name);
	if (kith_key_read(key != NULL ? key : s.key, s.cert.identity) == 0) {
		kith_mid_make(&mid, s.cert.identity);
		kith_hex_write(mid.b, sizeof(mid.b), id);
	}
	if (strcmp(id, s.id) != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "on that host: kith init --identity; then repeat this command with --key KEY",
				     key != NULL ? "--key: this is not the key of %s"
						 : "the signing log lacks the key of %s, which an older release admitted",
				     name);
	*cert = s.cert;
	return KITH_EXIT_YES;
}

/* --- adding ---------------------------------------------------------------------------------- */

/* The line, signed. Its length. */
static size_t compose(const struct kith_authority_file *authority, const struct kith_identity *id,
		      const struct kith_issued *w, const struct kith_log_link *chain,
		      char out[2 * KITH_RECORD_MAX])
{
	char now[KITH_DATE_SECOND], until[KITH_DATE_SECOND], mid[2 * sizeof(w->id.b) + 1];
	uint8_t bytes[KITH_RECORD_MAX], sig[KITH_SIG_LEN];
	struct kith_cid cid;
	int len;

	kith_date_format(time(NULL) * INT64_C(1000), KITH_DATE_SECOND, now);
	kith_date_format(w->until * INT64_C(1000), KITH_DATE_SECOND, until);
	kith_hex_write(w->id.b, sizeof(w->id.b), mid);
	if (w->has_no_subject)
		mid[0] = until[0] = '\0';
	len = snprintf(out, KITH_RECORD_MAX, "%llu\t%s\t%s\t%s\t%s\t%s\t%s\t%s",
		       (unsigned long long)chain->number + 1, now, w->what, w->name, mid, until,
		       w->zone, w->services);
	if (w->certificate != NULL) {
		char key[KITH_KEY_TEXT_LEN + 1];

		kith_key_write(w->certificate->identity, key);
		len += snprintf(out + len, sizeof(key) + sizeof("\t\t00\t\t18446744073709551615"),
				"\t%s\t%02x\t\t%lu", key, w->certificate->rights, w->days);
	} else if (w->delegation != NULL) {
		char record[4 * ((KITH_VOUCHING_MAX + 2) / 3) + 1];

		kith_base64_write(w->delegation->bytes, w->delegation->len, record);
		len += snprintf(out + len, sizeof(record) + sizeof("\t\t\t"), "\t\t\t%s", record);
	}
	KITH_ASSERT(len > 0 && len <= LINE_MAX_LEN); /* a certificate's words are far shorter */
	kith_cid_make(&cid, authority->cluster);
	kith_sign(id, KITH_LABEL_ISSUED, &cid, bytes, join(chain, out, (size_t)len, bytes), sig);
	out[len++] = '\t';
	kith_base64_write(sig, sizeof(sig), out + len);
	len += SIG_TEXT;
	out[len++] = '\n';
	return (size_t)len;
}

/* Finds the last entry and removes an unfinished one. Only the readers verify the chain. */
static enum kith_exit find_end(struct kith_cli *c, const char *path, struct kith_log_file *f)
{
	const size_t damaged = f->error == 0 ? kith_log_file_last(f) : 0;

	if (f->error == 0 && damaged > 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "broken",
				     "restore the line from a copy, or move the file away to start a new list",
				     "%s:%zu: the last entry is damaged, so nothing is signed", path, damaged);
	if (f->error == 0 && f->read_bytes < f->size_bytes) {
		kith_cli_say(c, "%s: removing %lld bytes of an unfinished entry", path,
			     (long long)(f->size_bytes - f->read_bytes));
		if (ftruncate(fileno(f->file), f->read_bytes) != 0)
			f->error = errno;
	}
	if (f->error == 0 && f->link.number == 0) /* the file may be new */
		f->error = kith_file_sync_parent(path);
	return f->error == 0 ? KITH_EXIT_YES : report_error(c, path, f->error, true);
}

enum kith_exit kith_issued_add(struct kith_cli *c, const struct kith_authority_file *authority,
			       const struct kith_issued *what)
{
	char path[KITH_ISSUED_PATH_MAX], text[3 * KITH_RECORD_MAX] = "\n";
	struct kith_report report = {.text = NULL};
	enum kith_file_result result;
	struct kith_identity id;
	struct kith_log_file f;
	enum kith_exit got;

	if (!kith_issued_path(authority, path))
		return KITH_EXIT_YES;
	got = kith_admit_unlock(c, authority, &id);
	if (got != KITH_EXIT_YES)
		return got;
	(void)kith_log_file_open(&f, path, true);
	got = find_end(c, path, &f);
	if (got == KITH_EXIT_YES) {
		size_t len = f.lacks_newline;

		if (f.read_bytes == 0)
			len = (size_t)snprintf(
				text, KITH_RECORD_MAX,
				"# Signing log of the authority of %s: kith issued verifies and lists it.\n",
				authority->cluster);
		len += compose(authority, &id, what, &f.link, text + len);
		result = kith_file_append_fd(path, fileno(f.file), text, len, &report);
		if (result != KITH_FILE_OK)
			got = kith_admit_file_failure(c, result, &report, path, NULL);
	}
	kith_log_file_close(&f);
	kith_wipe(&id, sizeof(id));
	kith_report_clear(&report);
	return got;
}

enum kith_exit kith_issued_add_hubs(struct kith_cli *c, const struct kith_authority_file *authority)
{
	char seeds[KITH_HUB_TEXT_MAX + 1];
	const struct kith_issued entry = {.what = "hubs",
					  .name = kith_hub_list_text(&authority->hubs, seeds),
					  .zone = "",
					  .services = "",
					  .has_no_subject = true};

	return kith_issued_add(c, authority, &entry);
}
