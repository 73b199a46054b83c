/* SPDX-License-Identifier: ISC */
/*
 * A member may advertise several addresses of one family, such as a private and a public one. The
 * first that answers a greeting leads in the answers, and those before it count as unanswered.
 *
 * An ack names the greeted address only by the number of its ping, and a new record can overtake
 * that ack. An address therefore keeps its number for as long as the member advertises it.
 */
#include "core/mesh/state.h"

#include "base/addr.h"
#include "core/members/flap.h"
#include <string.h>

static bool has(uint8_t set, int index)
{
	return (set >> index & 1) != 0;
}

uint8_t kith_mesh_earlier_addresses(const struct kith_member_body *body, int index)
{
	const struct kith_addr *addrs = body->addrs;
	uint8_t set = 0;

	for (int i = 0; i < index; i++)
		set |= (uint8_t)((addrs[i].family == addrs[index].family) << i);
	return set;
}

static uint8_t earlier_than(const struct kith_peer *p, int index)
{
	return kith_mesh_earlier_addresses(&p->record->body, index);
}

/* Returns the addresses that would lead if they answered the present series. */
static uint8_t awaited(const struct kith_peer *p, uint8_t answered)
{
	uint8_t set = 0;

	for (int i = 0; i < p->record->body.addr_count; i++)
		if (has(answered, i) && (earlier_than(p, i) & answered) == 0)
			set |= earlier_than(p, i);
	return set;
}

/* Handlers store addresses, so another lead is an event. */
static void set_unanswered(struct kith_node *n, const struct kith_peer *p, uint8_t set)
{
	const uint8_t changed = set ^ kith_mesh_link(n, p)->unanswered;
	struct kith_event e = {.kind = KITH_EVENT_UPDATED,
			       .mid = p->record->mid,
			       .from = p->status,
			       .to = p->status};
	int index = 0;

	if (changed == 0)
		return;
	kith_mesh_link(n, p)->unanswered = set;
	kith_peer_at(n, p->slot)->is_kept = false;
	kith_peer_changed(n, p);
	while (!has(changed, index))
		index++;
	e.addr = p->record->body.addrs[index];
	if (kith_peer_is_present(p) && !kith_flap_is_quarantined(p))
		kith_out_event(n, &e);
}

uint8_t kith_mesh_unanswered(const struct kith_node *n, const struct kith_peer *p)
{
	const int presumed = kith_mesh_presumed_address(n, p);

	if (presumed >= 0)
		return earlier_than(p, presumed);
	return n->mesh->is_partial ? kith_mesh_link(n, p)->unanswered : 0;
}

bool kith_mesh_greets_address(const struct kith_node *n, const struct kith_peer *p, uint8_t index)
{
	const struct kith_mesh_link *l = kith_mesh_link(n, p);

	return kith_mesh_greets_family(n, p, p->record->body.addrs[index].family) &&
	       (l->greeted == 0 || has(awaited(p, l->greeted) | l->unanswered, index));
}

/* An earlier address takes the lead with one answer. A later one takes it only at the end of the
 * series, so that loss causes no flapping, unless no address has worked so far. */
bool kith_mesh_note_address(struct kith_node *n, const struct kith_peer *p, uint8_t index)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);

	l->greeted |= (uint8_t)(1u << index);
	if (kith_mesh_is_reachable(n, p))
		set_unanswered(n, p, l->unanswered & (uint8_t)~l->greeted);
	else
		set_unanswered(n, p, awaited(p, l->greeted));
	return awaited(p, l->greeted) != 0;
}

bool kith_mesh_misses_lead(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_mesh_link *l = kith_mesh_link(n, p);

	return (awaited(p, l->greeted) & ~l->unanswered) != 0;
}

void kith_mesh_choose_address(struct kith_node *n, const struct kith_peer *p)
{
	set_unanswered(n, p, awaited(p, kith_mesh_link(n, p)->greeted));
}

/* A member that sends from another address than the leading one may have lost that, or regained a
 * better one. */
bool kith_mesh_doubts_address(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_mesh_link *l = kith_mesh_link(n, p);
	const int source = kith_peer_lists(p, &l->source);

	return source >= 0 &&
	       (has(l->unanswered, source) || (earlier_than(p, source) & ~l->unanswered) != 0);
}

/* The addresses of a member's first record have the first numbers, in their order. */
uint32_t kith_mesh_greeting_number(const struct kith_node *n, const struct kith_peer *p,
				   uint8_t index)
{
	return KITH_GREETING_NUMBER +
	       (uint32_t)(index + kith_mesh_link(n, p)->number_shifts[index]) %
		       KITH_GREETING_NUMBERS;
}

uint8_t kith_mesh_greeted_index(const struct kith_node *n, const struct kith_peer *p,
				uint32_t number)
{
	uint8_t index = 0;

	while (index < p->record->body.addr_count &&
	       kith_mesh_greeting_number(n, p, index) != number)
		index++;
	return index;
}

/* The numbers take turns, so that one rests for several records after its address has gone. */
static uint32_t take_number(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);
	uint32_t number;

	do {
		number = KITH_GREETING_NUMBER +
			 (uint32_t)(KITH_ADDRS_MAX + l->number_cursor) % KITH_GREETING_NUMBERS;
		l->number_cursor = (uint8_t)((l->number_cursor + 1) % KITH_GREETING_NUMBERS);
	} while (kith_mesh_greeted_index(n, p, number) < p->record->body.addr_count);
	return number;
}

static void keep_numbers(struct kith_node *n, const struct kith_peer *p,
			 const struct kith_member_body *next)
{
	uint8_t shifts[KITH_ADDRS_MAX] = {0};

	for (uint8_t i = 0; i < next->addr_count; i++) {
		const int former = kith_peer_lists(p, &next->addrs[i]);
		const uint32_t number = former >= 0
						? kith_mesh_greeting_number(n, p, (uint8_t)former)
						: take_number(n, p);

		shifts[i] = (uint8_t)((number - KITH_GREETING_NUMBER + KITH_GREETING_NUMBERS - i) %
				      KITH_GREETING_NUMBERS);
	}
	memcpy(kith_mesh_link(n, p)->number_shifts, shifts, sizeof(shifts));
}

/* Returns the addresses that lead in a family that gets greetings. */
static uint8_t leads(const struct kith_node *n, const struct kith_peer *p)
{
	const uint8_t unanswered = kith_mesh_link(n, p)->unanswered;
	uint8_t set = 0;

	for (int i = 0; i < p->record->body.addr_count; i++)
		if (!has(unanswered, i) && (earlier_than(p, i) & ~unanswered) == 0 &&
		    kith_mesh_greets_family(n, p, p->record->body.addrs[i].family))
			set |= (uint8_t)(1u << i);
	return set;
}

static uint8_t renumbered(const struct kith_peer *p, const struct kith_member_body *next,
			  uint8_t set)
{
	uint8_t result = 0;

	for (uint8_t i = 0; i < next->addr_count; i++) {
		const int former = kith_peer_lists(p, &next->addrs[i]);

		result |= (uint8_t)((former >= 0 && has(set, former)) << i);
	}
	return result;
}

/* Returns the addresses that the next record puts before a leading one. */
static uint8_t overtaking(const struct kith_node *n, const struct kith_peer *p,
			  const struct kith_member_body *next)
{
	const uint8_t leading = renumbered(p, next, leads(n, p));
	uint8_t set = 0;

	for (int i = 0; i < next->addr_count; i++)
		if (has(leading, i))
			set |= kith_mesh_earlier_addresses(next, i);
	return set;
}

/* An address that works keeps the lead until an earlier one answers, whatever the next record says. */
void kith_mesh_renumber(struct kith_node *n, const struct kith_peer *p,
			const struct kith_member_body *next)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);
	const uint8_t unanswered = renumbered(p, next, l->unanswered);
	const uint8_t untested = kith_mesh_is_reachable(n, p) && !p->is_self
					 ? overtaking(n, p, next) & (uint8_t)~unanswered
					 : 0;

	keep_numbers(n, p, next);
	l->answered = renumbered(p, next, l->answered);
	l->greeted = renumbered(p, next, l->greeted);
	l->unanswered = unanswered | untested;
	if (untested != 0)
		kith_mesh_greet_anew(n, p);
	if (!kith_addr_eq(&p->record->body.addrs[0], &next->addrs[0]))
		l->restored = KITH_KEPT_PATH_NONE;
}
