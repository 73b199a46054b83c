/* SPDX-License-Identifier: ISC */
/* The row kith.status: one screen, with the verdict in its first word. */
#include "api/calls/native.h"
#include "api/state/omissions.h"
#include "api/state/problems.h"
#include "api/state/proof.h"
#include "base/addr.h"
#include "base/text.h"
#include "base/time.h"
#include "codec/when.h"
#include "directory/grade.h"

#include <string.h>

static void write_problem(struct kith_condition *, const struct kith_problem *p, void *ctx)
{
	struct kith_request *r = ctx;
	struct kith_writer *w = &r->w;

	kith_write_map(w);
	kith_write_key_text(w, "code", p->code);
	kith_write_key(w, "member");
	if (p->member != NULL)
		kith_write_text(w, p->member);
	else
		kith_write_null(w);
	kith_write_key_when(r, "since", p->since != NULL ? *p->since : KITH_NEVER);
	kith_write_key_text(w, "message", p->message);
	kith_write_key_text(w, "hint", p->hint);
	kith_write_key_bool(w, "note", p->is_note);
	kith_write_end(w);
}

static void write_self(struct kith_request *r, const struct kith_condition *s)
{
	struct kith_writer *w = &r->w;

	kith_write_key_map(w, "self");
	kith_write_key_text(w, "name", s->self.name);
	kith_write_key_id(w, "id", &s->self.mid);
	kith_write_key_text(w, "state", kith_status_name(s->self.status));
	kith_write_key_text(w, "zone", s->self.zone);
	kith_write_key(w, "addrs");
	kith_write_addrs(w, s->self.addrs, s->self.addr_count);
	kith_write_key_text(w, "version", r->s->host.version);
	kith_write_key_u64(w, "uptime_s",
			   (uint64_t)(kith_us_elapsed(r->s->born, r->t.now) / KITH_SECOND));
	kith_write_key_u64(w, "self_health", s->view.health);
	kith_write_key_u64(w, "epoch", s->self.epoch);
	kith_write_key_u64(w, "seq", s->self.seq);
	kith_write_key_unix(w, "certificate_not_after", s->self.certificate_not_after);
	kith_write_key(w, "certificate_left_s");
	kith_write_i64(w, kith_certificate_left_s(s));
	kith_write_end(w);
}

static void write_counts(struct kith_request *r, const struct kith_condition *s)
{
	struct kith_writer *w = &r->w;

	kith_write_key_map(w, "members");
	kith_write_key_u64(w, "alive", s->view.alive);
	kith_write_key_u64(w, "restarting", s->view.restarting);
	kith_write_key_u64(w, "suspect", s->view.suspect);
	kith_write_key_u64(w, "failed", s->view.failed);
	kith_write_key_u64(w, "left", s->view.left);
	if (s->absent[KITH_ABSENCE_ASLEEP] > 0)
		kith_write_key_u64(w, "asleep", s->absent[KITH_ABSENCE_ASLEEP]);
	kith_write_end(w);
	kith_proof_write(w, r->s, s->unproven);
}

static void write_services(struct kith_request *r)
{
	struct kith_directory *d = r->s->host.directory;
	struct kith_writer *w = &r->w;
	uint64_t instances = 0, usable = 0;

	if (kith_directory_update(d) != 0) {
		kith_write_key_null(w, "services");
		return;
	}
	for (struct kith_offer_range range = {0}; kith_directory_next_name(d, &range);) {
		const struct kith_counts c = kith_range_counts(&range);

		instances += c.instances;
		usable += c.usable;
	}
	kith_write_key_map(w, "services");
	kith_write_key_u64(w, "names", d->name_count);
	kith_write_key_u64(w, "instances", instances);
	kith_write_key_u64(w, "unusable", instances - usable);
	kith_write_end(w);
}

static void write_expiry(struct kith_request *r, const struct kith_expiries *x)
{
	enum kith_expiry_kind first = KITH_EXPIRY_CERTIFICATE;

	for (enum kith_expiry_kind kind = 0; kind < KITH_EXPIRY_KINDS; kind++)
		if (x->next[kind].unix_s != 0 &&
		    (x->next[first].unix_s == 0 || x->next[kind].unix_s <= x->next[first].unix_s))
			first = kind;
	if (x->next[first].unix_s == 0) {
		kith_write_key_null(&r->w, "expiry");
		return;
	}
	kith_write_key_map(&r->w, "expiry");
	kith_write_key_text(&r->w, "kind", kith_expiry_kind_name(first));
	kith_write_key_text(&r->w, "name", x->next[first].name);
	kith_write_key_unix(&r->w, "not_after", x->next[first].unix_s);
	kith_write_key(&r->w, "left_s");
	kith_write_i64(&r->w, x->next[first].unix_s - r->s->t.unix_ms / 1000);
	kith_write_key_u64(&r->w, "overdue", x->overdue);
	kith_write_end(&r->w);
}

static void write_sync(struct kith_request *r, const struct kith_condition *s)
{
	struct kith_writer *w = &r->w;
	const struct kith_directory *d = r->s->host.directory;
	char root[2 * sizeof(s->view.root) + 1];

	kith_write_key_map(w, "sync");
	kith_write_key_bool(w, "joined", s->view.joined);
	kith_write_key_bool(w, "may_be_cut_off", s->view.may_be_cut_off);
	kith_write_key_age_ms(r, "answered_age_ms", s->view.answered);
	kith_write_key_age_ms(r, "synced_age_ms", s->view.synced);
	kith_hex_write(s->view.root, sizeof(s->view.root), root);
	kith_write_key_text(w, "root", root);
	kith_write_key_bool(w, "ready", kith_is_ready(d));
	kith_write_key_text(w, "ready_message", d->unready);
	kith_write_end(w);
}

static void write_seeds(struct kith_request *r)
{
	static const char *const words[] = {
#define X(upper, word, text, hint) [KITH_CALL_SEED_##upper] = word,
		KITH_CALL_SEEDS(X)
#undef X
	};
	static const char *const sentences[] = {
#define X(upper, word, text, hint) [KITH_CALL_SEED_##upper] = text,
		KITH_CALL_SEEDS(X)
#undef X
	};
	struct kith_writer *w = &r->w;
	char addr[KITH_ADDR_TEXT_MAX];
	struct kith_seed seed;
	uint32_t cursor = 0;

	kith_write_key_array(w, "seeds");
	while (kith_node_seeds(r->s->host.node, &cursor, &seed)) {
		kith_write_map(w);
		kith_write_key_text(w, "addr", kith_addr_print(&seed.addr, addr, sizeof(addr)));
		kith_write_key(w, "result");
		if (seed.tried)
			kith_write_text(w, words[seed.result]);
		else
			kith_write_null(w);
		kith_write_key_text(w, "message",
				    seed.tried ? sentences[seed.result] : "not tried yet");
		kith_write_key_age_ms(r, "age_ms", seed.tried ? seed.last : KITH_NEVER);
		kith_write_key_u64(w, "attempts", seed.attempts);
		kith_write_end(w);
	}
	kith_write_end(w);
}

static void write_daemon(struct kith_request *r)
{
	struct kith_writer *w = &r->w;
	const struct kith_rpc_host *host = &r->s->host;
	char when[KITH_WHEN_TEXT];

	kith_write_key_map(w, "cluster");
	kith_write_key_text(w, "name", host->cluster);
	kith_write_end(w);
	kith_write_key_map(w, "daemon");
	kith_write_key_text(w, "config_path", host->config_path ? host->config_path : "");
	kith_write_key_text(w, "state_dir", host->state_dir ? host->state_dir : "");
	kith_write_key_text(w, "started", kith_when_rfc3339(host->started_unix_ms, when));
	kith_write_end(w);
}

void kith_native_status(struct kith_request *r)
{
	static const char *const words[] = {
#define X(upper, word, help) [KITH_CALL_STATE_##upper] = word,
		KITH_CALL_STATES(X)
#undef X
	};
	struct kith_condition s;
	enum kith_call_state state;
	char text[256];
	struct kith_text t;

	kith_condition_look(&s, r->s);
	kith_text_init(&t, text, sizeof(text));
	state = kith_status_verdict(&s, &t);

	kith_reply_ok(r);
	kith_write_key_text(&r->w, "state", words[state]);
	kith_write_key_text(&r->w, "message", text);
	write_counts(r, &s);
	write_services(r);
	write_self(r, &s);
	write_sync(r, &s);
	write_seeds(r);
	write_daemon(r);
	write_expiry(r, &s.expiries);
	kith_write_key_array(&r->w, "omitted_addrs");
	kith_omissions_of_host(&r->w, r->s->host.directory, r->t.now);
	kith_write_end(&r->w);
	kith_write_key_array(&r->w, "problems");
	kith_problems(&s, write_problem, r);
	kith_write_end(&r->w);
	kith_reply_end(r);
}
