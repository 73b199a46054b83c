/* SPDX-License-Identifier: ISC */
#include "cli/admission/issued.h"

#include "base/check.h"
#include "base/crc.h"
#include "base/date.h"
#include "base/text.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

enum {
	FILE_MAX = 64 * 1024 * 1024, /* a quarter of a million lines */
	LINE_MAX_LEN = KITH_RECORD_MAX -
		       KITH_SIG_LEN, /* what kith_sign() takes, less the former signature */
	SIG_TEXT = 4 * ((KITH_SIG_LEN + 2) / 3)
};

/* The chain up to some line. */
struct chain {
	uint64_t count;
	uint8_t last[KITH_SIG_LEN];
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
static size_t join(const struct chain *c, const char *line, size_t len,
		   uint8_t out[KITH_RECORD_MAX])
{
	memcpy(out, c->last, KITH_SIG_LEN);
	memcpy(out + KITH_SIG_LEN, line, len);
	return KITH_SIG_LEN + len;
}

/* One line, without its end: in its place, and signed by this key? */
static bool follows(struct chain *c, const char *line, size_t len, const uint8_t key[KITH_KEY_LEN],
		    const struct kith_cid *cid)
{
	uint8_t bytes[KITH_RECORD_MAX], sig[KITH_SIG_LEN];
	char text[SIG_TEXT + 1];
	size_t sig_len = sizeof(sig), body = len - SIG_TEXT - 1;

	if (len <= SIG_TEXT + 1 || body > LINE_MAX_LEN || line[body] != '\t')
		return false;
	memcpy(text, line + body + 1, SIG_TEXT);
	text[SIG_TEXT] = '\0';
	if (kith_base64_read(text, sig, &sig_len) != 0 || sig_len != sizeof(sig) ||
	    strtoull(line, NULL, 10) != c->count + 1)
		return false;
	if (kith_verify(key, KITH_LABEL_ISSUED, cid, bytes, join(c, line, body, bytes), sig) != 0)
		return false;
	memcpy(c->last, sig, sizeof(sig));
	c->count++;
	return true;
}

/* The file's text, and the entry that next_entry() found last. */
struct entries {
	char *text; /* owned */
	size_t size, at, line_number;
	char *line; /* without surrounding white space */
	size_t len;
};

/* Skips what an editor may add: comments, blank lines, CRLF and a BOM. Returns false at the end. */
static bool next_entry(struct entries *e)
{
	if (e->at == 0 && strncmp(e->text, "\xEF\xBB\xBF", 3) == 0)
		e->at = 3;
	while (e->at < e->size) {
		char *line = e->text + e->at, *end = memchr(line, '\n', e->size - e->at);

		if (end == NULL)
			end = e->text + e->size;
		e->at = (size_t)(end - e->text) + 1;
		e->line_number++;
		line += strspn(line, " \t");
		while (end > line && isspace((unsigned char)end[-1]))
			end--;
		if (end > line && *line != '#') {
			e->line = line;
			e->len = (size_t)(end - line);
			return true;
		}
	}
	return false;
}

static enum kith_exit load(struct kith_cli *c, const char *path, int fd, struct entries *e)
{
	struct kith_report report = {.text = NULL};
	const enum kith_file_result result =
		kith_file_read_fd(path, fd, FILE_MAX, &e->text, &e->size, &report);
	enum kith_exit got = KITH_EXIT_YES;

	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, path, NULL);
	kith_report_clear(&report);
	return got;
}

/* Waits for a command that is adding an entry. */
static enum kith_exit load_shared(struct kith_cli *c, const char *path, struct entries *e)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	enum kith_exit got;

	if (fd < 0 && errno == ENOENT)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "no_file",
				     "the signing log is created when the first host is admitted",
				     "no such file: %s", path);
	if (fd < 0)
		return kith_cli_fail_errno(c, errno, "run as the user who owns it", "%s", path);
	(void)flock(fd, LOCK_SH); /* a file system without locks has no writer either */
	got = load(c, path, fd, e);
	close(fd);
	return got;
}

static enum kith_exit public_key(struct kith_cli *c, const struct kith_authority_file *authority,
				 uint8_t key[KITH_KEY_LEN])
{
	if (!authority->is_sealed)
		return kith_admit_identity(c, authority->seed, key, NULL);
	memcpy(key, authority->public_key, KITH_KEY_LEN);
	return kith_admit_start(c);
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
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "broken", "compare it with a copy; see kith-admission(7)",
			     "%s:%zu: the line after entry %llu does not match the authority's signature",
			     path,
			     line, (unsigned long long)count);
}

enum kith_exit kith_issued_read(struct kith_cli *c, const struct kith_authority_file *authority,
				void (*fn)(void *ctx, char *const words[KITH_ISSUED_WORDS]),
				void *ctx)
{
	char path[KITH_ISSUED_PATH_MAX], *words[KITH_ISSUED_WORDS];
	uint8_t key[KITH_KEY_LEN];
	struct entries e = {.text = NULL};
	struct chain chain = {.count = 0};
	struct kith_cid cid;
	enum kith_exit got = public_key(c, authority, key);

	(void)kith_issued_path(authority, path);
	if (got == KITH_EXIT_YES)
		got = load_shared(c, path, &e);
	if (got != KITH_EXIT_YES)
		return got;
	kith_cid_make(&cid, authority->cluster);
	while (next_entry(&e)) {
		if (!follows(&chain, e.line, e.len, key, &cid)) {
			const uint64_t count = chain.count;
			bool restarts;

			chain = (struct chain){.count = 0};
			restarts = follows(&chain, e.line, e.len, key, &cid);
			got = report_break(c, path, e.line_number, count, restarts);
			if (!restarts)
				break;
		}
		e.line[e.len - SIG_TEXT - 1] = '\0';
		for (size_t i = 0; i < KITH_ISSUED_WORDS; i++) {
			words[i] = e.line;
			e.line += strcspn(e.line, "\t");
			if (*e.line != '\0')
				*e.line++ = '\0';
		}
		if (fn != NULL)
			fn(ctx, words);
	}
	free(e.text);
	return got;
}

/* --- finding a host -------------------------------------------------------------------------- */

bool kith_issued_mentions(const struct kith_cli *c, const struct kith_authority_file *authority,
			  const struct kith_admit *m)
{
	char path[KITH_ISSUED_PATH_MAX], name[KITH_NAME_MAX + 3], id[2 * 16 + 1];
	struct kith_cli unreported = *c;
	struct entries e = {.text = NULL};
	struct kith_mid mid;
	bool is_there;

	snprintf(name, sizeof(name), "\t%s\t", m->name);
	kith_mid_make(&mid, m->identity);
	kith_hex_write(mid.b, sizeof(mid.b), id);
	is_there = kith_issued_path(authority, path) &&
		   load_shared(&unreported, path, &e) == KITH_EXIT_YES &&
		   (strstr(e.text, name) != NULL || strstr(e.text, id) != NULL);
	free(e.text);
	return is_there;
}

struct search {
	const char *name;
	struct kith_certificate cert;
	char id[2 * 16 + 1], key[KITH_KEY_TEXT_LEN + 1];
	bool is_revoked;
};

static void match_entry(void *ctx, char *const words[KITH_ISSUED_WORDS])
{
	enum { WHAT = 2, NAME, ID, ZONE = 6, SERVICES, KEY, RIGHTS };
	const bool is_certificate = strcmp(words[WHAT], "admitted") == 0 || strcmp(words[WHAT], "renewed") == 0;
	struct search *s = ctx;
	const bool is_same_host = strcmp(words[ID], s->id) == 0;
	struct kith_mid mid;
	const bool is_full_id = kith_hex_read(s->name, mid.b, sizeof(mid.b)) == 0;

	s->is_revoked |= is_same_host && strcmp(words[WHAT], "revoked") == 0;
	if (!is_certificate || (!is_same_host && strcmp(words[is_full_id ? ID : NAME], s->name) != 0))
		return;
	s->is_revoked &= is_same_host;
	snprintf(s->id, sizeof(s->id), "%s", words[ID]);
	snprintf(s->key, sizeof(s->key), "%s", words[KEY]);
	snprintf(s->cert.name, sizeof(s->cert.name), "%s", words[NAME]);
	snprintf(s->cert.zone, sizeof(s->cert.zone), "%s", words[ZONE]);
	snprintf(s->cert.roles, sizeof(s->cert.roles), "%s", words[SERVICES]);
	if (kith_hex_read(words[RIGHTS], &s->cert.rights, 1) != 0)
		s->cert.rights = KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_SERVICE;
}

enum kith_exit kith_issued_find(struct kith_cli *c, const struct kith_authority_file *authority,
				const char *name, const char *key, struct kith_certificate *cert)
{
	struct search s = {.name = name};
	const enum kith_exit got = kith_issued_read(c, authority, match_entry, &s);
	char id[sizeof(s.id)] = "";
	struct kith_mid mid;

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
		      const struct kith_issued *w, const struct chain *chain,
		      char out[2 * KITH_RECORD_MAX])
{
	char now[KITH_DATE_SECOND], until[KITH_DATE_SECOND], mid[2 * sizeof(w->id.b) + 1];
	uint8_t bytes[KITH_RECORD_MAX], sig[KITH_SIG_LEN];
	struct kith_cid cid;
	int len;

	kith_date_format(time(NULL) * INT64_C(1000), KITH_DATE_SECOND, now);
	kith_date_format(w->until * INT64_C(1000), KITH_DATE_SECOND, until);
	kith_hex_write(w->id.b, sizeof(w->id.b), mid);
	len = snprintf(out, KITH_RECORD_MAX, "%llu\t%s\t%s\t%s\t%s\t%s\t%s\t%s",
		       (unsigned long long)chain->count + 1, now, w->what, w->name, mid, until,
		       w->zone, w->services);
	if (w->certificate != NULL) {
		char key[KITH_KEY_TEXT_LEN + 1];

		kith_key_write(w->certificate->identity, key);
		len += snprintf(out + len, sizeof(key) + sizeof("\t\t00"), "\t%s\t%02x", key, w->certificate->rights);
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

/* Where the chain ends. Only its last line is judged: all of it is for `kith issued`. */
static enum kith_exit find_end(struct kith_cli *c, const char *path, struct entries *e,
			       struct chain *chain)
{
	char sig[SIG_TEXT + 1] = "";
	size_t sig_len = sizeof(chain->last), last = 0;

	while (next_entry(e))
		last = e->line_number;
	if (last == 0)
		return KITH_EXIT_YES;
	chain->count = strtoull(e->line, NULL, 10);
	if (e->len > SIG_TEXT && e->line[e->len - SIG_TEXT - 1] == '\t')
		memcpy(sig, e->line + e->len - SIG_TEXT, SIG_TEXT);
	if (chain->count > 0 && kith_base64_read(sig, chain->last, &sig_len) == 0 &&
	    sig_len == sizeof(chain->last))
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "broken",
			     "restore the line from a copy, or move the file away to start a new list",
			     "%s:%zu: the last entry is damaged, so nothing is signed", path, last);
}

/* The file, locked, so that two who admit at once do not both follow the same line. -1: failed. */
static int lock(struct kith_cli *c, const struct kith_authority_file *authority, const char *path)
{
	const int fd = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

	if (fd >= 0 && flock(fd, LOCK_EX) == 0) {
		if (lseek(fd, 0, SEEK_END) > 0 ||
		    dprintf(fd,
			    "# Signing log of the authority of %s: kith issued verifies and lists it.\n",
			    authority->cluster) > 0)
			return fd;
	}
	(void)kith_cli_fail_errno(
		c, errno,
		"every signature is logged next to the authority file; copy that file to a writable "
		"directory",
		"%s", path);
	if (fd >= 0)
		close(fd);
	return -1;
}

enum kith_exit kith_issued_add(struct kith_cli *c, const struct kith_authority_file *authority,
			       const struct kith_issued *what)
{
	char path[KITH_ISSUED_PATH_MAX], line[1 + 2 * KITH_RECORD_MAX] = "\n";
	struct entries e = {.text = NULL};
	struct kith_report report = {.text = NULL};
	struct chain chain = {.count = 0};
	enum kith_file_result result;
	struct kith_identity id;
	enum kith_exit got;
	size_t len;
	int fd;

	if (!kith_issued_path(authority, path))
		return KITH_EXIT_YES;
	got = kith_admit_unlock(c, authority, &id);
	if (got != KITH_EXIT_YES)
		return got;
	fd = lock(c, authority, path);
	got = fd >= 0 ? load(c, path, fd, &e) : c->failure.exit;
	if (got == KITH_EXIT_YES)
		got = find_end(c, path, &e, &chain);
	if (got == KITH_EXIT_YES) {
		len = e.size > 0 && e.text[e.size - 1] != '\n'; /* ends an unterminated last line */
		len += compose(authority, &id, what, &chain, line + len);
		result = kith_file_append_fd(path, fd, line, len, &report);
		if (result != KITH_FILE_OK)
			got = kith_admit_file_failure(c, result, &report, path, NULL);
	}
	if (fd >= 0)
		close(fd);
	free(e.text);
	kith_wipe(&id, sizeof(id));
	kith_report_clear(&report);
	return got;
}
