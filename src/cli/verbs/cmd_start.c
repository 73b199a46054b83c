/* SPDX-License-Identifier: ISC */
/* kith start: joins if necessary, then replaces this process with kithd. */
#include "cli/verbs/verb.h"

#include "cli/admission/file/vouch.h"
#include "cli/admission/install/install.h"
#include "cli/verbs/cmd_join.h"
#include "files/seed.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { SEEDS_MAX = 16, SETTING_SIZE = KITH_SEED_TEXT_MAX + 32, FIXED_WORDS_MAX = 6 };
enum { WATCH_S = 2, INHERITED_FDS_MAX = 256 };

static const struct kith_flag start_flags[] = {
	{"seed", 0, "ADDR", "a seed in place of cluster.seed; up to 16 times"},
	{"name", 'n', "NAME", "member name at the first start, with a ticket"},
	{"state", 0, "DIR", "the state directory"},
	{"join-only", 0, NULL, "exit instead of running the daemon"},
	{NULL, 0, NULL, NULL},
};

struct command {
	char program[KITH_PLACE_MAX], seeds[SEEDS_MAX][SETTING_SIZE];
	const char *argv[FIXED_WORDS_MAX + SEEDS_MAX];
};

static enum kith_exit make_command(struct kith_cli *c, const struct kith_args *a, const char *state,
				   struct command *command)
{
	const char **word = command->argv, *seed;
	struct kith_seed_text parsed;

	if (!kith_place_kithd(c, command->program))
		return kith_cli_fail(c, KITH_EXIT_UNREACHABLE, "no_kithd",
				     "set KITHD to the path of kithd",
				     "cannot find kithd in this program's directory or in PATH");
	*word++ = command->program;
	*word++ = "--state";
	*word++ = state;
	if (kith_args_has(a, "socket")) {
		*word++ = "--socket";
		*word++ = c->socket;
	}
	for (unsigned at = 0, count = 0; (seed = kith_args_next(a, "seed", &at)) != NULL; count++) {
		if (count == SEEDS_MAX)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "use one host name that lists them",
					     "--seed: more than %d seeds", SEEDS_MAX);
		if (kith_seed_scan(seed, &parsed) != 0)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "use 10.0.0.1 or seed.example.org:5484",
					     "--seed: '%s' is not an address or host name", seed);
		snprintf(command->seeds[count], SETTING_SIZE, "--set=cluster.seed=%s", seed);
		*word++ = command->seeds[count];
	}
	*word = NULL;
	return KITH_EXIT_YES;
}

/* The daemon refuses a certificate that differs from KITHD_NODE_NAME, so that is the default. */
static const char *first_name(const struct kith_args *a)
{
	const char *name = getenv("KITHD_NODE_NAME");

	if (kith_args_has(a, "name") || name == NULL || *name == '\0')
		return kith_args_get(a, "name");
	return name;
}

/* The last line about the file, so that each is printed once. */
struct notice {
	char text[1024];
};

static const char *cure_for(enum kith_plan_verdict verdict)
{
	switch (verdict) {
	case KITH_PLAN_EARLIER:
	case KITH_PLAN_SHORTER:
	case KITH_PLAN_EXPIRED:
	case KITH_PLAN_DAMAGED:
		return "; issue another: kith ticket";
	case KITH_PLAN_FOREIGN:
		return "; to move this host there, stop it and run kith join FILE";
	default:
		return "";
	}
}

static void notify(struct kith_cli *c, const char *path, const char *ignored, const char *cure,
		   struct notice *last)
{
	struct notice now = {""};

	if (ignored[0] != '\0')
		snprintf(now.text, sizeof(now.text), "is ignored: %s%s", ignored, cure);
	else if (c->failure.exit != KITH_EXIT_YES)
		snprintf(now.text, sizeof(now.text), "is not in use yet: %s", c->failure.message);
	if (now.text[0] != '\0' && strcmp(now.text, last->text) != 0)
		fprintf(c->err, "kith: %s %s\n", path, now.text);
	*last = now;
	memset(&c->failure, 0, sizeof(c->failure));
}

/* The ticket of the boot stays on the host, and provisioning tools write it with mode 0644. Any other
 * file may also serve containers of other users, so it draws only the warning. */
static void protect(struct kith_cli *c, const char *file, bool is_boot)
{
	const int fd = strcmp(file, "-") != 0 ? open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

	if (fd < 0)
		return;
	if (kith_file_is_public(fd) && is_boot && kith_file_make_private(fd))
		fprintf(c->err, "kith: every user could read %s, so it is private now\n", file);
	else if (kith_file_is_public(fd))
		fprintf(c->err,
			"kith: warning: every user can read %s%s; provide it with mode 0600\n",
			file, is_boot ? ", and its mode cannot be changed" : "");
	close(fd);
}

/* A member goes on with its installed file if the offered one is of no use. A copy must not. */
static enum kith_exit offer(struct kith_cli *c, const struct kith_args *a, struct kith_install *in,
			    bool is_running, struct notice *last)
{
	struct kith_enrolment e = {
		.in = {.name = first_name(a), .is_unattended = true, .is_running = is_running}};
	const char *file = a->operands[0], *ignored = e.why;
	char path[KITH_PATH_MAX];
	const bool is_member =
		access(kith_state_path(&in->state, KITH_STATE_JOIN, path), F_OK) == 0;
	struct kith_idfile f;
	enum kith_exit got;

	if (is_member && strcmp(file, "-") != 0 && access(file, F_OK) != 0 && errno == ENOENT)
		return KITH_EXIT_YES;
	got = kith_join_read(c, file, &f);
	if (got == KITH_EXIT_YES)
		got = kith_install_file(in, c, &f, &e);
	else if (got == KITH_EXIT_CONFIG)
		ignored = "it is not a valid ticket or identity file";
	if (is_running || (is_member && !e.in.is_copy &&
			   (ignored[0] != '\0' || !kith_args_has(a, "join-only")))) {
		notify(c, file, ignored, cure_for(e.plan.verdict), last);
		got = KITH_EXIT_YES;
	} else if (got != KITH_EXIT_YES && e.in.is_copy) {
		fprintf(c->err,
			"kith: this host is a copy of %s, and needs an identity of its own\n",
			e.installed.name);
	}
	kith_install_close(in);
	kith_enrol_close(&e);
	kith_idfile_wipe(&f);
	return got;
}

/* Hands each later ticket to the running daemon. A failure is reported once, and tried again. */
static void watch_ticket(struct kith_cli *c, const struct kith_args *a, struct kith_install *in,
			 pid_t daemon, struct notice *last)
{
	const char *socket = getenv("KITHD_CONTROL_SOCKET");

	if (socket != NULL && *socket != '\0' && !kith_args_has(a, "socket"))
		c->socket = socket;
	c->quiet = true;
	c->json = false;
	while (sleep(WATCH_S) == 0 && getppid() == daemon)
		(void)offer(c, a, in, true, last);
}

/* A ticket signs certificates, so a process of its own reads it, and the daemon never does. */
static enum kith_exit start_watcher(struct kith_cli *c, const struct kith_args *a,
				    struct kith_install *in, struct notice *last)
{
	const pid_t daemon = getpid();
	struct kith_report report = {0};
	struct kith_idfile installed = {0};
	const bool has_ticket =
		kith_place_read_installed(in->state_dir, &installed, &report) == KITH_FILE_OK &&
		kith_vouch_is_of_ticket(&installed);
	pid_t child;

	kith_idfile_wipe(&installed);
	kith_report_clear(&report);
	if (!has_ticket || strcmp(a->operands[0], "-") == 0)
		return KITH_EXIT_YES;
	child = fork();
	if (child < 0)
		return kith_cli_fail_errno(c, errno, NULL,
					   "cannot start a process to watch the ticket");
	if (child > 0)
		return KITH_EXIT_YES;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)signal(SIGHUP, SIG_IGN);
	for (int fd = STDERR_FILENO + 1; fd < INHERITED_FDS_MAX; fd++)
		close(fd);
	watch_ticket(c, a, in, daemon, last);
	_exit(0);
}

static enum kith_exit run_start(struct kith_cli *c, const struct kith_args *a)
{
	struct notice last = {""};
	struct command command;
	struct kith_install in;
	enum kith_exit got = kith_install_find(&in, c, kith_args_get(a, "state"), NULL);

	in.config_path[0] = '\0'; /* this verb writes no kith.conf */
	protect(c, a->operands[0], kith_args_has(a, "join-only"));
	if (got == KITH_EXIT_YES && kith_args_has(a, "join-only"))
		return offer(c, a, &in, false, &last);
	if (got == KITH_EXIT_YES)
		got = make_command(c, a, in.state_dir, &command);
	if (got == KITH_EXIT_YES)
		got = offer(c, a, &in, false, &last);
	fflush(NULL);
	if (got == KITH_EXIT_YES)
		got = start_watcher(c, a, &in, &last);
	if (got != KITH_EXIT_YES)
		return got;
	execv(command.program, (char *const *)(void *)command.argv);
	return kith_cli_fail_errno(c, errno, "set KITHD to the path of kithd", "cannot run %s",
				   command.program);
}

const struct kith_verb kith_verb_start = {
	.group = "change",
	.name = "start",
	.args = "FILE",
	.synopsis = "join if necessary, then run the daemon in the foreground",
	.help = "For containers and images. At the first start, installs the ticket or identity\n"
		"file FILE, which may be read-only. Later starts keep the identity, and use FILE\n"
		"only if it is a newer ticket of the same cluster; the running member takes such\n"
		"a ticket too. The daemon replaces this process. It takes settings from variables\n"
		"such as KITHD_NODE_TAG.\n"
		"On a copy of another machine, a ticket gives the host a new identity.\n"
		"The seeds of FILE apply besides those of --seed. KITHD_NODE_NAME supplies the\n"
		"default name.",
	.flags = start_flags,
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_FILES,
	.via = kith_via_refused,
	.run = run_start,
};
