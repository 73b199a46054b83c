/* SPDX-License-Identifier: ISC */
#include "cli/rpc/import.h"

#include "base/mem.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/rpc/change.h"
#include "codec/fields.h"
#include "codec/hcl_read.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

enum { CONTENT_MAX = 512 << 10, SHOWN_SIZE = 256 }; /* all files together */

struct reader {
	struct kith_cli *c;
	struct kith_writer *w; /* in the map of files */
	char *text;	       /* owned; CONTENT_MAX + 2 bytes */
	size_t len, total_len;
	unsigned file_count;
};

static bool has_suffix(const char *name, const char *suffix)
{
	const size_t len = strlen(name), suffix_len = strlen(suffix);

	return len > suffix_len && strcasecmp(name + len - suffix_len, suffix) == 0;
}

static bool has_key(struct kith_value map, const char *wanted)
{
	struct kith_value_walk walk = kith_value_walk(map);
	struct kith_value value;
	struct kith_bytes key;

	while (kith_value_pair(&walk, &key, &value))
		if (key.len == strlen(wanted) &&
		    strncasecmp((const char *)key.p, wanted, key.len) == 0)
			return true;
	return false;
}

/* A name at the top marks the body of a register request, or with a kind and no port a config entry
 * of Consul's mesh. */
static bool has_definition(struct kith_value file)
{
	return has_key(file, "service") || has_key(file, "services") || has_key(file, "check") ||
	       has_key(file, "checks") ||
	       (has_key(file, "name") && (!has_key(file, "kind") || has_key(file, "port")));
}

/* Returns true for valid HCL without services and checks. kithd reports what is invalid. */
static bool is_other_hcl(struct kith_bytes text)
{
	const struct kith_tree_limits limits = {KITH_RPC_BODY_MAX, KITH_DEFINITION_FILE_TOKENS,
						KITH_RPC_DEPTH_MAX};
	struct kith_tree *tree = kith_tree_new(&kith_alloc_libc);
	struct kith_writer w;
	struct kith_buf buf;
	char why[SHOWN_SIZE];
	bool is_other;

	if (tree == NULL)
		return false;
	kith_buf_init(&buf, &kith_alloc_libc, limits.len);
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_tree_start(tree, &limits);
	is_other = kith_hcl_read(text, &w, NULL, why, sizeof(why)) == 0 && kith_write_done(&w) &&
		   kith_tree_feed(tree, buf.p, buf.len) == 1 &&
		   !has_definition(kith_tree_root(tree));
	kith_tree_free(&tree);
	kith_buf_fini(&buf);
	return is_other;
}

/* Returns the first line that is not UTF-8, or 0. */
static unsigned find_bad_line(const char *text, size_t len)
{
	unsigned line = 1;
	uint32_t character;

	for (size_t at = 0, n; at < len; at += n) {
		n = kith_text_character(text + at, len - at, &character);
		if (n == 0)
			return line;
		line += character == '\n';
	}
	return 0;
}

static enum kith_exit refuse_unreadable(struct kith_cli *c, const char *path, int error)
{
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "--file: cannot read %s: %s", path,
			     strerror(error));
}

static enum kith_exit load(struct reader *r, const char *path)
{
	FILE *f = fopen(path, "re");
	int error;

	if (f == NULL)
		return refuse_unreadable(r->c, path, errno);
	r->len = fread(r->text, 1, CONTENT_MAX + 1, f);
	r->text[r->len] = '\0';
	error = ferror(f) ? errno : 0;
	(void)fclose(f);
	return error != 0 ? refuse_unreadable(r->c, path, error) : KITH_EXIT_YES;
}

/* A directory of Consul usually holds its agent's settings in HCL. They are not sent, because they
 * hold its keys. */
static enum kith_exit add_file(struct reader *r, const char *path)
{
	const enum kith_exit got = load(r, path);
	char shown[SHOWN_SIZE];
	unsigned bad_line;

	if (got != KITH_EXIT_YES)
		return got;
	if (has_suffix(path, ".hcl") && r->len <= CONTENT_MAX &&
	    is_other_hcl((struct kith_bytes){(const uint8_t *)r->text, r->len})) {
		kith_cli_say(r->c, "skipped %s: it defines no service and no check",
			     kith_clean(path, shown, sizeof(shown)));
		return KITH_EXIT_YES;
	}
	r->total_len += r->len + strlen(path);
	if (r->total_len > CONTENT_MAX)
		return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", "register them in parts",
				     "%s: the files exceed 512 KiB together", path);
	bad_line = find_bad_line(r->text, r->len);
	if (bad_line > 0)
		return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", "save it as UTF-8",
				     "%s: line %u is not UTF-8 text", path, bad_line);
	kith_write_key(r->w, path);
	kith_write_textn(r->w, r->text, r->len);
	r->file_count++;
	return KITH_EXIT_YES;
}

static int is_definition(const struct dirent *entry)
{
	return entry->d_name[0] != '.' &&
	       (has_suffix(entry->d_name, ".json") || has_suffix(entry->d_name, ".hcl"));
}

static bool is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static enum kith_exit add_directory(struct reader *r, const char *path)
{
	const char *slash = has_suffix(path, "/") ? "" : "/";
	enum kith_exit got = KITH_EXIT_YES;
	struct dirent **entries = NULL;
	const int count = scandir(path, &entries, is_definition, alphasort);

	if (count < 0)
		return refuse_unreadable(r->c, path, errno);
	for (int i = 0; i < count; i++) {
		char file[PATH_MAX + NAME_MAX + 2];

		(void)snprintf(file, sizeof(file), "%s%s%s", path, slash, entries[i]->d_name);
		free(entries[i]);
		if (got == KITH_EXIT_YES && !is_directory(file))
			got = add_file(r, file);
	}
	free((void *)entries);
	return got;
}

static enum kith_exit add_path(struct reader *r, const char *path)
{
	return is_directory(path) ? add_directory(r, path) : add_file(r, path);
}

static enum kith_exit write_files(struct kith_cli *c, const struct kith_args *a,
				  struct kith_writer *w)
{
	struct reader r = {.c = c, .w = w, .text = calloc(1, CONTENT_MAX + 2)};
	enum kith_exit got = KITH_EXIT_YES;
	const char *path;
	unsigned at = 0;

	if (r.text == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "--file");
	kith_write_key_map(w, "files");
	while (got == KITH_EXIT_YES && (path = kith_args_next(a, "file", &at)) != NULL)
		got = add_path(&r, path);
	for (int i = 0; got == KITH_EXIT_YES && i < a->operand_count; i++)
		got = add_path(&r, a->operands[i]);
	kith_write_end(w);
	free(r.text);
	if (got == KITH_EXIT_YES && r.file_count == 0)
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage", NULL,
			"--file: %s has no *.hcl or *.json file with a service or check",
			kith_args_get(a, "file"));
	return got;
}

static void say_imported(struct kith_cli *c, struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "imported"));
	const char *skipped = kith_reply_text(r, r->root, "skipped", "");
	struct kith_value one;

	if (kith_reply_bool(r->root, "abridged", false))
		kith_cli_say(
			c,
			"the files were registered; kithd did not store the long list of outcomes");
	while (kith_value_next(&walk, &one)) {
		const char *change = kith_reply_text(r, one, "change", "");
		const char *subject = kith_ask_clean(r, kith_reply_text(r, one, "id", ""));
		const char *ignored = kith_reply_text(r, one, "ignored", "");

		if (*subject == '\0')
			subject = "this host's checks";
		if (strcmp(change, "none") == 0)
			kith_cli_say(c, "%s: nothing changed", subject);
		else
			kith_cli_say(c, "%s: %s", subject,
				     strcmp(change, "added") == 0 ? "registered" : "updated");
		if (*ignored != '\0')
			kith_cli_say(c, "%s: warning: unsupported fields are ignored: %s", subject,
				     kith_ask_clean(r, ignored));
	}
	if (*skipped != '\0')
		kith_cli_say(c, "skipped keys that define no service and no check: %s",
			     kith_ask_clean(r, skipped));
}

enum kith_exit kith_import(struct kith_cli *c, const struct kith_args *a)
{
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	for (size_t i = 0; i < KITH_FIELD_COUNT; i++)
		if (kith_fields[i].flag != NULL && kith_args_has(a, kith_fields[i].flag))
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "set it in the file",
					     "--%s cannot be used with --file",
					     kith_fields[i].flag);
	kith_ask_init(&q);
	got = write_files(c, a, &q.w);
	if (got == KITH_EXIT_YES)
		got = kith_change_ask(c, "kith.import", &q, &r);
	else
		kith_buf_fini(&q.buf);
	if (got == KITH_EXIT_YES && !c->json) {
		say_imported(c, &r);
		kith_change_warn(c, &r);
	}
	return got;
}

enum kith_exit kith_import_refuse_path(struct kith_cli *c, const char *name)
{
	char hint[KITH_SHELL_WORD_MAX + 128];
	struct kith_text t;
	struct stat st;

	if (!has_suffix(name, ".json") && !has_suffix(name, ".hcl") &&
	    !((strchr(name, '/') != NULL || has_suffix(name, ".d")) && stat(name, &st) == 0))
		return KITH_EXIT_YES;
	kith_text_init(&t, hint, sizeof(hint));
	kith_text_str(&t, "to register its definitions: kith register --file ");
	kith_text_shell(&t, name);
	kith_text_str(&t, "\nto use it as a name, add --id or a port");
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
			     "register: '%s' looks like a file, not like the name of a service",
			     name);
}
