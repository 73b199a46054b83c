/* SPDX-License-Identifier: ISC */
/* User events arrive whole and in order under loss, partitions, restarts and floods. */
#include "story/story.h"

#include "core/node/node.h"
#include "sim/world/authorities.h"
#include "sim/world/process.h"
#include "sim/world/user_events.h"

static void send_events(struct cluster *c, uint32_t origin, uint32_t count, size_t len)
{
	while (count-- > 0)
		assert_int_equal(user_events_send(c, origin, "e", len), 0);
}

static struct user_events read_events(struct cluster *c, uint32_t reader, uint32_t origin)
{
	const struct user_events seen = user_events_read(c, reader, origin, "e");

	assert_false(seen.has_epochs_reversed);
	return seen;
}

/* Waits until each running member that knows events has so many. */
static void wait_events(struct cluster *c, uint32_t origin, uint32_t count, kith_us within)
{
	const kith_us start = cluster_now(c);

	for (uint32_t i = 0; i < c->count; i++) {
		if (!cluster_is_running(c, i) || !KITH_USES(cluster_node(c, i), BROADCAST))
			continue;
		while (read_events(c, i, origin).count < count && cluster_now(c) - start < within)
			cluster_run(c, within / 100);
		assert_int_equal(read_events(c, i, origin).count, count);
	}
}

/* Hands a message to host `to`, as if it had come in the session with host `from`. */
static void receive(struct cluster *c, uint32_t to, uint32_t from, const struct kith_msg *m)
{
	struct kith_node *n = cluster_node(c, to);

	kith_core_enter(n, cluster_clock(c, to));
	kith_broadcast_in(n, kith_peer_find(n, &c->nodes[from].mid), m);
	process_tick(&c->nodes[to]);
}

/* Ends a leaving host as its process does. Returns its unconfirmed events. */
static uint32_t stop_when_done(struct cluster *c, uint32_t host, const struct kith_node *n)
{
	const kith_us until = cluster_now(c) + KITH_LEAVE_TIME + 100 * MS;
	uint32_t unconfirmed;

	while (!n->leave->is_done)
		assert_true(cluster_step(c, until));
	unconfirmed = kith_node_user_events_unconfirmed(n);
	cluster_crash(c, host);
	return unconfirmed;
}

static void one_event_is_fast_and_outside_the_view(void **state)
{
	struct cluster *c = story_joined(16, 1);
	struct kith_view before, after;

	(void)state;
	cluster_view(c, 0, &before);
	assert_null(cluster_node(c, 0)->broadcasts);
	assert_int_equal(user_events_send(c, 0, "e", KITH_BROADCAST_BYTES_MAX), KITH_ETOOBIG);
	for (uint32_t origin = 0; origin < 4; origin++) {
		send_events(c, origin, 1, KITH_BROADCAST_BYTES_MAX - 1);
		wait_events(c, origin, 1, 20 * MS);
		cluster_run(c, 1 * S);
	}
	assert_int_equal(kith_node_user_events_queued(cluster_node(c, 0)), 0);
	cluster_view(c, 0, &after);
	assert_memory_equal(before.root, after.root, sizeof(before.root));

	/* Three quarters of the members drop all events. */
	for (uint32_t i = 0; i < 12; i++)
		cluster_node(c, i)->disabled |= KITH_FEATURE_BROADCAST;
	send_events(c, 15, 20, 10);
	wait_events(c, 15, 20, 60 * S);
	cluster_free(&c);
}

static void a_burst_survives_loss_and_reordering(void **state)
{
	struct cluster *c = story_joined(6, 2);

	(void)state;
	c->net.weather.loss_ppm = 300000;
	c->net.weather.duplicate_ppm = c->net.weather.reorder_ppm = 100000;
	c->net.weather.reorder_us = 50 * MS;
	send_events(c, 0, 400, 100);
	send_events(c, 1, 20, 1000);
	wait_events(c, 0, 400, 30 * S);
	wait_events(c, 1, 20, 30 * S);
	cluster_free(&c);
}

static void a_healed_partition_gets_the_tail_without_the_origin(void **state)
{
	struct cluster *c = story_joined(6, 3);

	(void)state;
	cluster_partition(c, 3);
	send_events(c, 0, 5, 10);
	send_events(c, 5, 7, 10);
	cluster_run(c, 30 * S);
	assert_int_equal(read_events(c, 4, 0).count, 0);
	cluster_crash(c, 0);
	cluster_heal(c);
	wait_events(c, 0, 5, 60 * S);
	wait_events(c, 5, 7, 60 * S);
	cluster_free(&c);
}

static void restarted_members_fetch_each_epoch_in_order(void **state)
{
	struct cluster *c = story_joined(4, 4);

	(void)state;
	cluster_crash(c, 3);
	for (uint32_t round = 1; round <= 2; round++) {
		send_events(c, 1, 60, 10);
		wait_events(c, 1, 60 * round, 10 * S);
		cluster_restart(c, 1);
		cluster_join(c, 1, 0);
		wait_events(c, 1, 60 * round, 10 * S);
	}
	cluster_restart(c, 3);
	cluster_join(c, 3, 0);
	wait_events(c, 1, 120, 10 * S);
	assert_int_equal(cluster_revoke(c, 0, 1), 0);
	assert_int_equal(read_events(c, 0, 1).count, 0);
	cluster_free(&c);
}

static void an_orderly_stop_hands_over_its_events(void **state)
{
	(void)state;
	for (uint32_t way = 0; way < 4; way++) {
		struct cluster *c = story_joined(2 + way / 2, 10 + way);
		const struct kith_node *n = cluster_node(c, 1);

		c->net.weather.loss_ppm = 100000;
		send_events(c, 1, 100, 400);
		assert_int_equal(way % 2 ? cluster_leave(c, 1) : cluster_announce_restart(c, 1, 30),
				 0);
		assert_int_equal(stop_when_done(c, 1, n), 0);
		wait_events(c, 1, 100, 10 * S);
		cluster_free(&c);
	}
}

static void a_stop_reports_the_events_that_it_cannot_hand_over(void **state)
{
	struct cluster *c = story_joined(2, 14);
	const struct kith_node *n = cluster_node(c, 1);
	struct user_events seen;
	uint32_t unconfirmed;

	(void)state;
	send_events(c, 1, 1, 10);
	cluster_run(c, 1 * S);
	assert_int_equal(kith_node_user_events_unconfirmed(n), 0);
	send_events(c, 1, KITH_USER_EVENTS_BURST, 1000);
	assert_int_equal(cluster_leave(c, 1), 0);
	unconfirmed = stop_when_done(c, 1, n);
	cluster_run(c, 70 * S);
	seen = read_events(c, 0, 1);
	assert_in_range(seen.lost, 1, unconfirmed);
	assert_int_equal(seen.count + seen.lost, 1 + KITH_USER_EVENTS_BURST);
	cluster_free(&c);
}

static void a_short_burst_leaves_before_a_crash(void **state)
{
	struct cluster *c = story_joined(2, 15);

	(void)state;
	send_events(c, 1, 5, 10);
	cluster_crash(c, 1);
	wait_events(c, 1, 5, 1 * S);
	cluster_free(&c);
}

/* Host 1 is down while host 2 joins, sends three events, dies and is forgotten. */
static struct cluster *miss_a_short_lived_sender(uint64_t seed)
{
	struct cluster *c = story_joined(3, seed);

	cluster_crash(c, 1);
	send_events(c, 2, 3, KITH_BROADCAST_BYTES_MAX - 1);
	wait_events(c, 2, 3, 1 * S);
	cluster_crash(c, 2);
	cluster_wait_status_everywhere(c, 2, KITH_STATUS_FAILED, 60 * S);
	assert_int_equal(cluster_forget(c, 0, 2), 0);
	return c;
}

static struct user_events come_back(struct cluster *c)
{
	cluster_restart(c, 1);
	cluster_join(c, 1, 0);
	cluster_run(c, 10 * S);
	assert_int_equal(cluster_status(c, 1, 2), CLUSTER_UNKNOWN);
	return read_events(c, 1, 2);
}

static void events_outlive_their_forgotten_sender(void **state)
{
	struct cluster *c = miss_a_short_lived_sender(16);
	struct user_events seen;

	(void)state;
	cluster_run(c, 2 * KITH_SWEEP);
	seen = come_back(c);
	assert_int_equal(seen.count, 3);
	assert_int_equal(seen.expired, 0);

	/* Later the last event still shows the size of the gap. */
	cluster_crash(c, 1);
	cluster_run(c, 2 * KITH_USER_EVENTS_KEPT_S * S);
	seen = come_back(c);
	assert_int_equal(seen.last_seq, 3);
	assert_int_equal(seen.expired, seen.count);
	cluster_free(&c);
}

static void a_forgotten_sender_can_still_be_revoked(void **state)
{
	struct cluster *c = miss_a_short_lived_sender(17);
	const struct kith_mid *sender = &c->nodes[2].mid;

	(void)state;
	assert_int_equal(kith_node_sender_check(cluster_node(c, 0), sender), 0);
	assert_int_equal(cluster_revoke(c, 0, 2), 0);
	assert_int_equal(kith_node_sender_check(cluster_node(c, 0), sender), KITH_EREVOKED);
	assert_int_equal(come_back(c).count, 0);
	assert_int_equal(kith_node_sender_check(cluster_node(c, 1), sender), KITH_ENOTFOUND);
	cluster_free(&c);
}

static void the_log_of_a_revoked_sender_is_freed_after_an_hour(void **state)
{
	struct cluster *c = miss_a_short_lived_sender(18);
	const struct kith_broadcasts *b = cluster_node(c, 0)->broadcasts;

	(void)state;
	assert_int_equal(cluster_revoke(c, 0, 2), 0);
	cluster_run(c, KITH_USER_EVENTS_KEPT_S * S - KITH_SWEEP);
	assert_int_equal(b->logs.count, 1);
	cluster_run(c, 2 * KITH_SWEEP);
	assert_int_equal(b->logs.count, 0);
	assert_int_equal(b->journal.count, 0);
	cluster_free(&c);
}

/* Host 1 presents the certificate of `origin`. Returns whether host 0 then knows that origin. */
static bool present(struct cluster *c, const struct cluster_node *origin)
{
	receive(c, 0, 1,
		&(struct kith_msg){.kind = KITH_MSG_SENDER,
				   .blob = {origin->certificate, origin->certificate_len}});
	return kith_node_sender_check(cluster_node(c, 0), &origin->mid) == 0;
}

/* Replaces the certificate of a host that does not run by a later one. Returns its serial. */
static uint64_t sign_later(struct cluster *c, uint32_t host, uint32_t authority)
{
	struct cluster_node *n = &c->nodes[host];
	struct kith_certificate cert;

	assert_int_equal(kith_certificate_read(n->certificate, n->certificate_len, &cert), 0);
	cert.serial++;
	assert_int_equal(kith_certificate_sign(&cert, c->authorities[authority].seed,
					       c->cluster_name, n->certificate,
					       &n->certificate_len),
			 0);
	return cert.serial;
}

static void a_sender_that_is_no_member_needs_a_valid_certificate(void **state)
{
	struct cluster *c = story_new(4, 19);
	struct cluster_node damaged = c->nodes[2];
	const uint32_t site = cluster_authority_add(c, "site", "n*", CLUSTER_ROOT);
	const struct kith_node *n;
	uint64_t serial;

	(void)state;
	cluster_start(c, 0);
	cluster_start(c, 1);
	cluster_join(c, 1, 0);
	cluster_run(c, 1 * S);
	n = cluster_node(c, 0);
	damaged.certificate[damaged.certificate_len - 1] ^= 1;
	assert_false(present(c, &damaged));
	assert_int_equal(n->limited[KITH_LIMITED_SENDER], 1);
	damaged.certificate_len = 10;
	assert_false(present(c, &damaged));
	assert_int_equal(n->stats.drops.record_malformed, 1);

	/* Until events follow, the node keeps only the last certificate. */
	assert_true(present(c, &c->nodes[2]));
	assert_true(present(c, &c->nodes[3]));
	assert_int_equal(kith_node_sender_check(n, &c->nodes[2].mid), KITH_ENOTFOUND);

	/* A delegate can admit a sender, but cannot replace its parent's certificate. */
	assert_int_equal(cluster_vouch(c, 0, site, CLUSTER_ROOT), 0);
	serial = sign_later(c, 3, CLUSTER_ROOT);
	assert_true(present(c, &c->nodes[3]));
	sign_later(c, 3, site);
	assert_true(present(c, &c->nodes[3]));
	assert_int_equal(kith_journal_certificate(n, &c->nodes[3].mid)->c.serial, serial);
	assert_int_equal(n->limited[KITH_LIMITED_SENDER], 2);
	sign_later(c, 2, site);
	assert_true(present(c, &c->nodes[2]));
	cluster_free(&c);
}

static void more_logs_than_fit_one_message_are_all_fetched(void **state)
{
	enum { HEADS_PER_MESSAGE = 32, ORIGINS = HEADS_PER_MESSAGE + 2, LATE = ORIGINS };
	static const uint8_t empty_ranges[KITH_EVENT_RANGES * 4];
	struct cluster *c = story_joined(ORIGINS + 1, 20);
	struct kith_node *late = cluster_node(c, LATE);

	(void)state;
	late->disabled |= KITH_FEATURE_BROADCAST;
	for (uint32_t origin = 0; origin < ORIGINS; origin++)
		send_events(c, origin, 1, 1);
	cluster_run(c, 1 * S);
	for (uint32_t i = 1; i <= LATE; i++) /* only host 0 and the late one take part */
		cluster_node(c, i)->disabled ^= KITH_FEATURE_BROADCAST;
	receive(c, 0, LATE,
		&(struct kith_msg){.kind = KITH_MSG_DIGEST,
				   .blob = {empty_ranges, sizeof(empty_ranges)}});
	cluster_run(c, 5 * MS);
	/* Heads are unsigned, so only those of one message start a fetch at once. */
	assert_int_equal(late->broadcasts->logs.count, HEADS_PER_MESSAGE);
	assert_int_equal(late->limited[KITH_LIMITED_EVENT_RATE], ORIGINS - HEADS_PER_MESSAGE);
	for (uint32_t i = 1; i < LATE; i++)
		cluster_node(c, i)->disabled ^= KITH_FEATURE_BROADCAST;
	for (uint32_t origin = 0; origin < ORIGINS; origin++)
		wait_events(c, origin, 1, 5 * S);
	cluster_free(&c);
}

static void a_receiver_over_its_limits_gets_the_event_later(void **state)
{
	struct cluster *c = story_joined(2, 21);
	struct kith_node *n = cluster_node(c, 1);
	struct kith_event_log *log;
	struct kith_msg m;

	(void)state;
	send_events(c, 0, 1, 1);
	wait_events(c, 0, 1, 1 * S);
	log = n->broadcasts->logs.at[0];
	for (uint32_t seq = 2; seq <= 3; seq++) {
		const kith_us now = cluster_clock(c, 1);

		send_events(c, 0, 1, 1);
		kith_journal_message(cluster_node(c, 0),
				     kith_journal_after(cluster_node(c, 0), seq - 1), 0, &m);
		while (seq == 2
			       ? kith_bucket_take(&n->broadcasts->checks, now,
						  KITH_BROADCAST_CHECKS_PER_S,
						  KITH_BROADCAST_CHECKS_BURST)
			       : kith_bucket_take(&log->event_rate, now, 2 * KITH_USER_EVENTS_PER_S,
						  2 * KITH_USER_EVENTS_BURST))
			continue;
		receive(c, 1, 0, &m);
		assert_int_equal(read_events(c, 1, 0).count, seq - 1);
		assert_true(n->limited[KITH_LIMITED_EVENT_RATE] > 0);
		assert_int_equal(n->stats.drops.record_quota, seq == 3);
		wait_events(c, 0, seq, 2 * S);
	}
	assert_int_equal(n->stats.drops.record_signature, 0);
	cluster_free(&c);
}

static void a_gap_is_not_given_up_for_want_of_budget(void **state)
{
	struct cluster *c = story_joined(2, 22);
	struct kith_node *n = cluster_node(c, 1);

	(void)state;
	n->zones->list[n->zones->own].budget.paid_at[KITH_ACCOUNT_DATA] = n->now + 100 * S;
	cluster_mute(c, 0, true);
	send_events(c, 0, 1, 1);
	cluster_run(c, 25 * MS);
	cluster_mute(c, 0, false);
	send_events(c, 0, 1, 1);
	cluster_run(c, 90 * S); /* a member that can ask gives up after 63 s */
	assert_int_equal(n->broadcasts->waiting, 1);
	wait_events(c, 0, 2, 30 * S);
	assert_int_equal(read_events(c, 1, 0).lost, 0);
	cluster_free(&c);
}

static void the_largest_event_follows_an_introduction(void **state)
{
	struct cluster *c = story_joined(2, 23);

	(void)state;
	cluster_keep(c, 1);
	cluster_restart(c, 1);
	while (!c->nodes[1].started)
		assert_true(cluster_step(c, cluster_now(c) + 1 * S));
	send_events(c, 1, 1, KITH_BROADCAST_BYTES_MAX - 1);
	cluster_crash(c, 1);
	wait_events(c, 1, 1, 1 * S);
	cluster_free(&c);
}

static void expired_events_are_a_reported_gap(void **state)
{
	struct cluster *c = story_joined(2, 5);
	struct user_events seen;

	(void)state;
	send_events(c, 0, 1, 10);
	wait_events(c, 0, 1, 1 * S);
	cluster_cut_off(c, 1);
	send_events(c, 0, 9, 10);
	cluster_run(c, (KITH_USER_EVENTS_KEPT_S + 61) * S);
	assert_int_equal(read_events(c, 0, 0).count, 1);
	cluster_heal(c);
	cluster_wait_all_see_all(c, 120 * S);
	cluster_run(c, 5 * S);
	seen = read_events(c, 1, 0);
	assert_int_equal(seen.last_seq, 10);
	assert_int_equal(seen.lost, 8);
	assert_int_equal(seen.expired, seen.count);
	cluster_free(&c);
}

static void a_flood_is_refused_and_does_not_delay_detection(void **state)
{
	struct cluster *c = story_joined(4, 6);

	(void)state;
	story_others_stay_alive(c, 3);
	send_events(c, 0, KITH_USER_EVENTS_BURST, 1000);
	assert_int_equal(user_events_send(c, 0, "e", 1), KITH_EFULL);
	cluster_crash(c, 3);
	cluster_wait_status_everywhere(c, 3, KITH_STATUS_FAILED, 4 * S);
	assert_true(kith_node_user_events_queued(cluster_node(c, 0)) > 0);
	wait_events(c, 0, KITH_USER_EVENTS_BURST, 20 * S);
	send_events(c, 0, 100, 1);
	wait_events(c, 0, KITH_JOURNAL_PER_LOG, 20 * S);
	assert_int_equal(CLUSTER_TOTAL(c, drops.rate), 0);
	assert_true(c->nodes[1].heap.bytes_peak < KITH_JOURNAL_PER_LOG * 1400 + 512 * 1024);
	cluster_free(&c);
}

static void forgeries_and_false_heads_change_nothing(void **state)
{
	struct cluster *c = story_joined(3, 7);
	struct kith_envelope e = {
		.type = KITH_ENVELOPE_EVENT, .seq = 2, .content.name = {(const uint8_t *)"x", 1}};
	struct kith_node *victim = cluster_node(c, 2);
	struct kith_peer *liar = kith_peer_find(victim, &c->nodes[1].mid);
	uint8_t raw[KITH_ENVELOPE_MAX];
	struct kith_msg m = {.kind = KITH_MSG_ENVELOPE, .blob = {raw, 0}};

	(void)state;
	send_events(c, 0, 1, 1);
	wait_events(c, 0, 1, 1 * S);
	e.origin = c->nodes[0].mid;
	e.epoch = cluster_node(c, 0)->own->epoch;
	m.blob.len = kith_envelope_write(&e, raw);
	kith_core_enter(victim, cluster_clock(c, 2));
	kith_broadcast_in(victim, liar, &m);
	assert_int_equal(victim->stats.drops.record_signature, 1);
	/* Origin, epoch and seq of an envelope have the layout of a head. */
	kith_broadcast_in(victim, liar,
			  &(struct kith_msg){.kind = KITH_MSG_HEADS, .blob = {raw + 1, 24}});
	process_tick(&c->nodes[2]);
	cluster_run(c, 10 * S);
	assert_true(kith_list_is_empty(&victim->broadcasts->incomplete));
	assert_int_equal(read_events(c, 2, 0).count, 1);
	send_events(c, 0, 1, 1);
	wait_events(c, 0, 2, 1 * S);
	cluster_free(&c);
}

/* Stores events without signing them, which would take seconds. */
static void fill_log(struct kith_node *n, uint32_t epoch, uint32_t first_seq, uint32_t count)
{
	struct kith_envelope e = {.type = KITH_ENVELOPE_EVENT,
				  .content.name = {(const uint8_t *)"x", 1}};
	struct kith_event_log *log = kith_journal_open(n, n->own->certificate, epoch);
	uint8_t raw[KITH_ENVELOPE_MAX];

	for (e.seq = first_seq; count > 0 && kith_journal_wants(n, log, e.seq); e.seq++, count--) {
		kith_journal_add(n, log, (struct kith_bytes){raw, kith_envelope_write(&e, raw)}, 0);
		kith_journal_deliver(n, log, false);
	}
}

static void the_journal_is_bounded(void **state)
{
	struct cluster *c = story_new(1, 9);
	struct kith_node *n;

	(void)state;
	c->nodes[0].disk_epoch = 100;
	cluster_start(c, 0);
	cluster_run(c, 1 * S);
	n = cluster_node(c, 0);
	assert_true(kith_broadcast_init(n));
	for (uint32_t epoch = 1; epoch <= 10; epoch++) {
		fill_log(n, epoch, 1, 1500);
		fill_log(n, epoch, 2000, 1500);
		assert_true(n->broadcasts->waiting <= KITH_WAITING_MAX + n->broadcasts->logs.count);
	}
	assert_int_equal(n->broadcasts->logs.count, KITH_EVENT_LOGS_PER_ORIGIN);
	assert_int_equal(n->broadcasts->journal.count,
			 KITH_JOURNAL_MAX + KITH_EVENT_LOGS_PER_ORIGIN);
	assert_null(kith_journal_open(n, n->own->certificate, 2));
	assert_null(kith_journal_open(n, n->own->certificate, n->own->epoch + 1));
	cluster_free(&c);
}

static void a_nearer_event_displaces_the_farthest_waiting_one(void **state)
{
	struct cluster *c = story_joined(1, 24);
	struct kith_node *n = cluster_node(c, 0);
	const struct kith_event_log *log;

	(void)state;
	assert_true(kith_broadcast_init(n));
	fill_log(n, n->own->epoch, 2, 2 * KITH_WAITING_PER_LOG);
	log = n->broadcasts->logs.at[0];
	assert_int_equal(log->waiting, KITH_WAITING_PER_LOG);
	fill_log(n, n->own->epoch, 1, 1);
	assert_int_equal(log->delivered, KITH_WAITING_PER_LOG);
	assert_int_equal(n->broadcasts->waiting, 0);
	assert_true(kith_journal_wants(n, log, KITH_WAITING_PER_LOG + 1));
	cluster_free(&c);
}

static void a_failed_allocation_only_delays(void **state)
{
	(void)state;
	for (uint64_t nth = 1; nth <= 10; nth++) {
		struct cluster *c = story_joined(2, 8);

		alloc_fail_next(&c->nodes[0].heap, nth, false);
		alloc_fail_next(&c->nodes[1].heap, nth, false);
		for (int sent = 0; sent < 3;)
			sent += user_events_send(c, 0, "e", 1) != KITH_ENOMEM;
		wait_events(c, 0, 3, 5 * S);
		cluster_free(&c);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_event_is_fast_and_outside_the_view),
		cmocka_unit_test(a_burst_survives_loss_and_reordering),
		cmocka_unit_test(a_healed_partition_gets_the_tail_without_the_origin),
		cmocka_unit_test(restarted_members_fetch_each_epoch_in_order),
		cmocka_unit_test(an_orderly_stop_hands_over_its_events),
		cmocka_unit_test(a_stop_reports_the_events_that_it_cannot_hand_over),
		cmocka_unit_test(a_short_burst_leaves_before_a_crash),
		cmocka_unit_test(events_outlive_their_forgotten_sender),
		cmocka_unit_test(a_forgotten_sender_can_still_be_revoked),
		cmocka_unit_test(the_log_of_a_revoked_sender_is_freed_after_an_hour),
		cmocka_unit_test(a_sender_that_is_no_member_needs_a_valid_certificate),
		cmocka_unit_test(more_logs_than_fit_one_message_are_all_fetched),
		cmocka_unit_test(a_receiver_over_its_limits_gets_the_event_later),
		cmocka_unit_test(a_gap_is_not_given_up_for_want_of_budget),
		cmocka_unit_test(the_largest_event_follows_an_introduction),
		cmocka_unit_test(expired_events_are_a_reported_gap),
		cmocka_unit_test(a_flood_is_refused_and_does_not_delay_detection),
		cmocka_unit_test(forgeries_and_false_heads_change_nothing),
		cmocka_unit_test(the_journal_is_bounded),
		cmocka_unit_test(a_nearer_event_displaces_the_farthest_waiting_one),
		cmocka_unit_test(a_failed_allocation_only_delays),
	};

	return story_run(tests);
}
