/* SPDX-License-Identifier: ISC */
/* `kith register`: adds or updates a local service. */
#include "cli/verbs/verb.h"

#include "base/shell.h"
#include "cli/rpc/change.h"
#include "cli/rpc/define.h"
#include "cli/rpc/import.h"

#include <string.h>

enum { TEXT_MAX_LEN = 512 };

static const struct kith_flag kith_register_flags[] = {
	{"file", 0, "PATH", "a Consul HCL or JSON file, or a directory; repeatable"},
	{"port", 'P', "N|NAME=N", "the service's port, or an additional named port; repeatable"},
	{"external", 0, NULL, "it runs no kithd; the hosts that check it vote on its health"},
	KITH_DEFINE_FLAGS
	{NULL, 0, NULL, NULL},
};

static enum kith_exit no_port(struct kith_cli *c, const char *text)
{
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use --port 8080 or --port admin=8081",
			     "--port: '%s' is not a port from 1 to 65535 or NAME=N", text);
}

/* Validates each --port, and stores the unnamed one. */
static enum kith_exit read_ports(struct kith_cli *c, const struct kith_args *a, unsigned long *port)
{
	enum kith_exit got = KITH_EXIT_YES;
	unsigned at = 0;
	const char *value;

	while (got == KITH_EXIT_YES && (value = kith_args_next(a, "port", &at)) != NULL) {
		const char *equals = strrchr(value, '=');
		unsigned long number;

		if (equals == value ||
		    !kith_number_parse(equals != NULL ? equals + 1 : value, 1, 65535, &number)) {
			got = no_port(c, value);
		} else if (equals == NULL && *port != 0) {
			got = kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use --port NAME=N for the others",
					    "--port: only one port can be unnamed");
		} else if (equals == NULL) {
			*port = number;
		}
	}
	return got;
}

static void say_registered(struct kith_cli *c, struct kith_reply *r)
{
	const char *change_word = kith_reply_text(r, r->root, "registered.change", "");
	char name[TEXT_MAX_LEN], id[TEXT_MAX_LEN], word[KITH_SHELL_WORD_MAX];

	kith_clean(kith_reply_text(r, r->root, "registered.name", "?"), name, sizeof(name));
	kith_clean(kith_reply_text(r, r->root, "registered.id", "?"), id, sizeof(id));
	if (strcmp(change_word, "none") == 0)
		kith_cli_say(c, "%s is already registered; nothing changed", name);
	else if (strcmp(change_word, "changed") == 0)
		kith_cli_say(c, "%s is updated", name);
	else
		kith_cli_say(c, "%s is registered on this host and survives restarts", name);
	if (strcmp(change_word, "added") == 0)
		kith_cli_say(c, "To undo: kith deregister%s", kith_shell_operand(id, word));
}

static enum kith_exit register_one(struct kith_cli *c, const struct kith_args *a)
{
	char name[KITH_DEFINE_NAME_MAX];
	unsigned long port;
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	kith_ask_init(&q);
	got = kith_define_read(c, "register", a->operands[0], name, &port);
	if (got == KITH_EXIT_YES)
		got = kith_define_refuse_repeats(c, a);
	if (got == KITH_EXIT_YES)
		got = read_ports(c, a, &port);
	if (got == KITH_EXIT_YES && port == 0 && !kith_args_has(a, "id"))
		got = kith_import_refuse_path(c, name);
	if (got == KITH_EXIT_YES)
		got = kith_define_write(c, a, name, port, &q.w);
	if (got == KITH_EXIT_YES)
		got = kith_change_ask(c, "kith.register", &q, &r);
	else
		kith_buf_fini(&q.buf);
	if (got == KITH_EXIT_YES && !c->json) {
		say_registered(c, &r);
		kith_change_warn(c, &r);
	}
	return got;
}

static enum kith_exit kith_cmd_register(struct kith_cli *c, const struct kith_args *a)
{
	static const char hint[] = "see kith help register";
	const struct kith_verb *verb = &kith_verb_register;

	if (kith_args_has(a, "file"))
		return kith_import(c, a);
	if (a->operand_count == 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
				     "missing argument; usage: kith %s %s", verb->name, verb->args);
	if (a->operand_count == 1)
		return register_one(c, a);
	(void)kith_import_refuse_path(c, a->operands[0]); /* the first failure counts */
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
			     "unexpected argument '%s'; usage: kith %s %s", a->operands[1], verb->name,
			     verb->args);
}

const struct kith_verb kith_verb_register = {
	.group = "change",
	.name = "register",
	.args = "NAME[:PORT]",
	.synopsis = "register a service on this host",
	.help = "Registers a service, or replaces it. All hosts see it within a second. It\n"
		"survives restarts of kithd, until kith deregister ID.\n"
		"With --file it takes no name, and registers the definitions in Consul's files.\n"
		"You can also define a service in kith.conf, or tie it to a running program:\n"
		"see kith help run.\n"
		"--file registers all definitions or none. In a directory, it reads the files\n"
		"*.hcl and *.json. --external needs --addr and a check.",
	.example = "web:8080 --tag v2 --check-http http://127.0.0.1:8080/health",
	.flags = kith_register_flags,
	.operands_max = -1,
	.run = kith_cmd_register,
};
