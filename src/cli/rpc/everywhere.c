/* SPDX-License-Identifier: ISC */
#include "cli/rpc/everywhere.h"

#include "cli/host/signals.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum {
	LOGINS_MAX = 8 /* below sshd's MaxStartups, for a jump host */,
	RECOUNT_MS = 1000,
	POLL_MS = 50
};

enum result { SKIPPED, DOWN, FAILED, UNKNOWN, PLANNED, UNCHANGED, CHANGED, GONE };
static const char *const words[] = {"skipped", "down",	    "failed",  "unknown",
				    "planned", "unchanged", "changed", "gone"};

struct stop {
	struct kith_visit visit;
	enum result result;
};

struct tour {
	struct kith_cli *cli;
	const struct kith_args *args;
	kith_change_f *change; /* NULL in a dry run */
	struct kith_owner_list owners;
	struct stop *stops; /* owned; one for each owner */
	size_t begun;
	struct kith_undo undo;
	int signals, signal_number;
	int64_t counted_ms;
	char warning[512]; /* that of the last host that had one */
};

/* --- the last usable instance --- */

/* Repeats the count during a long run, because the spare instances may fail meanwhile. */
static enum kith_exit guard(struct tour *t)
{
	struct kith_usable usable;
	enum kith_exit got;

	if (t->undo.kind != KITH_UNDONE_DRAIN || kith_args_has(t->args, "force") ||
	    (t->counted_ms != 0 && kith_now_ms() < t->counted_ms + RECOUNT_MS))
		return KITH_EXIT_YES;
	got = kith_owners_count_usable(t->cli, t->args, &t->owners, &usable);
	t->counted_ms = kith_now_ms();
	if (got != KITH_EXIT_YES || usable.chosen == 0 || usable.spare > 0)
		return got;
	return kith_cli_fail(t->cli, KITH_EXIT_REFUSED, "last_instance",
			     "narrow it with --where, or insist with --force",
			     "the drain would leave %s without a usable instance",
			     t->args->operands[0]);
}

/* The guard of the next command must not count these instances as spare. */
static void await_drains(const struct tour *t)
{
	const int64_t deadline_ms = kith_now_ms() + t->cli->timeout_ms;
	struct kith_cli unreported = *t->cli;
	struct kith_usable usable;

	while (kith_owners_count_usable(&unreported, t->args, &t->owners, &usable) ==
		       KITH_EXIT_YES &&
	       kith_now_ms() < deadline_ms) {
		if (usable.chosen == 0)
			return;
		nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
	}
	fputs("kith: warning: the owners have stored the drains, but not all have spread yet\n",
	      t->cli->err);
}

/* --- one host --- */

static void print_progress(const struct tour *t, size_t i, struct kith_reply *r)
{
	static const char *const done[] = {[KITH_UNDONE_DRAIN] = "drained",
					   [KITH_UNDONE_UNDRAIN] = "undrained",
					   [KITH_UNDONE_OVERRIDE] = "changed"};
	const struct kith_owner_host *h = &t->owners.all[i];
	const enum result result = t->stops[i].result;
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "instances"));
	char clean[4 * KITH_SERVICE_ID_MAX + 1];
	struct kith_value item;
	FILE *f = t->cli->err;

	if (t->cli->quiet || t->cli->json)
		return;
	fprintf(f, "[%zu/%zu] %s:", i + 1, t->owners.count,
		kith_clean(h->node, clean, sizeof(clean)));
	for (size_t k = 0; kith_value_next(&walk, &item); k++)
		fprintf(f, "%s %s %s%s", k > 0 ? "," : "",
			kith_clean(kith_reply_text(r, item, "id", "?"), clean, sizeof(clean)),
			kith_reply_bool(item, "changed", false) ? done[t->undo.kind] : "unchanged",
			kith_reply_bool(item, "stopping", false) ? " (being stopped)" : "");
	for (size_t k = 0; result == PLANNED && k < h->id_count; k++)
		fprintf(f, "%s %s would be %s", k > 0 ? "," : "",
			kith_clean(h->ids[k], clean, sizeof(clean)), done[t->undo.kind]);
	if (result != PLANNED && !kith_choice_is_named(r))
		fprintf(f, " %s",
			result == GONE ? "its instances are no longer registered" : words[result]);
	fputs(kith_reply_uint(r->root, "backlog", 0) > 0 ? "; not published yet\n" : "\n", f);
}

static enum result result_of(const struct tour *t, const struct kith_failure *f,
			     const struct kith_reply *r)
{
	if (f->exit == KITH_EXIT_YES)
		return t->change == NULL			      ? PLANNED
		       : kith_reply_bool(r->root, "unchanged", false) ? UNCHANGED
								      : CHANGED;
	if (strcmp(f->code, "not_found") == 0)
		return GONE;
	return strcmp(f->code, "outcome_unknown") == 0 ||
			       (f->outcome != NULL && strcmp(f->outcome, "unknown") == 0)
		       ? UNKNOWN
		       : FAILED;
}

static bool is_interrupted(struct tour *t)
{
	struct kith_signal s;

	if (t->signal_number == 0 && kith_signals_next(t->signals, &s))
		t->signal_number = s.number;
	return t->signal_number != 0;
}

static enum kith_exit fail_interrupted(const struct tour *t)
{
	return kith_cli_fail(t->cli, KITH_EXIT_NO, "interrupted", "the command is safe to repeat",
			     "interrupted");
}

static enum kith_exit take_result(struct tour *t, size_t i)
{
	const struct kith_owner_host *h = &t->owners.all[i];
	struct stop *s = &t->stops[i];
	const char *warning;
	struct kith_failure f;
	struct kith_reply r;
	char hint[sizeof(f.hint)];

	kith_visit_read(&s->visit, &f, &r);
	const bool is_from_kithd = r.is_complete;

	s->result = result_of(t, &f, &r);
	kith_undo_add(&t->undo, h->node, &r);
	print_progress(t, i, &r);
	warning = kith_reply_text(&r, r.root, "warning", NULL);
	if (warning != NULL)
		kith_clean(warning, t->warning, sizeof(t->warning));
	kith_reply_fini(&r);
	if (s->result != FAILED && s->result != UNKNOWN)
		return KITH_EXIT_YES;
	if (is_interrupted(t))
		return fail_interrupted(t);
	snprintf(hint, sizeof(hint), "on that host: %.400s", f.hint);
	return kith_cli_fail(t->cli, f.exit, f.code,
			     is_from_kithd && *f.hint != '\0' ? hint : f.hint, "%s: %s", h->node,
			     f.message);
}

static enum kith_exit change_host(struct tour *t, size_t i)
{
	struct stop *s = &t->stops[i];
	struct pollfd fds[] = {{s->visit.fd, POLLIN, 0}, {t->signals, POLLIN, 0}};

	if (is_interrupted(t))
		return fail_interrupted(t);
	kith_visit_release(&s->visit);
	while (fds[0].revents == 0 && !is_interrupted(t))
		kith_poll_until(fds, 2, INT64_MAX);
	if (fds[0].revents != 0)
		return take_result(t, i);
	s->result = t->change != NULL ? UNKNOWN : SKIPPED;
	return fail_interrupted(t);
}

/* --- all hosts --- */

static enum kith_exit begin_logins(struct tour *t, size_t next)
{
	enum kith_exit got = KITH_EXIT_YES;

	for (; got == KITH_EXIT_YES && t->begun < t->owners.count && t->begun < next + LOGINS_MAX;
	     t->begun++)
		if (t->stops[t->begun].result != DOWN)
			got = kith_visit_begin(&t->stops[t->begun].visit, t->cli, t->args,
					       &t->owners.all[t->begun], t->change,
					       t->begun == next);
	return got;
}

static enum kith_exit change_all(struct tour *t)
{
	enum kith_exit got = KITH_EXIT_YES;
	sigset_t stops;

	sigemptyset(&stops);
	sigaddset(&stops, SIGINT);
	sigaddset(&stops, SIGTERM);
	sigaddset(&stops, SIGHUP);
	t->signals = kith_signals_open(&stops);
	if (t->signals < 0)
		return kith_cli_fail_errno(t->cli, errno, NULL, "cannot watch for signals");
	for (size_t i = 0; got == KITH_EXIT_YES && i < t->owners.count; i++) {
		if (t->stops[i].result == DOWN) {
			print_progress(t, i, &(struct kith_reply){});
			continue;
		}
		got = is_interrupted(t) ? fail_interrupted(t) : guard(t);
		if (got == KITH_EXIT_YES)
			got = begin_logins(t, i);
		if (got == KITH_EXIT_YES)
			got = change_host(t, i);
		kith_visit_end(&t->stops[i].visit);
	}
	for (size_t i = 0; i < t->begun; i++)
		kith_visit_end(&t->stops[i].visit);
	(void)is_interrupted(t);
	close(t->signals);
	return got;
}

/* --- the report --- */

static size_t count_of(const struct tour *t, enum result result)
{
	size_t count = 0;

	for (size_t i = 0; i < t->owners.count; i++)
		count += t->stops[i].result == result;
	return count;
}

static void print_hosts(const struct tour *t, enum result result, const char *label)
{
	char clean[4 * KITH_NAME_MAX + 1];

	if (count_of(t, result) == 0)
		return;
	fputs(label, t->cli->err);
	for (size_t i = 0; i < t->owners.count; i++)
		if (t->stops[i].result == result)
			fprintf(t->cli->err, " %s",
				kith_clean(t->owners.all[i].node, clean, sizeof(clean)));
	fputc('\n', t->cli->err);
}

static enum kith_exit print_json(const struct tour *t, const char *undo)
{
	struct kith_cli *c = t->cli;
	struct kith_answer an;

	kith_answer_init(&an, c->failure.exit == KITH_EXIT_YES);
	kith_write_key_array(&an.w, "hosts");
	for (size_t i = 0; i < t->owners.count; i++) {
		const struct kith_owner_host *h = &t->owners.all[i];

		kith_write_map(&an.w);
		kith_write_key_text(&an.w, "node", h->node);
		kith_write_key_text(&an.w, "node_id", h->node_id);
		kith_write_key_text(&an.w, "result", words[t->stops[i].result]);
		kith_write_key_array(&an.w, "ids");
		for (size_t k = 0; k < h->id_count; k++)
			kith_write_text(&an.w, h->ids[k]);
		kith_write_end(&an.w);
		kith_write_end(&an.w);
	}
	kith_write_end(&an.w);
	kith_answer_text(&an, "undo", undo);
	kith_answer_text(&an, "warning", t->warning[0] != '\0' ? t->warning : NULL);
	if (c->failure.exit != KITH_EXIT_YES)
		kith_answer_failure(&an, &c->failure);
	c->failure.is_told = true;
	return kith_answer_print(&an, c);
}

static enum kith_exit report(struct tour *t)
{
	struct kith_cli *c = t->cli;
	const enum kith_exit got = c->failure.exit;
	enum kith_exit printed = KITH_EXIT_YES;
	char *undo;

	t->undo.is_partial |= count_of(t, CHANGED) < t->owners.count;
	undo = kith_undo_finish(&t->undo, c);
	c->failure.outcome = NULL; /* each host has its own */
	if (c->json) {
		printed = print_json(t, undo);
	} else {
		kith_cli_report(c);
		c->failure.is_told = true;
		if (t->warning[0] != '\0')
			fprintf(c->err, "kith: warning: %s\n", t->warning);
		print_hosts(t, UNKNOWN, "May have changed:");
		print_hosts(t, SKIPPED, "Skipped:");
		print_hosts(t, DOWN, "Down:");
		if (!c->quiet || got != KITH_EXIT_YES)
			kith_undo_print(c, undo);
	}
	free(undo);
	return got != KITH_EXIT_YES ? got : printed;
}

static enum kith_exit run(struct tour *t)
{
	enum kith_exit got;

	t->stops = calloc(t->owners.count, sizeof(*t->stops));
	if (t->stops == NULL)
		return kith_cli_fail_errno(t->cli, ENOMEM, NULL, "cannot list the hosts");
	for (size_t i = 0; i < t->owners.count; i++)
		t->stops[i].result = t->owners.all[i].is_down ? DOWN : SKIPPED;
	got = change_all(t);
	if (got == KITH_EXIT_YES && t->undo.kind == KITH_UNDONE_DRAIN && t->change != NULL &&
	    count_of(t, DOWN) == 0)
		await_drains(t);
	if (got == KITH_EXIT_YES && count_of(t, DOWN) > 0)
		(void)kith_cli_fail(t->cli, KITH_EXIT_NO, "incomplete",
				    "repeat this command when they are back",
				    "the hosts that are down keep their former state");
	got = report(t);
	fflush(NULL);
	if (t->signal_number != 0) /* so that a calling script ends too */
		kith_signals_obey(t->signal_number);
	return got;
}

enum kith_exit kith_everywhere(struct kith_cli *c, const struct kith_args *a, enum kith_undone kind,
			       kith_change_f *change)
{
	struct tour t = {.cli = c,
			 .args = a,
			 .change = kith_args_has(a, "dry-run") ? NULL : change,
			 .undo = {.kind = kind, .args = a}};
	enum kith_exit got = kith_owners_find(c, a, &t.owners);

	if (got == KITH_EXIT_YES)
		got = guard(&t);
	if (got == KITH_EXIT_YES)
		got = run(&t);
	else
		c->failure.outcome = NULL;
	free(t.stops);
	kith_owners_fini(&t.owners);
	return got;
}
