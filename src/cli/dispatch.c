/* SPDX-License-Identifier: ISC */
#include "cli/dispatch.h"

#include "cli/host/init_system.h"
#include "cli/host/ssh.h"
#include "cli/rpc/define.h"
#include "client/exchange.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TIMEOUT_MS = 10000, FORM_MAX = 48 };

#define X(name) &kith_verb_##name,
const struct kith_verb *const kith_verbs[] = {KITH_VERBS(X) NULL};
#undef X

/* Whether --json stands anywhere, so that even a wrong command line is answered in JSON. */
static bool wants_json(int argc, char **argv)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
		if (strcmp(argv[i], "--json") == 0 || strcmp(argv[i], "-j") == 0)
			return true;
	return false;
}

static bool auto_color(FILE *out)
{
	const char *no = getenv("NO_COLOR"), *term = getenv("TERM");

	return (no == NULL || *no == '\0') && term != NULL && strcmp(term, "dumb") != 0 &&
	       isatty(fileno(out)) == 1;
}

static enum kith_exit apply(struct kith_cli *c, const struct kith_args *a)
{
	const char *color = kith_args_get(a, "color"), *timeout = kith_args_get(a, "timeout");
	const char *socket = kith_args_get(a, "socket");

	c->json = kith_args_has(a, "json"); /* as far as it is ours, and not a program's */
	c->plain |= kith_args_has(a, "plain");
	c->quiet |= kith_args_has(a, "quiet");
	c->verbose |= kith_args_has(a, "verbose");
	c->socket = socket != NULL ? socket : kith_default_socket_init(&c->default_socket);
	c->socket_flag = socket;
	c->via_flag = kith_args_get(a, "via");
	c->passphrase = kith_args_get(a, "passphrase");
	if (color == NULL || strcmp(color, "auto") == 0)
		c->color = auto_color(c->out);
	else if (strcmp(color, "always") == 0)
		c->color = true;
	else if (strcmp(color, "never") != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--color: unknown value '%s': use auto, always or never",
				     color);
	c->color &= !c->plain && !c->json;
	c->timeout_given = timeout != NULL;
	if (timeout != NULL &&
	    (!kith_duration_parse(timeout, &c->timeout_ms) || c->timeout_ms == 0))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--timeout: '%s' is not a duration: use 5s, 1m or 2h",
				     timeout);
	return KITH_EXIT_YES;
}

static enum kith_exit unknown_verb(struct kith_cli *c, const char *name)
{
	const struct kith_verb *guess = kith_verb_guess(c->verbs, name);
	const char *advice = kith_verb_advice(name);
	char hint[160];

	if (advice == NULL && guess != NULL)
		snprintf(hint, sizeof(hint), "did you mean kith %s?", guess->name);
	else
		snprintf(hint, sizeof(hint), "%s",
			 advice != NULL ? advice : "kith help lists the verbs");
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint, "unknown verb '%s'", name);
}

/* `form` names the verb or the subcommand that takes these operands. */
static enum kith_exit check_operands(struct kith_cli *c, const char *form, const char *usage,
				     int min, int max, const struct kith_args *a)
{
	char hint[FORM_MAX + 16];

	snprintf(hint, sizeof(hint), "see kith help %s", form);
	if (max >= 0 && a->operand_count > max)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
				     "unexpected argument '%s'; usage: kith %s%s%s",
				     a->operands[max], form, *usage != '\0' ? " " : "", usage);
	if (a->operand_count < min)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
				     "missing argument; usage: kith %s %s", form, usage);
	return KITH_EXIT_YES;
}

static enum kith_exit check_subcommand(struct kith_cli *c, const struct kith_verb *verb,
				       const struct kith_args *a)
{
	const struct kith_subcommand *sub;
	char form[FORM_MAX], hint[FORM_MAX + 32];

	if (kith_subcommand_find(c, verb, a->operands[0], &sub) != KITH_EXIT_YES)
		return KITH_EXIT_USAGE;
	snprintf(form, sizeof(form), "%s %s", verb->name, sub->name);
	snprintf(hint, sizeof(hint), "kith help %s lists the flags", form);
	for (const struct kith_flag *f = verb->flags; f->name != NULL; f++) {
		if (!kith_args_has(a, f->name) || kith_flag_is_among(f, sub->flags))
			continue;
		if (kith_flag_is_among(f, sub->refused))
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
					     "%s takes no --%s; usage: kith %s %s", form, f->name,
					     form, sub->args);
		kith_args_ignore(c, a, f->name, form);
	}
	return check_operands(c, form, sub->args, 1 + sub->operands_min,
			      sub->operands_max < 0 ? -1 : 1 + sub->operands_max, a);
}

static enum kith_exit prepare_change(struct kith_cli *c, const struct kith_verb *verb,
				     const struct kith_args *a)
{
	/* These verbs write files, sign records or start programs, which kithd cannot replay. */
	static const char *const local[] = {"init",   "admit",	   "ticket", "renew",
					    "revoke", "authority", "key",    "run",
					    "demo",   "start",	   "handle"};
	bool is_local = false;

	for (size_t i = 0; i < sizeof(local) / sizeof(*local); i++)
		is_local |= strcmp(verb->name, local[i]) == 0;
	c->is_change = strcmp(verb->group, "change") == 0 || verb == &kith_verb_reload;
	c->names_member = c->is_change && !is_local && !c->quiet && !c->json;
	c->idempotency_key = kith_args_get(a, "idempotency-key");
	if (c->idempotency_key != NULL && is_local)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "omit the flag",
				     "--idempotency-key cannot protect '%s', which also "
				     "acts outside kithd",
				     verb->name);
	return KITH_EXIT_YES;
}

/* A verb that uses this host's files or programs must not mix them with another host's kithd. */
static enum kith_exit run_verb(struct kith_cli *c, const struct kith_verb *verb,
			       const struct kith_args *a)
{
	const char *socket = kith_args_get(a, "socket"), *flag = kith_args_get(a, "via");
	const char *login = flag != NULL ? flag : getenv("KITH_VIA");
	const char *source = flag != NULL ? "--via" : "KITH_VIA";
	const enum kith_via use = verb->via != NULL ? verb->via(a) : KITH_VIA_USED;
	struct kith_ssh ssh = {.flag = source, .login = login, .socket = socket};
	enum kith_exit got;

	if (use == KITH_VIA_NEEDLESS ||
	    (flag == NULL &&
	     (login == NULL || *login == '\0' || socket != NULL || use == KITH_VIA_IGNORED)))
		return verb->run(c, a);
	if (use != KITH_VIA_USED)
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage",
			verb == &kith_verb_admit
				? "name the new host with --ssh"
				: "log in to the other host, and run the command there",
			"%s does not apply to '%s', which acts on this host", source, verb->name);
	got = kith_ssh_open(c, &ssh);
	if (got == KITH_EXIT_YES)
		got = verb->run(c, a);
	kith_ssh_close(c);
	return got;
}

/* Answers --help as `kith help NAME SUBCOMMAND` does; each may be NULL. */
static enum kith_exit help(struct kith_cli *c, char *name, char *subcommand)
{
	char *operands[] = {name, subcommand};
	const struct kith_args args = {.operands = operands,
				       .operand_count = (name != NULL) + (subcommand != NULL)};

	return kith_verb_help.run(c, &args);
}

static enum kith_exit run(struct kith_cli *c, int argc, char **argv, char **secrets)
{
	struct kith_args args = {.given_count = 0};
	const struct kith_verb *verb;
	enum kith_exit got;
	int at;

	got = kith_args_before(c, &args, argc, argv, &at);
	if (got != KITH_EXIT_YES)
		return got;
	verb = kith_verb_find(c->verbs, at < argc ? argv[at] : "status");
	if (verb == NULL)
		return unknown_verb(c, argv[at]);
	if (at < argc)
		got = kith_args_after(c, &args, argc, argv, at, verb->flags,
				      verb->operands == KITH_OPERANDS_COMMAND);
	if (got == KITH_EXIT_YES)
		got = kith_define_hide_secrets(c, &args, secrets);
	if (got == KITH_EXIT_YES)
		got = apply(c, &args);
	if (got != KITH_EXIT_YES)
		return got;
	if (kith_args_has(&args, "version"))
		return kith_verb_version.run(c, &args);
	if (kith_args_has(&args, "help"))
		return help(c, at < argc ? argv[at] : NULL,
			    verb->subcommands != NULL && args.operand_count > 0 ? args.operands[0]
										: NULL);
	c->names_authority = kith_args_has(&args, "authority");
	got = check_operands(c, verb->name, verb->args, verb->operands_min, verb->operands_max,
			     &args);
	if (got == KITH_EXIT_YES && verb->subcommands != NULL)
		got = check_subcommand(c, verb, &args);
	if (got == KITH_EXIT_YES)
		got = prepare_change(c, verb, &args);
	if (got == KITH_EXIT_YES)
		got = run_verb(c, verb, &args);
	if (got == KITH_EXIT_USAGE && !c->json) /* scripts get kithd's own document */
		kith_define_name_flags(c, &args, verb->flags);
	return got;
}

int kith_cli_run(int argc, char **argv, FILE *out, FILE *err)
{
	struct kith_cli c = {
		.out = out,
		.err = err,
		.program = argc > 0 ? argv[0] : "kith",
		.verbs = kith_verbs,
		.member_verb_len = kith_member_verb_len,
		.timeout_ms = TIMEOUT_MS,
		.json = wants_json(argc, argv),
	};
	char *secrets = NULL;
	enum kith_exit got = run(&c, argc, argv, &secrets);

	free(secrets);
	kith_cli_report(&c);
	if (!c.json && c.failure.exit != KITH_EXIT_YES)
		kith_init_system_amend(&c, err, 6, c.failure.hint);
	if (fflush(out) == 0 && !ferror(out))
		return (int)got;
	fprintf(err, "kith: cannot write the output: %s\n", strerror(errno));
	return KITH_EXIT_BUG;
}
