/* SPDX-License-Identifier: ISC */
#include "cli/rpc/owners.h"

#include "base/glob.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static void write_all(struct kith_writer *w, const struct kith_args *a)
{
	kith_write_key_text(w, "name", a->operands[0]);
	kith_write_key_bool(w, "all", true);
}

static void write_matching(struct kith_writer *w, const struct kith_args *a)
{
	write_all(w, a);
	kith_choice_write_filter(w, a);
}

/* The first list names only one of the hosts that check an external service. */
static void write_checkers(struct kith_writer *w, const struct kith_args *a)
{
	write_matching(w, a);
	kith_write_key_bool(w, "checkers", true);
}

static const struct kith_listing all = {"kith.services", "services", write_all};
static const struct kith_listing matching = {"kith.services", "services", write_matching};
static const struct kith_listing checkers = {"kith.services", "services", write_checkers};

static struct kith_owner_host *host_of(const struct kith_owner_list *o, const char *node_id)
{
	for (size_t i = o->count; i-- > 0;)
		if (strcmp(o->all[i].node_id, node_id) == 0)
			return &o->all[i];
	return NULL;
}

static bool has_id(const struct kith_owner_host *h, const char *id)
{
	for (size_t i = 0; h != NULL && i < h->id_count; i++)
		if (strcmp(h->ids[i], id) == 0)
			return true;
	return false;
}

/* Returns false without memory. */
static bool add(struct kith_owner_list *o, struct kith_reply *r, struct kith_value row)
{
	const char *node_id = kith_reply_text(r, row, "node_id", ""),
		   *id = kith_reply_text(r, row, "id", "");
	const char *state = kith_reply_text(r, row, "state", "");
	struct kith_owner_host *h = host_of(o, node_id);
	const char **ids;

	if (has_id(h, id) ||
	    kith_globs_match("left departed replaced",
			     kith_bytes_of(kith_reply_text(r, row, "shown_state", state))))
		return true;
	if (h == NULL) {
		h = reallocarray(o->all, o->count + 1, sizeof(*h));
		if (h == NULL)
			return false;
		o->all = h;
		h = &o->all[o->count++];
		*h = (struct kith_owner_host){.node = kith_reply_text(r, row, "node", ""),
					      .node_id = node_id,
					      .is_self = kith_reply_bool(row, "self", false),
					      .is_down = strcmp(state, "failed") == 0};
	}
	ids = (const char **)reallocarray((void *)h->ids, h->id_count + 1, sizeof(*ids));
	if (ids == NULL)
		return false;
	h->ids = ids;
	h->ids[h->id_count++] = id;
	return true;
}

static enum kith_exit add_all(struct kith_cli *c, const struct kith_args *a,
			      struct kith_owner_list *o, const struct kith_listing *what,
			      struct kith_pages *p)
{
	const enum kith_exit got = kith_pages_fetch(c, a, what, p);
	struct kith_value row;

	for (size_t i = 0; got == KITH_EXIT_YES && i < p->count; i++)
		for (struct kith_value_walk walk = kith_pages_walk(p, i, what);
		     kith_value_next(&walk, &row);)
			if (!add(o, &p->all[i], row))
				return kith_cli_fail_errno(c, ENOMEM, NULL,
							   "cannot list the hosts");
	return got;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct kith_owner_host *)a)->node,
		      ((const struct kith_owner_host *)b)->node);
}

enum kith_exit kith_owners_find(struct kith_cli *c, const struct kith_args *a,
				struct kith_owner_list *o)
{
	const char *name = a->operands[0];
	enum kith_exit got;

	*o = (struct kith_owner_list){};
	if (*name == '\0' || strpbrk(name, "*?") != NULL)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "kith services lists the names",
				     "--everywhere: '%s' is not the name of one service", name);
	got = add_all(c, a, o, &matching, &o->own);
	if (got == KITH_EXIT_YES)
		got = add_all(c, a, o, &checkers, &o->checked);
	if (got != KITH_EXIT_YES)
		return got;
	if (o->count == 0)
		return kith_cli_fail(c, KITH_EXIT_NO, "not_found",
				     "kith services --all -v lists the instances; select an id "
				     "with --where id=ID",
				     "no instance has the name %s%s", name,
				     kith_args_has(a, "where") ? " and matches the filter" : "");
	qsort(o->all, o->count, sizeof(*o->all), by_name);
	kith_ask_warn(c, &o->own.all[0]);
	return KITH_EXIT_YES;
}

void kith_owners_fini(struct kith_owner_list *o)
{
	for (size_t i = 0; i < o->count; i++)
		free((void *)o->all[i].ids);
	free(o->all);
	kith_pages_fini(&o->own);
	kith_pages_fini(&o->checked);
}

enum kith_exit kith_owners_count_usable(struct kith_cli *c, const struct kith_args *a,
					const struct kith_owner_list *o, struct kith_usable *usable)
{
	struct kith_pages p = {};
	const enum kith_exit got = kith_pages_fetch(c, a, &all, &p);
	struct kith_value row;

	*usable = (struct kith_usable){};
	for (size_t i = 0; got == KITH_EXIT_YES && i < p.count; i++) {
		struct kith_reply *r = &p.all[i];

		for (struct kith_value_walk walk = kith_pages_walk(&p, i, &all);
		     kith_value_next(&walk, &row);) {
			/* A hub does not reach the instances of a branch, which serve there. */
			const bool is_remote =
				strcmp(kith_reply_text(r, row, "reason", ""), "unreachable") == 0 &&
				!kith_reply_bool(row, "maintenance", false) &&
				strcmp(kith_reply_text(r, row, "health", ""), "critical") != 0;

			if (has_id(host_of(o, kith_reply_text(r, row, "node_id", "")),
				   kith_reply_text(r, row, "id", "")))
				usable->chosen +=
					kith_reply_bool(row, "usable", false) || is_remote;
			else
				usable->spare += strcmp(kith_reply_text(r, row, "grade", ""),
							"preferred") == 0;
		}
	}
	kith_pages_fini(&p);
	return got;
}
