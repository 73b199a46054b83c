/* SPDX-License-Identifier: ISC */
/*
 * `kith key`: the cluster keys of this host, or those that an authority's file gives to
 * new ones. cli/admission/rotation.h replaces the key of a whole cluster; the other subcommands do
 * so by hand. The order is kept by refusing the wrong step: each host accepts a new key before any
 * sends with it, and sends with it before any drops the old one.
 */
#include "cli/verbs/verb.h"

#include "base/crc.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/admission/file/admit.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/signer/gate.h"
#include "cli/admission/rotation.h"
#include "cli/admission/install/running.h"
#include "cli/rpc/ask.h"
#include "cli/admission/file/passphrase.h"
#include "cli/host/place.h"
#include "files/base64.h"
#include "files/receipt.h"
#include "files/secret.h"
#include "host/enrol.h"
#include "seal/hash.h"

#include <errno.h>
#include <string.h>

enum { ID_TEXT = KITH_KEY_ID_TEXT };

static const struct kith_flag kith_key_flags[] = {
	{"first", 'f', NULL, "also send with this key from now on"},
	{"authority", 'a', "FILE", "use the keys in this authority file"},
	{"grace", 0, "DURATION", "how long the old key fetches the new (3650d)"},
	{"end-grace", 0, NULL, "end that period now, and keep the key"},
	{"new", 0, "FILE", "read the new passphrase from FILE (default: prompt)"},
	{"state", 0, "DIR", "the state directory"},
	{NULL, 0, NULL, NULL},
};

static const struct kith_subcommand subcommands[] = {
	{"rotate", "", 0, 0, "authority grace end-grace", "new",
	 "Replaces the cluster key on all members and in the authority file. Repeat the\n"
	 "command after a failure. During the grace period, a host with a former key and\n"
	 "a valid certificate gets the new key. By default the period outlasts every\n"
	 "certificate, ticket and pool. --grace also shortens the periods of earlier\n"
	 "keys, and no period can be extended later.\n"
	 "A rotation fails when no further member has confirmed a step for a minute, or\n"
	 "for --timeout."},
	{"new", "", 0, 0, "", "grace end-grace", "Prints a new cluster key, for kith key add FILE."},
	{"list", "", 0, 0, "authority state", "grace end-grace",
	 "Lists the cluster keys that this host accepts. The first key sends."},
	{"add", "FILE", 1, 1, "first authority state", "grace end-grace",
	 "Makes this host accept the key in FILE (- is standard input) at once."},
	{"drop", "KEY", 1, 1, "authority state", "grace end-grace",
	 "Makes this host stop accepting a key at once. kith key list shows its name.\n"
	 "The sending key cannot be dropped."},
	{"copy", "FILE", 1, 1, "authority", "grace end-grace",
	 "Gives the file of --authority the cluster keys of FILE (- is standard input),\n"
	 "which is an authority file, a ticket or a member's cluster.join."},
	{"passphrase", "FILE", 1, 1, "new", "grace end-grace",
	 "Sets, changes or removes the passphrase of an authority file.\n"
	 "An empty answer at the prompt removes it."},
	{NULL, NULL, 0, 0, NULL, NULL, NULL},
};

/* A file with cluster keys, and where it has them. */
struct ring {
	char path[KITH_PATH_MAX], dir[KITH_PLACE_MAX]; /* dir "": an authority's file */
	struct kith_state state;
	struct kith_credentials stored;
	struct kith_idfile id;
	struct kith_authority_file authority;
	uint8_t (*keys)[KITH_KEY_LEN];
	uint8_t *count;
};

/* --- the file -------------------------------------------------------------------------------- */

static enum kith_exit find(struct kith_cli *c, const struct kith_args *a, struct ring *k)
{
	const char *file = kith_args_get(a, "authority");
	int len;

	if (file == NULL && !kith_place_state(kith_args_get(a, "state"), k->dir))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "name it with --state DIR",
				     "no state directory: HOME is not set, or the path is too long");
	len = file != NULL ? snprintf(k->path, sizeof(k->path), "%s", file)
			   : snprintf(k->path, sizeof(k->path), "%s/" KITH_STATE_JOIN, k->dir);
	if (len < 0 || (size_t)len >= sizeof(k->path))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "the path is too long");
	return KITH_EXIT_YES;
}

static enum kith_file_result lock_and_reread(struct kith_cli *c, struct ring *k, struct kith_report *r)
{
	enum kith_file_result result = kith_place_begin_reading(k->dir, r);

	if (result == KITH_FILE_OK)
		result = kith_credentials_open(&k->stored, &k->state, NULL, c->timeout_ms, r);
	kith_place_return();
	k->id = k->stored.file;
	return result;
}

/* Returns whether the last rotation overrides some of the host's keys, and if so applies it. */
static bool apply_rotation(struct ring *k)
{
	struct kith_report ignored = {.text = NULL};
	const bool is_changed = kith_place_begin_reading(k->dir, &ignored) == KITH_FILE_OK &&
				kith_enrol_apply_rotation(&k->id, &k->state);

	kith_place_return();
	kith_report_clear(&ignored);
	return is_changed;
}

static enum kith_exit ring_read(struct kith_cli *c, const struct kith_args *a, struct ring *k)
{
	struct kith_report report = {.text = NULL};
	enum kith_exit got = find(c, a, k);
	enum kith_file_result result;

	if (got != KITH_EXIT_YES)
		return got;
	kith_admit_forbid_dumps();
	if (k->dir[0] == '\0') {
		result = kith_authority_read(k->path, &k->authority, &report);
		k->keys = k->authority.cluster_keys;
		k->count = &k->authority.cluster_key_count;
	} else {
		memcpy(k->state.path, k->dir, strlen(k->dir) + 1);
		result = kith_place_read_installed(k->dir, &k->id, &report);
		if (result == KITH_FILE_OK && strcmp(a->operands[0], "list") != 0)
			result = lock_and_reread(c, k, &report);
		if (result == KITH_FILE_OK)
			(void)apply_rotation(k);
		k->keys = k->id.cluster_keys;
		k->count = &k->id.cluster_key_count;
	}
	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, k->path,
					      result == KITH_FILE_DENIED ? "use sudo, or --state DIR"
					      : result == KITH_FILE_ABSENT
						      ? "for the system's kithd, use sudo; if this host is not "
							"a member yet, run kith join FILE"
						      : NULL);
	kith_report_clear(&report);
	return got;
}

static enum kith_exit ring_write(struct kith_cli *c, struct ring *k)
{
	struct kith_report report = {.text = NULL};
	enum kith_exit got = KITH_EXIT_YES;
	enum kith_file_result result;
	int error = k->dir[0] != '\0' ? kith_place_become_owner(k->dir) : 0;

	if (error != 0)
		return kith_cli_fail_errno(c, error, NULL, "cannot write as the owner of %s", k->dir);
	result = k->dir[0] != '\0' ? kith_credentials_note(&k->stored, &report)
				   : kith_authority_write(k->path, 0, &k->authority, &report);
	if (result == KITH_FILE_OK && k->dir[0] != '\0')
		result = kith_credentials_store(&k->stored, &k->id, &report);
	kith_place_return();
	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, k->path, NULL);
	kith_report_clear(&report);
	return got;
}

/* A change that the member does not take is undone, so that the command can be repeated. It stays for
 * an unreachable member, which may have read the file already. */
static enum kith_exit change(struct kith_cli *c, struct ring *k)
{
	enum kith_exit got;

	if (k->dir[0] != '\0' && apply_rotation(k))
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "rotated",
				     "use kith key rotate, or a new key",
				     "that change would undo a step of the last rotation");
	got = ring_write(c, k);
	if (got != KITH_EXIT_YES || k->dir[0] == '\0')
		return got;
	if (kith_receipt_holder(k->dir) == KITH_HOLDER_NONE) {
		kith_cli_say(c, "%s is not running; the change takes effect when it starts", k->id.name);
		return KITH_EXIT_YES;
	}
	got = kith_running_find(c, k->dir, &k->id);
	if (got == KITH_EXIT_YES)
		got = kith_running_take_keys(c, k->dir, &k->id);
	if (got == KITH_EXIT_UNREACHABLE)
		return kith_running_lags(c, k->path);
	return got == KITH_EXIT_YES ? got : kith_running_undo(c, &k->stored);
}

/* --- new, list, add, drop -------------------------------------------------------------------- */

static enum kith_exit make(struct kith_cli *c)
{
	char text[KITH_KEY_TEXT_LEN + 1], id[ID_TEXT];
	uint8_t key[KITH_KEY_LEN];
	struct kith_answer an;
	enum kith_exit got = kith_admit_key(c, key);

	if (got != KITH_EXIT_YES)
		return got;
	kith_admit_protect_output(c);
	kith_key_write(key, text);
	kith_key_id(key, id);
	kith_wipe(key, sizeof(key));
	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "id", id);
		kith_answer_text(&an, "key", text);
		got = kith_answer_print(&an, c);
	} else {
		fprintf(c->out, "%s\n", text);
	}
	kith_wipe(text, sizeof(text));
	kith_cli_say(c, "%s is a new cluster key; keep it secret. Next, on every host: kith key add FILE",
		     id);
	return got;
}

static enum kith_exit list(struct kith_cli *c, const struct ring *k)
{
	static const char *const heads[] = {"KEY", "USE", NULL};
	struct kith_answer an;
	struct kith_table t;
	char id[ID_TEXT];

	kith_answer_init(&an, true);
	kith_write_key_array(&an.w, "keys");
	kith_table_init(&t, heads);
	for (uint8_t i = 0; i < *k->count; i++) {
		const char *cells[] = {id, i == 0 ? "sends, accepted" : "accepted"};

		kith_key_id(k->keys[i], id);
		kith_write_map(&an.w);
		kith_write_key_text(&an.w, "id", id);
		kith_write_key_bool(&an.w, "sends", i == 0);
		kith_write_end(&an.w);
		kith_table_row(&t, KITH_COLOR_NONE, cells);
	}
	kith_write_end(&an.w);
	if (c->json) {
		kith_table_fini(&t);
		return kith_answer_print(&an, c);
	}
	kith_table_print(&t, c);
	kith_table_fini(&t);
	kith_buf_fini(&an.buf);
	return KITH_EXIT_YES;
}

/* A key is read from a file or standard input: a command line is seen by everybody. */
static enum kith_exit read_key(struct kith_cli *c, const char *path, uint8_t key[KITH_KEY_LEN])
{
	char line[256] = "";
	struct kith_bytes text;
	const char *wrong;
	size_t len = 0;
	FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	enum kith_exit got = KITH_EXIT_YES;

	if (file == NULL)
		return kith_cli_fail_errno(c, errno, "create one with kith key new", "%s", path);
	setvbuf(file, NULL, _IONBF, 0);
	while (len < sizeof(line) - 1 && fread(line + len, 1, 1, file) == 1 && line[len] != '\n')
		len++;
	wrong = kith_secret_line(line, len, &text);
	memmove(line, text.p, text.len);
	line[text.len] = '\0';
	if (wrong != NULL)
		got = kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", NULL, "%s: %s", path, wrong);
	else if (kith_key_read(line, key) != 0)
		got = kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", "create one with kith key new",
				    "%s: the first line is not a valid cluster key", path);
	if (file != stdin)
		fclose(file);
	kith_wipe(line, sizeof(line));
	return got;
}

static void say_added(struct kith_cli *c, const struct ring *k, const char *id, bool is_first,
		      bool is_same)
{
	const bool is_host = k->dir[0] != '\0';

	if (is_same)
		kith_cli_say(c, "%s is already %s; nothing changed", id,
			     is_first ? "the sending key" : "accepted");
	else if (!is_first)
		kith_cli_say(c, "%s is accepted %s", id, is_host ? "here" : "by hosts admitted from now on");
	else
		kith_cli_say(c, "%s is now the sending key of %s", id,
			     is_host ? "this host" : "newly admitted hosts");
	if (is_host)
		kith_cli_say(c, is_first ? "Once every host sends with it, run on each: kith key drop OLD"
					 : "Once every host accepts it, run on each: kith key add --first FILE");
}

/* The same key may be added again, to send with it. */
static enum kith_exit add(struct kith_cli *c, struct ring *k, const char *path, bool is_first)
{
	uint8_t key[KITH_KEY_LEN], at = 0;
	char id[ID_TEXT];
	enum kith_exit got = read_key(c, path, key);
	bool is_same;

	if (got != KITH_EXIT_YES)
		return got;
	while (at < *k->count && !kith_ct_equal(k->keys[at], key, KITH_KEY_LEN))
		at++;
	if (at == *k->count && at == KITH_CLUSTER_KEYS_MAX)
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "full",
				     "remove one: kith key list, then kith key drop KEY",
				     "the limit of %d keys is reached", KITH_CLUSTER_KEYS_MAX);
	if (at == *k->count && is_first && k->dir[0] != '\0')
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "not_accepted",
				     "on every host: kith key add FILE; only then: kith key add --first FILE",
				     "this host does not accept the key yet, so others may not either");
	is_same = at < *k->count && (!is_first || at == 0);
	if (at == *k->count)
		++*k->count;
	if (is_first) {
		memmove(k->keys[1], k->keys[0], (size_t)at * KITH_KEY_LEN);
		at = 0;
	}
	memcpy(k->keys[at], key, KITH_KEY_LEN);
	kith_key_id(key, id);
	kith_wipe(key, sizeof(key));
	got = change(c, k);
	if (got == KITH_EXIT_YES)
		say_added(c, k, id, at == 0, is_same);
	return got;
}

static enum kith_exit drop(struct kith_cli *c, struct ring *k, const char *id)
{
	char text[ID_TEXT] = "", word[KITH_SHELL_WORD_MAX];
	uint8_t at = 0;
	enum kith_exit got;

	for (; at < *k->count; at++) {
		kith_key_id(k->keys[at], text);
		if (strcmp(text, id) == 0)
			break;
	}
	/* An interrupted drop may have changed the file, but not the running member. */
	if (at == *k->count &&
	    (strlen(id) != ID_TEXT - 1 || memcmp(k->stored.note.dropped_id, id, ID_TEXT - 1) != 0))
		return kith_cli_fail(c, KITH_EXIT_NO, "not_found", "see kith key list",
				     "unknown key %s", id);
	if (at == 0)
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "in_use",
				     "first switch every host to another key: kith key add --first FILE",
				     "%s is the sending key and cannot be dropped", id);
	if (at < *k->count) {
		memmove(k->keys[at], k->keys[at + 1], (size_t)(*k->count - at - 1) * KITH_KEY_LEN);
		kith_wipe(k->keys[--*k->count], KITH_KEY_LEN);
	}
	memcpy(k->stored.note.dropped_id, id, ID_TEXT - 1);
	got = change(c, k);
	if (got == KITH_EXIT_YES)
		kith_cli_say(c, "%s is no longer accepted. To undo: kith key add FILE%s, with that key", id,
			     kith_shell_word(" --authority ", k->dir[0] == '\0' ? k->path : NULL, word));
	return got;
}

/* Reads the cluster and the keys of an identity file, a ticket or an authority file. */
static enum kith_exit read_source(struct kith_cli *c, const char *path, struct kith_idfile *f)
{
	struct kith_report report = {.text = NULL};
	struct kith_authority_file authority;
	char input[KITH_IDFILE_TEXT_MAX], *text = input;
	enum kith_file_result result;
	enum kith_exit got = KITH_EXIT_YES;
	size_t len = 0;

	if (strcmp(path, "-") == 0)
		got = kith_admit_read_input(c, input, sizeof(input), &len);
	else if ((result = kith_file_read(path, 0, &text, &len, &report)) != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, path, NULL);
	if (got == KITH_EXIT_YES && kith_idfile_parse(path, text, len, f, &report) != KITH_FILE_OK &&
	    kith_authority_parse(path, text, len, &authority, &report) == KITH_FILE_OK) {
		memcpy(f->cluster, authority.cluster, sizeof(f->cluster));
		memcpy(f->cluster_keys, authority.cluster_keys, sizeof(f->cluster_keys));
		f->cluster_key_count = authority.cluster_key_count;
		f->former = authority.former;
	}
	if (text != input)
		kith_file_free(&text, len);
	kith_wipe(input, sizeof(input));
	kith_authority_wipe(&authority);
	kith_report_clear(&report);
	return got;
}

static enum kith_exit copy(struct kith_cli *c, struct ring *k, const char *path)
{
	enum kith_exit got = read_source(c, path, &k->id);
	struct kith_signer signer = {.file = &k->authority};
	struct kith_cli unreported = *c;
	char id[ID_TEXT];

	if (got != KITH_EXIT_YES)
		return got;
	if (k->id.cluster_key_count == 0 || strcmp(k->id.cluster, k->authority.cluster) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file",
				     "name an authority file, a ticket or a member's cluster.join",
				     "%s has no cluster key of %s", path, k->authority.cluster);
	kith_admit_take_keys(&k->authority, &k->id);
	kith_key_id(k->keys[0], id);
	got = kith_signer_ask(c, &signer, false);
	if (got == KITH_EXIT_YES && kith_gate_check_keys(&unreported, &signer) != KITH_EXIT_YES)
		got = kith_cli_fail(c, KITH_EXIT_REFUSED, "outdated_key",
				    "copy from the current file, and name the outdated one with --authority",
				    "kithd does not accept the cluster key of %s; nothing changed", path);
	kith_signer_close(&signer);
	if (got == KITH_EXIT_YES)
		got = change(c, k);
	if (got == KITH_EXIT_YES)
		say_added(c, k, id, true, false);
	return got;
}

/* --- the authority's passphrase -------------------------------------------------------------- */

static enum kith_exit passphrase(struct kith_cli *c, const char *path, const char *from)
{
	struct kith_authority_lock lock;
	struct kith_authority_file f;
	enum kith_exit got;

	if (from == NULL && !kith_passphrase_may_ask())
		return kith_cli_fail(c, KITH_EXIT_USAGE, "passphrase", "put it in a file and use --new FILE",
				     "no terminal to prompt for the new passphrase");
	got = kith_admit_lock_file(c, path, &lock);
	if (got == KITH_EXIT_YES)
		got = kith_admit_read_authority(c, path, "create one with kith init CLUSTER", &f);
	if (got == KITH_EXIT_YES)
		got = kith_passphrase_open(c, path, &f);
	if (got == KITH_EXIT_YES)
		got = kith_passphrase_seal(c, path, from, &f);
	if (got == KITH_EXIT_YES)
		got = kith_admit_write_authority(c, &f, 0, NULL);
	if (got == KITH_EXIT_YES)
		kith_cli_say(c, f.is_sealed ? "%s has a new passphrase; existing copies keep the old one"
					    : "%s has no passphrase: anyone who has the file can admit "
					      "hosts", path);
	kith_authority_unlock(&lock);
	kith_authority_wipe(&f);
	return got;
}

static enum kith_exit confirm(struct kith_cli *c, enum kith_exit got)
{
	struct kith_answer an;

	if (got != KITH_EXIT_YES || !c->json)
		return got;
	kith_answer_init(&an, true);
	return kith_answer_print(&an, c);
}

static bool is_rotation(const struct kith_args *a)
{
	return a->operand_count > 0 && strcmp(a->operands[0], "rotate") == 0;
}

static enum kith_via via(const struct kith_args *a)
{
	const bool is_copy = a->operand_count > 0 && strcmp(a->operands[0], "copy") == 0;

	return is_rotation(a) || is_copy ? KITH_VIA_USED : KITH_VIA_IGNORED;
}

static enum kith_exit kith_cmd_key(struct kith_cli *c, const struct kith_args *a)
{
	const char *word = a->operands[0], *what = a->operand_count > 1 ? a->operands[1] : NULL;
	const bool is_passphrase = strcmp(word, "passphrase") == 0;
	const bool is_copy = strcmp(word, "copy") == 0;
	struct kith_authority_lock lock = {.path = NULL};
	struct ring k = {.path = ""};
	enum kith_exit got = KITH_EXIT_YES;

	if (is_rotation(a))
		return kith_rotation_run(c, a);
	if (is_copy && !kith_args_has(a, "authority"))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith help key",
				     "key copy: name the file to change with --authority");
	if (strcmp(word, "new") == 0)
		return make(c);
	if (is_passphrase)
		return confirm(c, passphrase(c, what, kith_args_get(a, "new")));
	if (!is_copy && kith_args_has(a, "authority"))
		kith_args_ignore(c, a, "state", "the keys of an authority file");
	if (what != NULL && kith_args_has(a, "authority"))
		got = kith_admit_lock_file(c, kith_args_get(a, "authority"), &lock);
	if (got == KITH_EXIT_YES)
		got = ring_read(c, a, &k);
	if (got == KITH_EXIT_YES)
		got = strcmp(word, "list") == 0  ? list(c, &k)
		      : is_copy                  ? copy(c, &k, what)
		      : strcmp(word, "add") == 0 ? add(c, &k, what, kith_args_has(a, "first"))
						 : drop(c, &k, what);
	kith_authority_unlock(&lock);
	kith_credentials_close(&k.stored);
	kith_wipe(&k, sizeof(k));
	return what != NULL ? confirm(c, got) : got;
}

const struct kith_verb kith_verb_key = {
	.group = "manage",
	.name = "key",
	.args = "rotate|new|list|add FILE|drop KEY|copy FILE|passphrase FILE",
	.synopsis = "manage cluster keys and the authority's passphrase",
	.help = "kithd drops packets that no cluster key authenticates. rotate replaces the key\n"
		"on all members and in the authority file; repeat it after a failure.\n"
		"To do so by hand, create a key with kith key new >FILE. Then finish each step\n"
		"on every host before you start the next:\n"
		"  kith key add FILE          accept the new key\n"
		"  kith key add --first FILE  send with it\n"
		"  kith key drop OLD          stop accepting the old key; list shows its name\n"
		"copy gives the file of --authority the cluster keys of another file.\n"
		"passphrase changes the passphrase of an authority file. See kith-admission(7).\n"
		"If a member runs here, a change succeeds only once that member uses it.",
	.flags = kith_key_flags,
	.operands_min = 1,
	.operands_max = 2,
	.operands = KITH_OPERANDS_WORDS,
	.words = "rotate new list add drop copy passphrase",
	.subcommands = subcommands,
	.via = via,
	.run = kith_cmd_key,
};
