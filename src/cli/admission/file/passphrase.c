/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/passphrase.h"

#include "cli/admission/file/admit.h"
#include "files/secret.h"
#include "seal/vault.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

enum { WORDS_MAX = 1024, TRIES = 3 };

static_assert((int)KITH_AUTHORITY_SEALED_LEN == (int)KITH_VAULT_LEN, "the file holds a vault");

/* --- where it comes from --------------------------------------------------------------------- */

static volatile sig_atomic_t interrupted;

static void on_signal(int number)
{
	interrupted = number;
}

/* One line without its end; -1: nothing came, or it is too long. */
static int read_line(int fd, char words[WORDS_MAX])
{
	size_t len = 0;
	ssize_t n = 1;

	while (len < WORDS_MAX && interrupted == 0 && (n = read(fd, words + len, 1)) == 1 &&
	       words[len] != '\n')
		len++;
	if (interrupted != 0 || len == WORDS_MAX || n < 0 || (n == 0 && len == 0))
		return -1;
	len -= len > 0 && words[len - 1] == '\r';
	words[len] = '\0';
	return (int)len;
}

/* Asks with the echo off, which comes back even if somebody gives up. */
static int ask_terminal(int fd, const char *question, char words[WORDS_MAX])
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
	const struct sigaction stop = {.sa_handler = on_signal};
	struct sigaction was[sizeof(numbers) / sizeof(*numbers)];
	struct termios shown, hidden;
	int len = -1;

	if (tcgetattr(fd, &shown) != 0)
		return -1;
	hidden = shown;
	hidden.c_lflag &= ~(tcflag_t)ECHO;
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		sigaction(numbers[i], &stop, &was[i]);
	if (tcsetattr(fd, TCSAFLUSH, &hidden) == 0 && dprintf(fd, "%s: ", question) > 0)
		len = read_line(fd, words);
	(void)dprintf(fd, "\n");
	(void)tcsetattr(fd, TCSAFLUSH, &shown);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		sigaction(numbers[i], &was[i], NULL);
	if (interrupted != 0)
		raise(interrupted);
	return len;
}

static enum kith_exit from_file(struct kith_cli *c, const char *from, char words[WORDS_MAX],
				int *len)
{
	const bool is_input = strcmp(from, "-") == 0;
	const int fd = is_input ? STDIN_FILENO : open(from, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return kith_cli_fail_errno(c, errno, NULL, "cannot read the passphrase in %s", from);
	*len = read_line(fd, words);
	if (!is_input)
		close(fd);
	if (*len > 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", NULL,
			     "the first line of %s is empty or too long for a passphrase",
			     is_input ? "standard input" : from);
}

/* --- opening and sealing --------------------------------------------------------------------- */

static struct kith_bytes as_bytes(const char *words, int len)
{
	return (struct kith_bytes){(const uint8_t *)words, (size_t)len};
}

/* Tries the trimmed line, then the line as it is: earlier releases sealed with that. */
static int open_vault(struct kith_authority_file *f, const struct kith_cid *cid, const char *line,
		      int len)
{
	struct kith_bytes trimmed;
	int error = KITH_EAUTH;

	if (kith_secret_line(line, (size_t)len, &trimmed) == NULL && trimmed.len != (size_t)len)
		error = kith_vault_open(f->sealed, cid, trimmed, f->seed);
	if (error == KITH_EAUTH)
		error = kith_vault_open(f->sealed, cid, as_bytes(line, len), f->seed);
	return error;
}

/* Trims a line of the file `from` in place, or reports why it is not a passphrase. */
static enum kith_exit trim(struct kith_cli *c, const char *from, const char *code, char *line, int *len)
{
	struct kith_bytes trimmed;
	const char *wrong = kith_secret_line(line, (size_t)*len, &trimmed);

	if (wrong != NULL)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, code, NULL, "%s: %s", from, wrong);
	memmove(line, trimmed.p, trimmed.len);
	*len = (int)trimmed.len;
	return KITH_EXIT_YES;
}

static enum kith_exit judge(struct kith_cli *c, int error, const char *path)
{
	if (error == 0)
		return KITH_EXIT_YES;
	if (error == KITH_ENOMEM)
		return kith_cli_fail(c, KITH_EXIT_BUG, "memory", "use a host with more memory",
				     "%s: not enough free memory to derive the key from the passphrase",
				     path);
	if (error == KITH_EMALFORMED)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", "copy the file again",
				     "%s: its sealed-seed is damaged", path);
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "passphrase",
			     "a lost passphrase cannot be recovered; see REPLACING AN AUTHORITY in "
			     "kith-recovery(7)",
			     "%s: wrong passphrase", path);
}

enum kith_exit kith_passphrase_open(struct kith_cli *c, const char *path,
				    struct kith_authority_file *f)
{
	char words[WORDS_MAX], question[WORDS_MAX];
	int len = 0, fd = -1, tries = 0, error = KITH_EAUTH;
	struct kith_cid cid;
	enum kith_exit got = f->is_sealed ? kith_admit_start(c) : KITH_EXIT_YES;

	if (!f->is_sealed || got != KITH_EXIT_YES)
		return got;
	kith_cid_make(&cid, f->cluster);
	if (c->passphrase == NULL && (fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY)) < 0)
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "passphrase",
			"put it in a file and use --passphrase FILE",
			"%s needs a passphrase, and there is no terminal to prompt on", path);
	snprintf(question, sizeof(question), "passphrase of %s", path);
	if (c->passphrase != NULL &&
	    (got = from_file(c, c->passphrase, words, &len)) == KITH_EXIT_YES)
		error = open_vault(f, &cid, words, len);
	if (c->passphrase != NULL && got == KITH_EXIT_YES && error == KITH_EAUTH)
		got = trim(c, c->passphrase, "passphrase", words, &len);
	while (fd >= 0 && error == KITH_EAUTH && tries++ < TRIES &&
	       (len = ask_terminal(fd, question, words)) >= 0)
		error = open_vault(f, &cid, words, len);
	kith_wipe(words, sizeof(words));
	if (fd >= 0)
		close(fd);
	if (got == KITH_EXIT_YES)
		got = judge(c, error, path);
	/* The passphrase protects only the seed, and not the public key beside it. */
	return got == KITH_EXIT_YES ? kith_admit_identity(c, f->seed, f->public_key, NULL) : got;
}

bool kith_passphrase_may_ask(void)
{
	return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;
}

/* Twice, since nobody sees what is typed. */
static enum kith_exit choose(struct kith_cli *c, const char *path, const char *from,
			     char words[WORDS_MAX], int *len)
{
	char again[WORDS_MAX], question[WORDS_MAX];
	int fd = -1, len_again = 0;
	bool is_same;

	if (from != NULL)
		return from_file(c, from, words, len);
	if (kith_passphrase_may_ask())
		fd = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
	if (fd < 0)
		return KITH_EXIT_YES;
	snprintf(question, sizeof(question), "new passphrase for %s (empty: none)", path);
	*len = ask_terminal(fd, question, words);
	if (*len > 0)
		len_again = ask_terminal(fd, "repeat the passphrase", again);
	is_same = *len <= 0 || (len_again == *len && kith_ct_equal(words, again, (size_t)*len));
	kith_wipe(again, sizeof(again));
	close(fd);
	if (*len >= 0 && is_same)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "passphrase", "nothing was changed; try again",
			     is_same ? "no passphrase was typed" : "the two passphrases differ");
}

enum kith_exit kith_passphrase_seal(struct kith_cli *c, const char *path, const char *from,
				    struct kith_authority_file *f)
{
	uint8_t salt[KITH_KEY_LEN];
	char words[WORDS_MAX];
	struct kith_cid cid;
	int len = 0;
	enum kith_exit got = choose(c, path, from, words, &len);

	f->is_sealed = false;
	if (got == KITH_EXIT_YES && from != NULL)
		got = trim(c, from, "bad_file", words, &len);
	if (got == KITH_EXIT_YES && len > 0) {
		got = kith_admit_key(c, salt);
		if (got == KITH_EXIT_YES)
			got = kith_admit_identity(c, f->seed, f->public_key, NULL);
		kith_cid_make(&cid, f->cluster);
		if (got == KITH_EXIT_YES)
			got = judge(c,
				    kith_vault_seal(f->seed, &cid, as_bytes(words, len), salt,
						    KITH_VAULT_PASSES, KITH_VAULT_MEMORY,
						    f->sealed),
				    path);
		f->is_sealed = got == KITH_EXIT_YES;
	}
	kith_wipe(words, sizeof(words));
	return got;
}
