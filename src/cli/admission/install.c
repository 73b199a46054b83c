/* SPDX-License-Identifier: ISC */
#include "cli/admission/install.h"

#include "base/shell.h"
#include "base/text.h"
#include "cli/admission/vouch.h"
#include "files/machine.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum kith_exit kith_install_find(struct kith_install *in, struct kith_cli *c, const char *state,
				 const char *config)
{
	memset(in, 0, sizeof(*in));
	if (!kith_place_state(state, in->state_dir) ||
	    strlen(in->state_dir) + KITH_STATE_NAME_ROOM > sizeof(in->state.path))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "name it with --state DIR",
				     "no state directory: HOME is not set, or the path is too long");
	memcpy(in->state.path, in->state_dir, strlen(in->state_dir) + 1);
	if (state != NULL && config == NULL)
		return KITH_EXIT_YES; /* a place of one's own: the system's kith.conf is not its */
	if (!kith_place_config(config, in->config_dir))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "name it with --config DIR",
				     "no directory for kith.conf: HOME is not set, or the path is too long");
	snprintf(in->config_path, sizeof(in->config_path), "%s/kith.conf", in->config_dir);
	return KITH_EXIT_YES;
}

enum kith_exit kith_install_open(struct kith_install *in, struct kith_cli *c, const char *state,
				 const char *config)
{
	struct kith_report report = {.text = NULL};
	enum kith_file_result result;
	enum kith_exit got;
	int error;

	got = kith_install_find(in, c, state, config);
	if (got != KITH_EXIT_YES)
		return got;
	error = kith_place_make(in->state_dir, 0700);
	if (error == 0)
		error = kith_place_become_owner(in->state_dir);
	if (error != 0)
		return kith_cli_fail_errno(c, error, "use sudo, or --state DIR",
					   "cannot use the state directory %s", in->state_dir);
	result = kith_state_open(&in->state, in->state_dir, &report);
	kith_place_return();
	if (result == KITH_FILE_OK)
		in->is_open = true;
	else
		got = kith_admit_file_failure(c, result, &report, in->state_dir,
					      result == KITH_FILE_BUSY ? kith_install_stop_hint(in)
								       : "use sudo, or --state DIR");
	kith_report_clear(&report);
	return got;
}

void kith_install_close(struct kith_install *in)
{
	if (in->is_open)
		kith_state_close(&in->state);
	in->is_open = false;
}

enum kith_exit kith_install_identity(struct kith_install *in, struct kith_cli *c,
				     uint8_t seed[KITH_KEY_LEN], bool *found)
{
	struct kith_report report = {.text = NULL};
	enum kith_exit got = KITH_EXIT_YES;
	enum kith_file_result result = kith_place_begin_reading(in->state_dir, &report);

	if (result == KITH_FILE_OK) {
		result = kith_state_identity_read(&in->state, seed, &report);
		kith_place_return();
	}
	*found = result == KITH_FILE_OK;
	if (result != KITH_FILE_OK && result != KITH_FILE_ABSENT)
		got = kith_admit_file_failure(c, result, &report, in->state_dir, NULL);
	kith_report_clear(&report);
	return got;
}

bool kith_install_is_copied(const struct kith_install *in)
{
	bool differs;

	if (kith_place_become_owner(in->state_dir) != 0)
		return false;
	differs = kith_machine_differs(&in->state);
	kith_place_return();
	return differs;
}

/* What is written between begin() and finish() belongs to the owner of the state directory. */
static enum kith_exit begin(struct kith_install *in, struct kith_cli *c)
{
	int error = kith_place_become_owner(in->state_dir);

	if (error == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail_errno(c, error, NULL, "cannot write as the owner of %s",
				   in->state_dir);
}

static enum kith_exit finish(struct kith_install *in, struct kith_cli *c,
			     enum kith_file_result result, struct kith_report *report)
{
	enum kith_exit got = KITH_EXIT_YES;
	char hint[2 * KITH_PLACE_MAX];
	struct kith_text t;

	kith_place_return();
	kith_text_init(&t, hint, sizeof(hint));
	kith_text_str(&t, "to empty this one: ");
	kith_place_emptying(&t, in->state_dir);
	kith_text_str(&t, kith_state_is_revoked(in->state_dir)
				  ? "\nthe existing identity was revoked"
				  : "\nor keep the existing identity: kith init --identity prints its key, "
				    "for kith admit NAME --key KEY");
	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, report, in->state_dir,
					      result == KITH_FILE_EXISTS ? hint : NULL);
	kith_report_clear(report);
	return got;
}

enum kith_exit kith_install_new_identity(struct kith_install *in, struct kith_cli *c,
					 const uint8_t seed[KITH_KEY_LEN],
					 const struct kith_mid *mid)
{
	struct kith_report report = {.text = NULL};
	enum kith_exit got = begin(in, c);

	if (got != KITH_EXIT_YES)
		return got;
	return finish(in, c, kith_state_identity_write(&in->state, seed, mid, &report), &report);
}

enum kith_exit kith_install_mark_first(struct kith_install *in, struct kith_cli *c)
{
	struct kith_report report = {.text = NULL};
	char path[KITH_PATH_MAX];
	const enum kith_exit got = begin(in, c);

	if (got != KITH_EXIT_YES)
		return got;
	kith_state_path(&in->state, KITH_STATE_FIRST, path);
	return finish(in, c, kith_file_write(path, 0, "", 0, &report), &report);
}

static enum kith_exit write_config(struct kith_install *in, struct kith_cli *c, const struct kith_idfile *f)
{
	char text[4096];
	int fd, len, error;
	ssize_t written;

	if (in->config_path[0] == '\0')
		return KITH_EXIT_YES;
	error = kith_place_make(in->config_dir, 0755);
	if (error != 0)
		return kith_cli_fail_errno(c, error, "use sudo, or --config DIR",
					   "cannot create the directory %s", in->config_dir);
	fd = open(in->config_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (fd < 0 && errno == EEXIST)
		return KITH_EXIT_YES;
	if (fd < 0)
		return kith_cli_fail_errno(c, errno, "use sudo, or --config DIR",
					   "cannot write %s", in->config_path);
	len = snprintf(text, sizeof(text),
		       "; Settings of kithd: see kith.conf(5). kithd --print-config shows the effective "
		       "values.\n"
		       "; The cluster, its keys and seeds come from cluster.join in the state directory.\n"
		       "; This host is %s of %s.\n",
		       f->name, f->cluster);
	written = write(fd, text, (size_t)len);
	error = written < 0 ? errno : written != len ? ENOSPC : 0;
	if (close(fd) != 0 && error == 0)
		error = errno;
	in->config_written = error == 0;
	if (error == 0)
		return KITH_EXIT_YES;
	unlink(in->config_path);
	return kith_cli_fail_errno(c, error, NULL, "cannot write %s", in->config_path);
}

/* Reads the installed certificate. Returns false unless a ticket signed it. */
static bool read_ticket_certificate(const struct kith_install *in, struct kith_certificate *cert)
{
	struct kith_report report = {.text = NULL};
	struct kith_idfile f;
	const bool found = kith_place_read_installed(in->state_dir, &f, &report) == KITH_FILE_OK &&
			   kith_vouch_is_of_ticket(&f) &&
			   kith_cert_read(f.certificate, f.certificate_len, cert) == 0;

	kith_report_clear(&report);
	kith_idfile_wipe(&f);
	return found;
}

enum kith_exit kith_install_file(struct kith_install *in, struct kith_cli *c,
				 const struct kith_idfile *f, const struct kith_mid *mid)
{
	struct kith_report report = {.text = NULL};
	struct kith_certificate old;
	const bool leaves_ticket = !kith_vouch_is_of_ticket(f) && read_ticket_certificate(in, &old);
	/* First: cluster.join makes the host a member, so all else is to be done by then. */
	enum kith_exit got = write_config(in, c, f);

	if (got == KITH_EXIT_YES)
		got = begin(in, c);
	if (got == KITH_EXIT_YES)
		got = finish(in, c, kith_state_install(&in->state, f, mid, &report), &report);
	if (got != KITH_EXIT_YES && in->config_written)
		unlink(in->config_path);
	if (got == KITH_EXIT_YES && leaves_ticket) {
		char ticket[2 * sizeof(old.issuer) + 1];

		kith_hex_write(old.issuer, sizeof(old.issuer), ticket);
		kith_vouch_warn_leaves_ticket(c, f->name, old.identity, ticket);
	}
	return got;
}

enum kith_exit kith_install_await(struct kith_cli *c, const char *dir, const struct kith_idfile *f,
				  enum kith_receipt_line line)
{
	enum { POLL_MS = 20 };
	const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};

	for (int64_t waited_ms = 0; !kith_receipt_lists(dir, f, line); waited_ms += POLL_MS) {
		if (line == KITH_RECEIPT_CERTIFICATE && kith_receipt_lists(dir, f, KITH_RECEIPT_REFUSED))
			return kith_cli_fail(c, KITH_EXIT_REFUSED, "certificate",
					     "the program received a warning with the reason; see its log",
					     "the embedded member in %s refused the new certificate", dir);
		if (waited_ms >= c->timeout_ms)
			return kith_cli_fail(c, KITH_EXIT_TIMEOUT, "timeout",
					     "check that its program calls kith_agent_next() and names no "
					     "other identity file, then repeat the command",
					     "the embedded member in %s did not confirm the change", dir);
		nanosleep(&pause, NULL);
	}
	return KITH_EXIT_YES;
}

const char *kith_install_stop_hint(const struct kith_install *in)
{
	return kith_receipt_holder(in->state_dir) == KITH_HOLDER_EMBEDDED
		       ? "stop the program that embeds the member first"
		       : "stop kithd first: systemctl stop kithd";
}

const char *kith_install_start(const struct kith_install *in, char *out, size_t size)
{
	char state[KITH_SHELL_WORD_MAX], config[KITH_SHELL_WORD_MAX];

	if (kith_place_is_system(in->state_dir) && access("/run/systemd/system", F_OK) == 0)
		snprintf(out, size, "systemctl enable --now kithd");
	else if (in->config_path[0] == '\0')
		snprintf(out, size, "kithd --state %s", kith_shell_word("", in->state_dir, state));
	else
		snprintf(out, size, "kithd -c %s --state %s", kith_shell_word("", in->config_path, config),
			 kith_shell_word("", in->state_dir, state));
	return out;
}

void kith_install_say(const struct kith_install *in, struct kith_cli *c)
{
	if (in->config_path[0] != '\0')
		kith_cli_say(c, in->config_written ? "  %s  written"
						   : "  %s  already exists; not changed",
			     in->config_path);
}
