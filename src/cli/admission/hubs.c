/* SPDX-License-Identifier: ISC */
#include "cli/admission/hubs.h"

#include "base/text.h"
#include "cli/admission/file/hubs.h"
#include "cli/admission/file/passphrase.h"
#include "cli/admission/file/vouch.h"
#include "cli/admission/log/issued.h"
#include "cli/admission/rotation_report.h"
#include "cli/admission/signer/gate.h"
#include "cli/admission/signer/hubs.h"

#include <poll.h>

/* kithd itself gets less time, because the new hubs are often admitted only after this command. */
enum { POLL_MS = 100, OWN_PATIENCE_MS = 3000, PATIENCE_MS = 15000 };

static const char *const lagging_groups[] = {"waiting", "absent", "unable"};

static uint64_t count_of(const struct kith_hub_change *x, const char *group)
{
	return kith_reply_uint(kith_reply_get(x->progress.root, group), "count", 0);
}

static bool is_reported(const struct kith_hub_change *x, const char *key)
{
	return kith_reply_bool(x->progress.root, key, false);
}

/* `list` may be NULL. */
static enum kith_exit ask(struct kith_hub_change *x, const struct kith_hub_list *list)
{
	struct kith_ask q;

	kith_ask_init(&q);
	if (list != NULL) {
		kith_write_key(&q.w, "list");
		kith_write_bytes(&q.w, list->bytes, list->len);
	}
	kith_reply_fini(&x->progress);
	kith_reply_init(&x->progress);
	return kith_ask(&q, &x->asking, "kith.hubs", &x->progress);
}

static enum kith_exit pass_failure(struct kith_cli *c, const struct kith_hub_change *x)
{
	c->failure = x->asking.failure;
	return c->failure.exit;
}

/* --- the signer --- */

static enum kith_exit find_cluster(struct kith_hub_change *x)
{
	struct kith_cli *c = &x->asking;

	if (kith_signer_need_kithd(c, &x->view) != KITH_EXIT_YES)
		return c->failure.exit;
	if (!kith_signer_reaches_cluster(&x->view))
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "refused", "use a hub: --via root@HUB",
				     "kithd does not know the authority of %s", x->view.file->path);
	if (ask(x, NULL) == KITH_EXIT_YES && is_reported(x, "is_partial"))
		return KITH_EXIT_YES;
	memset(&c->failure, 0, sizeof(c->failure));
	x->is_conversion = is_reported(x, "may_convert");
	if (x->is_conversion)
		return KITH_EXIT_YES;
	x->is_named |= x->view.file->hubs.len == 0; /* a first list would split the kinds of mesh */
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "refused",
			     "on its host, remove that setting and run kith reload",
			     "kithd has network.mesh = full; nothing changed");
}

enum kith_exit kith_hub_change_open(struct kith_cli *c, const struct kith_args *a,
				    struct kith_hub_change *x, const struct kith_authority_file *f)
{
	x->asking = *c;
	x->ssh = (struct kith_ssh){.flag = "--via",
				   .login = kith_args_get(a, "via"),
				   .socket = kith_args_get(a, "socket")};
	x->is_named = x->ssh.login != NULL || x->ssh.socket != NULL;
	x->is_mesh_given = kith_args_has(a, "mesh");
	x->view = (struct kith_signer){.file = f, .only = &kith_signer_no_host};
	if (x->ssh.login != NULL && kith_ssh_open(&x->asking, &x->ssh) != KITH_EXIT_YES)
		return pass_failure(c, x);
	if (x->ssh.login == NULL &&
	    kith_ssh_open_default(&x->asking, a, &x->ssh) != KITH_EXIT_YES) {
		kith_ssh_close(&x->asking); /* KITH_VIA may name the lost hub */
		x->asking = *c;
	}
	x->asking.timeout_given = c->timeout_given;
	if (kith_signer_open(&x->asking, &x->view, false) != KITH_EXIT_YES)
		return pass_failure(c, x);
	x->has_kithd = find_cluster(x) == KITH_EXIT_YES;
	return x->has_kithd || !x->is_named ? KITH_EXIT_YES : pass_failure(c, x);
}

/* Only a kithd knows the heirs. Without one, an heir is recognised by the list that it has signed. */
static bool may_sign(const struct kith_hub_change *x, const struct kith_authority_file *f)
{
	return kith_chain_is_first_or_heir(&x->view.chain, x->view.chain.own) ||
	       kith_signer_owns_hubs(&x->view, &f->hubs);
}

static enum kith_exit refuse_signer(struct kith_cli *c, const struct kith_authority_file *f)
{
	return kith_cli_fail(
		c, KITH_EXIT_CONFIG, "outside_scope",
		"use the file of the cluster's first authority, or that of its heir with "
		"--via root@MEMBER\n"
		"to copy the cluster's hubs into this file, give --mesh partial --via "
		"root@MEMBER and no address",
		"%s may not sign the hubs", f->path);
}

/* kith init signs the first list of a partial mesh, so a file without one stems from a full mesh. Only
 * a kithd can show that the operator has changed the mesh by hand meanwhile. */
static bool began_as_full_mesh(const struct kith_hub_change *x, const struct kith_authority_file *f)
{
	return kith_hub_list_is_converted(&f->hubs) || is_reported(x, "is_converted") ||
	       (f->hubs.len == 0 && !is_reported(x, "is_partial"));
}

enum kith_exit kith_hub_change_prepare(struct kith_cli *c, struct kith_hub_change *x,
				       struct kith_authority_file *f, bool has_new_seeds)
{
	const struct kith_hub_list current = kith_signer_read_hubs(&x->view, &x->progress);
	const uint64_t filed = kith_signer_filed_hubs_number(&x->view);
	const bool is_outdated = kith_hub_list_number(&current) > filed;
	uint64_t above = is_outdated ? kith_hub_list_number(&current) : filed;
	enum kith_exit got;

	x->is_signer = may_sign(x, f);
	/* An old copy of the file must not bring its hubs back, unless the operator names them. */
	if (!has_new_seeds && is_outdated)
		kith_hubs_copy(f, &current);
	if (!has_new_seeds && current.len > 0 && (is_outdated || !x->is_signer))
		return KITH_EXIT_YES;
	if (!x->is_signer)
		return refuse_signer(c, f);
	got = kith_gate_check_retired(c, &x->view, &x->view.chain.own);
	if (got != KITH_EXIT_YES ||
	    (!is_outdated && kith_signer_owns_hubs(&x->view, &f->hubs) && kith_hubs_are_seeds(f)))
		return got;
	if (began_as_full_mesh(x, f) && above < KITH_HUB_LIST_CONVERTED)
		above = KITH_HUB_LIST_CONVERTED;
	got = kith_passphrase_open(c, f->path, f);
	if (got == KITH_EXIT_YES)
		got = kith_hubs_sign(c, f, above);
	return got == KITH_EXIT_YES ? kith_issued_add_hubs(c, f) : got;
}

/* --- the members --- */

/* kithd sorts the members by its newest list, so their groups prove nothing about another. */
static enum kith_exit ask_progress(struct kith_hub_change *x, const struct kith_hub_list *list)
{
	char hex[2 * KITH_HUB_LIST_MAX + 1];

	if (ask(x, NULL) != KITH_EXIT_YES)
		return x->asking.failure.exit;
	kith_hex_write(list->bytes, list->len, hex);
	if (strcmp(hex, kith_reply_text(&x->progress, x->progress.root, "list", "")) == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(&x->asking, KITH_EXIT_REFUSED, "superseded",
			     "keep all hubs running, and agree on one list with its signer",
			     "a newer list of hubs has replaced this one meanwhile");
}

/* The time limit starts again with each member that follows, because a large cluster takes longer. */
static enum kith_exit await_members(struct kith_hub_change *x, const struct kith_hub_list *list)
{
	int64_t moved_ms = kith_now_ms();
	uint64_t most = 0;

	while (count_of(x, "waiting") + count_of(x, "unable") > 0) {
		/* A member has no list until it has converted and signed a record. */
		const bool may_follow = x->is_conversion || is_reported(x, "is_proven");
		const int64_t patience_ms = x->asking.timeout_given ? x->asking.timeout_ms
					    : may_follow	    ? PATIENCE_MS
								    : OWN_PATIENCE_MS;

		if (count_of(x, "following") > most) {
			most = count_of(x, "following");
			moved_ms = kith_now_ms();
		}
		if (kith_now_ms() - moved_ms >= patience_ms)
			break;
		(void)poll(NULL, 0, POLL_MS);
		if (ask_progress(x, list) != KITH_EXIT_YES)
			return x->asking.failure.exit;
	}
	return KITH_EXIT_YES;
}

static bool is_admitted_before_hubs(void *log, const struct kith_signed_entry *host)
{
	return host->first_number <= ((const struct kith_signed *)log)->hubs_number;
}

/* A host that was admitted after the list has that list in its identity file. A pool's log can be
 * very long, and has only the hosts of tickets. */
static enum kith_exit find_unlisted(struct kith_hub_change *x, const struct kith_hub_list *list)
{
	struct kith_signed log = {.all = NULL};
	struct kith_unlisted_search search = {
		.signer = &x->view, .log = &log, .author = &x->view.chain.own, .ctx = &log};
	char hubs[KITH_HUB_TEXT_MAX + 1];
	enum kith_exit got = x->view.chain.is_pool
				     ? KITH_EXIT_YES
				     : kith_signed_read(&x->asking, x->view.file, &log);

	if (strcmp(log.hubs, kith_hub_list_text(list, hubs)) == 0)
		search.concerns = is_admitted_before_hubs;
	if (got == KITH_EXIT_YES)
		got = kith_unlisted_ask(&x->asking, search, &x->unlisted);
	kith_signed_fini(&log);
	return got;
}

static uint64_t count_lagging(const struct kith_hub_change *x)
{
	return count_of(x, "waiting") + count_of(x, "absent") + count_of(x, "unable");
}

/* A new hub that has met nobody cannot know who still depends on the former hubs. */
static bool is_alone(const struct kith_hub_change *x)
{
	return count_of(x, "following") + count_lagging(x) <= 1;
}

static bool do_members_follow(const struct kith_hub_change *x)
{
	return x->is_published && count_lagging(x) == 0 && !is_alone(x) &&
	       !is_reported(x, "may_be_cut_off");
}

static bool may_stop_former(const struct kith_hub_change *x)
{
	return do_members_follow(x) && x->unlisted.count == 0;
}

bool kith_hub_change_is_incomplete(const struct kith_hub_change *x)
{
	if (!x->is_published || !x->is_mesh_given || !is_reported(x, "is_converted"))
		return false;
	return count_of(x, "unable") > 0 ||
	       (x->is_conversion &&
		(count_of(x, "waiting") > 0 || is_reported(x, "may_be_cut_off")));
}

static void report_conversion(struct kith_cli *c, const struct kith_hub_change *x)
{
	if (count_of(x, "unable") > 0)
		kith_cli_say(c, "A member keeps its full mesh while it has network.mesh = full.");
	if (kith_hub_change_is_incomplete(x))
		kith_cli_say(c, "The conversion is not complete. Repeat this command to see its "
				"progress.");
	else if (count_of(x, "absent") + x->unlisted.count > 0)
		kith_cli_say(c, "The running members have a partial mesh now. The others convert "
				"when they return.");
	else
		kith_cli_say(c, "The cluster has a partial mesh now.");
}

static bool lacks_second_hub(const struct kith_hub_change *x)
{
	return x->view.file->seed_count > 1 &&
	       kith_reply_uint(x->progress.root, "running_hubs", 0) == 1;
}

static void report(struct kith_cli *c, struct kith_hub_change *x)
{
	static const char *const labels[] = {"has not reached them yet", "away since the change",
					     "in a full mesh"};
	const uint64_t following = count_of(x, "following");
	char names[KITH_ROTATION_NAMES_TEXT];

	kith_cli_say(c, "%u of %u members use these hubs", (unsigned)following,
		     (unsigned)(following + count_lagging(x)));
	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++)
		if (count_of(x, lagging_groups[i]) > 0)
			kith_cli_say(c, "  %s: %s", labels[i],
				     kith_rotation_names(&x->progress, lagging_groups[i], names));
	kith_unlisted_say(c, &x->unlisted);
	if (!is_reported(x, "is_proven"))
		kith_cli_say(c, "None of these hubs answers yet. Admit them, or correct the list.");
	if (is_reported(x, "may_be_cut_off"))
		kith_cli_say(c, "This kithd may be cut off, so it may not list all members.");
	if (do_members_follow(x) && lacks_second_hub(x))
		kith_cli_say(
			c,
			"Only one hub runs at these addresses. Check the others in kith status.");
	if (x->is_conversion || kith_hub_change_is_incomplete(x))
		report_conversion(c, x);
	else if (may_stop_former(x))
		kith_cli_say(c, "The former hubs may stop now.");
	else if (is_alone(x))
		kith_cli_say(c,
			     "This kithd knows no other member. If there are others, repeat this\n"
			     "command with --via root@FORMER_HUB.");
	else
		kith_cli_say(c, "Keep a former hub until a repeat of this command lets it stop.\n"
				"Revoke each host that will not return.");
}

enum kith_exit kith_hub_change_publish(struct kith_cli *c, struct kith_hub_change *x,
				       const struct kith_hub_list *list)
{
	if (!x->has_kithd) {
		kith_cli_say(c, "No kithd has these hubs yet. Repeat this command with --via "
				"root@FORMER_HUB.\n"
				"If one of these hubs is a member already, admitting a host "
				"spreads them too.");
		return KITH_EXIT_YES;
	}
	if (ask(x, list) != KITH_EXIT_YES) {
		(void)pass_failure(c, x);
		return kith_cli_append(c, "; %s has the new hubs", x->view.file->path);
	}
	x->is_published = true;
	/* The last answer counts a host that has returned during the search. */
	if (await_members(x, list) != KITH_EXIT_YES || find_unlisted(x, list) != KITH_EXIT_YES ||
	    ask_progress(x, list) != KITH_EXIT_YES)
		return pass_failure(c, x);
	report(c, x);
	return KITH_EXIT_YES;
}

void kith_hub_change_write(struct kith_hub_change *x, struct kith_answer *an)
{
	kith_write_key_bool(&an->w, "published", x->is_published);
	kith_write_key_bool(&an->w, "former_hubs_may_stop", may_stop_former(x));
	kith_write_key_u64(&an->w, "lagging_count", count_lagging(x));
	kith_write_key_array(&an->w, "lagging");
	for (size_t i = 0; i < sizeof(lagging_groups) / sizeof(*lagging_groups); i++) {
		const struct kith_value group = kith_reply_get(x->progress.root, lagging_groups[i]);
		struct kith_value_walk walk = kith_value_walk(kith_reply_get(group, "names"));
		struct kith_value name;

		while (kith_value_next(&walk, &name))
			kith_write_text(&an->w, kith_reply_word(&x->progress, name, "?"));
	}
	kith_write_end(&an->w);
	kith_unlisted_write(&x->unlisted, an);
}

void kith_hub_change_close(struct kith_hub_change *x)
{
	kith_reply_fini(&x->progress);
	kith_unlisted_fini(&x->unlisted);
	kith_signer_close(&x->view);
	kith_ssh_close(&x->asking);
}
