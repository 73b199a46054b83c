/* SPDX-License-Identifier: ISC */
#include "base/time.h"
#include "directory/closed_in.h"

/* Each miss has two SYNs, and the last three or more. With 10 % loss each way, an open port fails
 * with 0.19^5 = 2e-4, or with 0.19^7 = 9e-6 once it has accepted. */
enum { FIRST_MISSES = 2, LATER_MISSES = 3 };
enum { EXCUSES = KITH_PORT_AWAY | KITH_PORT_UNSEEN, BACKOFF = 4 };
enum { OPEN_RESTS = 20, IDLE_RESTS = 120 }; /* ten minutes and an hour */

#define REPEAT_US (3 * KITH_SECOND) /* the server may only be restarting */
#define CLIENT_US (300 * KITH_MS)   /* the program that has looked the service up connects first */
#define START_US (20 * KITH_SECOND) /* a new server may be starting, and a wait lasts 30 s */
#define LAPSE_US (600 * KITH_SECOND)

static bool has(unsigned facts, unsigned any_of)
{
	return (facts & any_of) != 0;
}

static bool has_worked(const struct kith_port_tests *t)
{
	return t->was_open || t->used_at != 0;
}

unsigned kith_port_misses(const struct kith_port_tests *t, unsigned facts)
{
	return (t->excuses & ~facts) != 0 ? 0 : t->misses;
}

unsigned kith_port_misses_left(const struct kith_port_tests *t, unsigned facts)
{
	const unsigned limit = has_worked(t) ? LATER_MISSES : t->has_no_route ? 1 : FIRST_MISSES;
	const unsigned misses = kith_port_misses(t, facts);

	return misses < limit ? limit - misses : 0;
}

/* A server on UDP refuses TCP and works, and a firewall may deny kithd what it allows the clients. */
bool kith_port_is_backed(const struct kith_port_tests *t, unsigned facts)
{
	const bool is_tcp = has(facts, KITH_PORT_TCP), is_proven = has(facts, KITH_PORT_PROVEN);
	const bool is_host_silent = has(facts, KITH_PORT_AWAY) ||
				    (has(facts, KITH_PORT_NO_GOSSIP) && (is_tcp || is_proven));

	return t->has_no_route || has(facts, KITH_PORT_IS_GOSSIP) ||
	       (is_tcp && (is_proven || t->was_open)) ||
	       (t->result == KITH_DIAL_SILENT && is_host_silent);
}

bool kith_port_is_settling(const struct kith_port_tests *t, unsigned facts)
{
	if (t->misses == 0)
		return t->is_urgent || (t->facts != 0 && (facts & ~t->facts & EXCUSES) != 0) ||
		       (t->is_outdated && has(facts, KITH_PORT_IS_WITNESS));
	return t->is_urgent || (t->facts & ~facts & EXCUSES) != 0 ||
	       ((kith_port_misses_left(t, facts) > 0 ||
		 (t->is_outdated && !has(facts, KITH_PORT_IS_GOSSIP))) &&
		kith_port_is_backed(t, facts));
}

bool kith_port_is_routine(const struct kith_port_tests *t, unsigned facts)
{
	return t->misses == 0 && !kith_port_is_settling(t, facts) &&
	       !has(facts, KITH_PORT_AWAY | KITH_PORT_VACANT | KITH_PORT_IS_GOSSIP) &&
	       (t->facts != 0 || !has(facts, KITH_PORT_IS_WITNESS));
}

/* The second observation may come a little after the first miss. */
bool kith_port_is_pending(const struct kith_port_tests *t, unsigned facts, kith_us now)
{
	return has(facts, KITH_PORT_SERVING) && !has_worked(t) &&
	       (t->facts == 0 || kith_port_is_backed(t, facts) || now < t->tested_at + REPEAT_US);
}

enum kith_port_verdict kith_port_verdict(const struct kith_port_tests *t, unsigned facts)
{
	const bool is_open = t->result == KITH_DIAL_ACCEPTED;
	/* Tests of all the ports behind a wall would look like a scan. */
	const bool is_presumed = has(facts, KITH_PORT_WALLED) &&
				 (t->misses > 0 || (t->facts == 0 && t->used_at == 0));

	if (!has(facts, KITH_PORT_SERVING))
		return KITH_PORT_UNDECIDED;
	if (has(facts, KITH_PORT_VACANT))
		return is_open && has(t->facts, KITH_PORT_UNSEEN) ? KITH_PORT_FORWARDED
								  : KITH_PORT_UNDECIDED;
	if (!kith_port_is_backed(t, facts))
		return KITH_PORT_UNDECIDED;
	if (kith_port_misses_left(t, facts) > 0 && !is_presumed)
		return is_open && !t->is_outdated ? KITH_PORT_UNDECIDED : KITH_PORT_UNTRIED;
	return has_worked(t) && t->tested_at - t->missed_at < LAPSE_US ? KITH_PORT_LAPSED
								       : KITH_PORT_CLOSED;
}

static kith_us gap_of(const struct kith_port_tests *t, unsigned facts, kith_us rest_us)
{
	const kith_us missing_us = t->tested_at - t->missed_at;
	const bool matters = has(facts, KITH_PORT_VACANT) ||
			     (t->misses > 0 &&
			      (kith_port_is_backed(t, facts) || has(facts, KITH_PORT_NO_GOSSIP)));
	/* A route may only be changing, and a server that has fallen silent may only be stalled. */
	const bool may_be_brief =
		t->has_no_route || (has_worked(t) && t->result == KITH_DIAL_SILENT);
	const bool may_start = !has_worked(t) && t->result == KITH_DIAL_REFUSED;
	const kith_us least_us = may_be_brief ? REPEAT_US
				 : may_start  ? START_US
					      : KITH_PORT_REST_US;

	if (t->facts == 0 && has(facts, KITH_PORT_VACANT))
		return 0;
	if (t->facts == 0) /* a server without a socket may be starting */
		return has(facts, KITH_PORT_HAS_FAMILIES | KITH_PORT_UNSEEN) ? REPEAT_US
		       : kith_port_is_routine(t, facts)			     ? CLIENT_US
									     : 0;
	if (kith_port_is_settling(t, facts))
		return REPEAT_US;
	if (has(facts, KITH_PORT_IDLE))
		rest_us *= IDLE_RESTS;
	else if (!matters || has(facts, KITH_PORT_IS_GOSSIP))
		rest_us *= OPEN_RESTS;
	if (t->misses == 0 || has(facts, KITH_PORT_IS_GOSSIP))
		return rest_us;
	return kith_us_min(rest_us,
			   kith_us_max(least_us, matters ? missing_us : BACKOFF * missing_us));
}

kith_us kith_port_due(const struct kith_port_tests *t, unsigned facts, kith_us rest_us)
{
	const bool is_repeat = has_worked(t) && kith_port_is_routine(t, facts);
	const kith_us due_at = t->tested_at + gap_of(t, facts, rest_us);

	/* A server that nobody calls may count the tests: MariaDB blocks a host after 100. */
	if (!has(facts, KITH_PORT_SERVING) || (is_repeat && !kith_port_is_named(t)))
		return KITH_NEVER;
	if (is_repeat)
		return kith_us_max(kith_us_max(due_at, t->named_at + CLIENT_US),
				   t->used_at != 0 ? t->used_at + OPEN_RESTS * rest_us : 0);
	/* A rate limit rejects, and lifts its ban only after a whole span with few packets. */
	if (t->is_rejected && !kith_port_is_settling(t, facts))
		return kith_us_max(due_at, t->tested_at + 2 * KITH_PORT_REST_US);
	return due_at;
}

/* Of a gossip port only silence counts, because a kithd that restarts refuses connections. */
void kith_port_record(struct kith_port_tests *t, unsigned facts, const struct kith_path_test *test)
{
	const enum kith_dial_result result = kith_path_test_result(test);
	const unsigned misses = kith_port_misses(t, facts);
	const bool is_open = result == KITH_DIAL_ACCEPTED ||
			     (result == KITH_DIAL_REFUSED && has(facts, KITH_PORT_IS_GOSSIP));

	t->result = result;
	t->has_no_route = test->has_no_route;
	t->is_rejected = test->is_rejected && !is_open;
	t->was_open |= is_open;
	t->missed_at = misses > 0 ? t->missed_at : t->tested_at;
	t->excuses = is_open ? 0 : (misses > 0 ? t->excuses : EXCUSES) & facts;
	t->misses = is_open ? 0 : (uint8_t)(misses + (misses < LATER_MISSES));
	t->facts = (uint16_t)facts;
	t->is_outdated = false;
	t->is_urgent &= !is_open && kith_port_misses_left(t, facts) > 0;
}
