/* SPDX-License-Identifier: ISC */
/*
 * `kith admit NAME`: an identity file on standard output, signed with the
 * authority's file. Needs no daemon. With --ssh, see cli/admission/ssh/remote.h.
 */
#include "cli/verbs/verb.h"

#include "cli/admission/file/admit_io.h"
#include "cli/admission/signer/former_scope.h"
#include "cli/admission/signer/gate.h"
#include "cli/admission/ssh/remote.h"
#include "cli/admission/file/vouch.h"
#include "cli/host/ssh.h"
#include "files/base64.h"
#include "seal/hash.h"

#include <string.h>

enum { ANSWER_MS = 5000 };

static const struct kith_flag kith_admit_flags[] = {
	{"ssh", 0, "LOGIN", "set the host up over ssh, and wait until it is ready"},
	{"renewer", 0, NULL, "with --ssh, also install a renewer there"},
	{"reissue", 0, NULL, "with --ssh, replace an expired or different certificate"},
	{"zone", 'z', "ZONE", "the host's zone, such as a rack, site or region"},
	{"service", 'S', "GLOB", "services it may register; repeatable (default '*')"},
	{"no-services", 0, NULL, "withhold the right to register services"},
	{"external", 0, NULL, "allow services at addresses other than the host's"},
	{"no-events", 0, NULL, "withhold the right to send events"},
	{"no-queries", 0, NULL, "withhold the right to send queries"},
	{"reset-scope", 0, NULL, "keep none of the host's former limits, rights and days"},
	{"days", 'd', "N", "certificate lifetime in days (default: as before, or 3650)"},
	{"key", 'k', "PK", "the host's public key, from kith init --identity"},
	{"absence", 0, "KIND", "what its absence means: auto, failure, or sleep for a laptop"},
	{"metered", 0, "yes|no", "whether it pays for the bytes of its line, in a partial mesh"},
	{"seed", 0, "ADDR", "additional seed address; repeatable"},
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{NULL, 0, NULL, NULL},
};

/* The new member's key: its own, or one that we make for it. */
static enum kith_exit find_identity(struct kith_cli *c, const struct kith_args *a,
				    struct kith_admit *m, uint8_t seed[KITH_KEY_LEN])
{
	const char *key = kith_args_get(a, "key");
	enum kith_exit got;

	if (key == NULL) {
		got = kith_admit_key(c, seed);
		return got == KITH_EXIT_YES ? kith_admit_identity(c, seed, m->identity, NULL) : got;
	}
	if (kith_key_read(key, m->identity) == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
			     "copy the 48 characters that kith init --identity prints on the host",
			     "--key: '%s' is not a valid key", key);
}

/* A delegated authority's scope supplies the values that no flag gives. *m borrows from *scope. */
static void apply_defaults(const struct kith_args *a, const struct kith_vouching *scope,
			   struct kith_admit *m)
{
	if (!kith_args_has(a, "zone"))
		m->zone = scope->zone;
	if (!kith_args_has(a, "service") && !kith_args_has(a, "no-services"))
		m->services = scope->services;
	m->withheld |= (uint8_t)~scope->rights;
}

static void tell(struct kith_cli *c, const struct kith_idfile *f)
{
	if (!f->has_identity)
		kith_cli_say(c, "  if it joined with a ticket, that ticket's expiry and revocation no longer apply");
	if (f->seed_count == 0)
		kith_cli_say(c,
			     "  the file lists no seed: add --seed ADDR, or run later on %s: kith join "
			     "ADDR", f->name);
	kith_cli_say(c, f->has_identity
			     ? "Keep the file secret: anyone who has it can act as %s. Next, on %s: kith "
			       "join FILE"
			     : "The file holds the cluster key and no identity. Next, on %s (%s): "
			       "kith join FILE",
		     f->name, f->name);
}

static void warn_unchecked(struct kith_cli *c, const char *reason)
{
	struct kith_cli loud = {.err = c->err};

	kith_cli_say(&loud, "kith: warning: the cluster key is unchecked, and so are revocations: %s", reason);
}

/* This verb needs no daemon, so the login of KITH_VIA asks no question and may fail.
 * *listed gets the host's certificate if kithd lists one, and otherwise has no name. */
static enum kith_exit open_signer(struct kith_cli *c, const struct kith_args *a, struct kith_signer *s,
				  const struct kith_admit *m, struct kith_certificate *listed)
{
	struct kith_cli member = *c;
	struct kith_ssh ssh;

	if (!c->timeout_given)
		member.timeout_ms = ANSWER_MS;
	if (kith_ssh_open_default(&member, a, &ssh) != KITH_EXIT_YES) {
		warn_unchecked(c, member.failure.message);
		kith_ssh_close(&member);
		member = *c;
	}
	if (kith_signer_open(&member, s, false) != KITH_EXIT_YES)
		c->failure = member.failure;
	/* With --ssh, the member may be the first host, and a peer's handshake is the check. */
	else if (member.via != NULL && !kith_args_has(a, "ssh") && !kith_signer_reaches_cluster(s))
		warn_unchecked(c, s->known.is_complete ? "the kithd of KITH_VIA does not know this authority"
						       : s->silence.message);
	if (c->failure.exit != KITH_EXIT_YES ||
	    !kith_former_ask_host(&member, s, m->name, kith_args_has(a, "key") ? m->identity : NULL,
				  listed))
		*listed->name = '\0';
	kith_ssh_close(&member);
	return c->failure.exit;
}

static enum kith_exit admit_over_ssh(struct kith_cli *c, const struct kith_args *a,
				     const struct kith_authority_file *authority, struct kith_admit *m)
{
	struct kith_signer signer = {.file = authority, .needs_all_revocations = true};
	struct kith_certificate listed;
	enum kith_exit got = open_signer(c, a, &signer, m, &listed);

	if (got == KITH_EXIT_YES)
		got = kith_remote_admit(c, a, &signer, *listed.name != '\0' ? &listed : NULL, m);
	kith_signer_close(&signer);
	return got;
}

static enum kith_exit print_file(struct kith_cli *c, const struct kith_args *a,
				 const struct kith_authority_file *authority, struct kith_admit *m)
{
	uint8_t seed[KITH_KEY_LEN] = {0};
	struct kith_signer signer = {.file = authority, .only = m,
				     .needs_all_revocations = kith_args_has(a, "key")};
	struct kith_certificate listed;
	struct kith_idfile file;
	enum kith_exit got = find_identity(c, a, m, seed);

	if (got == KITH_EXIT_YES)
		got = open_signer(c, a, &signer, m, &listed);
	if (got == KITH_EXIT_YES) {
		kith_former_keep_host(c, a, &signer.log, *listed.name != '\0' ? &listed : NULL, m);
		got = kith_gate_certify(c, &signer, m, true, &file);
	}
	if (got == KITH_EXIT_YES) {
		file.defaults = m->defaults;
		file.has_identity = !kith_args_has(a, "key");
		memcpy(file.identity, seed, sizeof(seed));
		got = kith_admit_print(c, m, &file, kith_former_warn_host(c, &signer.log, &file));
		tell(c, &file);
		kith_idfile_wipe(&file);
	}
	kith_signer_close(&signer);
	kith_wipe(seed, sizeof(seed));
	return got;
}

static enum kith_exit kith_cmd_admit(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_authority_file authority;
	const char *login = kith_args_get(a, "ssh");
	char services[KITH_ROLES_MAX + 2];
	struct kith_vouching scope;
	struct kith_admit m;
	enum kith_exit got = kith_admit_words(c, a, a->operands[0], services, &m);

	if (login == NULL && kith_args_has(a, "reissue"))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith help admit", "--reissue needs --ssh");
	if (kith_args_has(a, login != NULL ? "key" : "renewer"))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith help admit",
				     login != NULL ? "--ssh asks the host for its key, so omit --key"
						   : "--renewer needs --ssh");
	if (got == KITH_EXIT_YES)
		got = kith_admit_defaults(c, a, &m.defaults);
	if (got == KITH_EXIT_YES)
		got = kith_admit_check_dots(c, m.name);
	if (got == KITH_EXIT_YES)
		got = kith_admit_check_dots(c, m.zone);
	if (got != KITH_EXIT_YES)
		return got;
	got = kith_admit_find_authority(c, a, &authority);
	if (got != KITH_EXIT_YES)
		return got;
	scope = kith_vouch_own_scope(&authority);
	apply_defaults(a, &scope, &m);
	got = kith_admit_seeds(c, a, &authority);
	if (got == KITH_EXIT_YES)
		got = login != NULL ? admit_over_ssh(c, a, &authority, &m)
				    : print_file(c, a, &authority, &m);
	kith_authority_wipe(&authority);
	return got;
}

const struct kith_verb kith_verb_admit = {
	.group = "change",
	.name = "admit",
	.args = "NAME",
	.synopsis = "let a host in, over ssh or with an identity file",
	.help = "Signs a certificate for NAME with the authority file. With --ssh USER@HOST,\n"
		"installs it on that host and starts kithd. A repeat mends the host's keys,\n"
		"seeds and renewer; with --reissue, also its zone, rights, expiry and authority.\n"
		"Otherwise prints the new host's identity file, which must stay secret.\n"
		"Install it on the new host with kith join FILE.\n"
		"A delegated authority's scope supplies the default zone, services and rights.\n"
		"A host that is admitted again keeps its limits, --external and --days.\n"
		"With --key, the private key never leaves the new host. Needs no daemon.\n"
		"\n"
		"With --ssh, the command waits 60s, or --timeout, until the host is ready and\n"
		"accepted. It exits with 3 if ssh fails, 5 if the host stops answering, and 6 if\n"
		"a step fails. In JSON, alone is true if the first host succeeded without a peer.\n"
		"--renewer installs nothing if the host's renewer works for another 400 days.\n"
		"\n"
		"--reissue restarts kithd. The host keeps its identity and services, but drops\n"
		"each seed that neither the authority file nor --seed names. With --days, the\n"
		"certificate also gets that lifetime, unless it would gain less than 1% of it.\n"
		"\n"
		"Without --days, a present certificate that lasts longer keeps its expiry date.\n"
		"After --key, a host that joined with a ticket no longer depends on that ticket.\n"
		"--absence and --metered set defaults for node.absence and network.metered,\n"
		"which last until a later file, or a repeat with --ssh, gives others.\n"
		"In a partial mesh, the host drops a --seed once a signed hub has answered.",
	.example = "db-1 --ssh root@db-1",
	.flags = kith_admit_flags,
	.operands_min = 1,
	.operands_max = 1,
	.via = kith_via_ignored,
	.run = kith_cmd_admit,
};
