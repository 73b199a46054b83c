/* SPDX-License-Identifier: ISC */
#include "api/calls/join.h"
#include "base/addr.h"
#include "base/text.h"
#include "api/calls/app.h"

#include <string.h>

static const struct {
	const char *word, *text;
} seeds[] = {
#define X(upper, word, text, hint) [KITH_CALL_SEED_##upper] = {word, text},
	KITH_CALL_SEEDS(X)
#undef X
};

static_assert((int)KITH_SEED_JOINED == (int)KITH_CALL_SEED_JOINED &&
		       (int)KITH_SEED_OVERFLOW == (int)KITH_CALL_SEED_OVERFLOW,
	       "the words of calls.h begin with the node's results, in their order");

static void settle(struct kith_seeding *target, enum kith_call_seed seed, const char *why)
{
	struct kith_text t;

	target->step = KITH_JOIN_SETTLED;
	target->seed = seed;
	kith_text_init(&t, target->why, sizeof(target->why));
	kith_text_str(&t, why != NULL ? why : "");
}

/* --- beginning ------------------------------------------------------------------------------- */

/* Names, and what may stand around them in "host:port". */
static bool may_be_name(const char *text)
{
	const char *known = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	size_t name = strspn(text, known);

	if (name == 0 || name > 253)
		return false;
	if (text[name] == '\0')
		return true;
	return text[name] == ':' && text[name + 1] != '\0' &&
	       strspn(text + name + 1, "0123456789") == strlen(text + name + 1);
}

static void look_up(struct kith_request *r, struct kith_seeding *target)
{
	const struct kith_rpc_host *host = &r->s->host;
	struct kith_addr addr;

	if (kith_addr_scan(target->text, host->gossip_port, &addr) == 0) {
		target->addrs[0].addr = addr;
		target->addr_count = 1;
		target->step = KITH_JOIN_FOUND;
	} else if (!may_be_name(target->text)) {
		settle(target, KITH_CALL_SEED_UNRESOLVED, "not an address: use host, host:port or [v6]:port");
	} else if (host->resolve == NULL) {
		settle(target, KITH_CALL_SEED_UNRESOLVED, "this kithd cannot resolve names; use an IP address");
	} else {
		target->step = KITH_JOIN_ASKED;
		target->ticket = ++r->s->next_ticket;
		host->resolve(host->ctx, r->t, target->ticket, target->text);
	}
}

static bool copy_text(struct kith_seeding *target, struct kith_bytes text)
{
	if (text.len > KITH_JOIN_TEXT_MAX || (text.len > 0 && memchr(text.p, '\0', text.len) != NULL))
		return false;
	memcpy(target->text, text.p, text.len);
	return true;
}

/* --- going on -------------------------------------------------------------------------------- */

static void dial(struct kith_request *r, struct kith_seeding *target)
{
	struct kith_addr addrs[KITH_RPC_JOIN_ADDRS];
	int rc;

	for (uint32_t i = 0; i < target->addr_count; i++)
		addrs[i] = target->addrs[i].addr;
	target->step = KITH_JOIN_DIALLED;
	rc = kith_node_join(r->s->host.node, r->t.now, addrs, target->addr_count);
	if (rc == KITH_ESTATE)
		settle(target, KITH_CALL_SEED_REFUSED, "this host has left, or is leaving");
	else if (rc == KITH_EINVAL)
		settle(target, KITH_CALL_SEED_UNRESOLVED,
		       "the address cannot be a seed: unspecified, multicast or link-local");
	else if (rc != 0)
		settle(target, KITH_CALL_SEED_REFUSED, kith_strerror(rc));
}

/* An address that answered settles the text; else the last one that failed. A name may list this host
 * among others, so "self" is the result only if there is no other. */
static void judge(struct kith_seeding *target)
{
	uint32_t ended = 0;

	for (uint32_t i = 0; i < target->addr_count; i++) {
		const enum kith_seed_result result = target->addrs[i].result;

		if (!target->addrs[i].is_answered)
			continue;
		if (result != KITH_SEED_SELF)
			target->told = i;
		if (result == KITH_SEED_JOINED || result == KITH_SEED_BUSY) {
			settle(target, (enum kith_call_seed)result, NULL);
			return;
		}
		ended++;
	}
	if (ended == target->addr_count)
		settle(target, (enum kith_call_seed)target->addrs[target->told].result, NULL);
}

static void hear(struct kith_request *r, const struct kith_event *e)
{
	struct kith_join *join = r->wait.data;

	for (uint32_t i = 0; e->kind == KITH_EVENT_SEED && i < join->count; i++) {
		struct kith_seeding *target = &join->targets[i];

		if (target->step != KITH_JOIN_DIALLED)
			continue;
		for (uint32_t k = 0; k < target->addr_count; k++)
			if (kith_addr_eq(&target->addrs[k].addr, &e->addr)) {
				target->addrs[k].is_answered = true;
				target->addrs[k].result = e->result;
			}
		judge(target);
		r->s->has_work = true;
	}
}

/* Gives the node what was found, and answers when all is settled or overdue. */
static void step(struct kith_request *r)
{
	struct kith_join *join = r->wait.data;
	uint32_t open = 0;

	for (uint32_t i = 0; i < join->count; i++) {
		if (join->targets[i].step == KITH_JOIN_FOUND)
			dial(r, &join->targets[i]);
		open += join->targets[i].step != KITH_JOIN_SETTLED;
	}
	if (open > 0 && !kith_wait_is_over(r))
		return;
	for (uint32_t i = 0; i < join->count; i++)
		if (join->targets[i].step != KITH_JOIN_SETTLED)
			settle(&join->targets[i], KITH_CALL_SEED_PENDING, NULL);
	r->wait.answer(r);
}

static const struct kith_wait_kind joining = {.step = step, .hear = hear};

void kith_join_resolved(struct kith_app *s, uint64_t ticket, const struct kith_addr *addrs, size_t count,
			const char *why)
{
	for (struct kith_request *r = NULL; (r = kith_wait_next(s, r, &joining)) != NULL;) {
		struct kith_join *join = r->wait.data;

		for (uint32_t i = 0; i < join->count; i++) {
			struct kith_seeding *target = &join->targets[i];

			if (target->step != KITH_JOIN_ASKED || target->ticket != ticket)
				continue;
			for (size_t k = 0; k < count && k < KITH_RPC_JOIN_ADDRS; k++)
				target->addrs[target->addr_count++].addr = addrs[k];
			target->step = KITH_JOIN_FOUND;
			if (count == 0)
				settle(target, KITH_CALL_SEED_UNRESOLVED, why);
			s->has_work = true;
		}
	}
}

void kith_join(struct kith_request *r, struct kith_value texts, void (*answer)(struct kith_request *r))
{
	const uint64_t wait_ms = kith_arg_u64(r, "wait_ms", KITH_RPC_JOIN_WAIT / KITH_MS);
	const uint32_t count = kith_value_count(texts);
	struct kith_value_walk walk = kith_value_walk(texts);
	struct kith_bytes text = {0};
	struct kith_join *join = NULL;
	struct kith_value item;

	if (wait_ms > 60000)
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.join: 'wait_ms' must be 0 to 60000", "");
	else if (count == 0 || count > KITH_RPC_JOIN_TEXTS)
		kith_reply_refuse(r, KITH_CALL_USAGE, "give 1 to 64 addresses", "");
	else
		join = kith_wait_data(r, sizeof(*join) + count * sizeof(join->targets[0]));
	if (join == NULL)
		return;
	join->is_waited = wait_ms > 0;
	r->wait.answer = answer;
	kith_wait(r, &joining, (kith_us)wait_ms * KITH_MS);
	while (kith_value_next(&walk, &item)) {
		const uint32_t at = join->count++;
		struct kith_seeding *target = &join->targets[at];

		if (kith_value_text(item, &text) && copy_text(target, text))
			look_up(r, target);
		else
			settle(target, KITH_CALL_SEED_UNRESOLVED, "the address is too long");
	}
	step(r);
}

/* --- answering ------------------------------------------------------------------------------- */

const char *kith_join_sentence(const struct kith_seeding *target)
{
	return target->why[0] != '\0' ? target->why : seeds[target->seed].text;
}

static void write_targets(struct kith_request *r, const struct kith_join *join, uint32_t contacted)
{
	char addr[KITH_ADDR_TEXT_MAX];

	kith_write_key_u64(&r->w, "contacted", contacted);
	kith_write_key_array(&r->w, "seeds");
	for (uint32_t i = 0; i < join->count; i++) {
		const struct kith_seeding *target = &join->targets[i];

		kith_write_map(&r->w);
		kith_write_key_text(&r->w, "text", target->text);
		if (target->addr_count > 0)
			kith_write_key_text(&r->w, "addr",
					    kith_addr_print(&target->addrs[target->told].addr, addr,
							    sizeof(addr)));
		else
			kith_write_key_null(&r->w, "addr");
		kith_write_key_text(&r->w, "result", seeds[target->seed].word);
		kith_write_key_text(&r->w, "message", kith_join_sentence(target));
		kith_write_end(&r->w);
	}
	kith_write_end(&r->w);
}

static void answer_native(struct kith_request *r)
{
	const struct kith_join *join = r->wait.data;
	uint32_t contacted = 0, pending = 0;

	for (uint32_t i = 0; i < join->count; i++) {
		contacted += kith_join_is_answered(&join->targets[i]);
		pending += join->targets[i].seed == KITH_CALL_SEED_PENDING;
	}
	if (contacted > 0 || (pending > 0 && !join->is_waited))
		kith_reply_ok(r);
	else if (pending > 0)
		kith_reply_error(r, KITH_CALL_TIMEOUT, "no seed has answered yet; kithd keeps trying",
				 "kith status shows the progress");
	else
		kith_reply_error(r, KITH_CALL_REFUSED, "no seed could be joined", "");
	write_targets(r, join, contacted);
	kith_reply_end(r);
}

void kith_native_join(struct kith_request *r)
{
	kith_join(r, kith_value_get(r->args, "addrs"), answer_native);
}
