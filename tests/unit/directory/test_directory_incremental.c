/* SPDX-License-Identifier: ISC */
/*
 * Property: after any changes to a real node, a directory that followed them equals one built
 * afresh, also when allocations failed on the way. KITH_SEED repeats one run.
 */
#include "base/mem.h"
#include "directory/directory.h"
#include "sim/world/cluster.h"
#include "unit/core/core_services.h"
#include <stdio.h>

enum { PEOPLE = 24, SEEDS = 3, STEPS = 500, BURST = 40 };

/* Names of services; two are also zones. */
static const char *const names[] = {"web", "Web", "db", "api", "webs"};
enum { NAMES = sizeof(names) / sizeof(*names) };

static struct fix f;
static struct person people[PEOPLE];
static struct kith_rng rng;

static uint32_t below(uint32_t n)
{
	return kith_rng_below(&rng, n);
}

static struct kith_bytes bytes(const char *s)
{
	return (struct kith_bytes){(const uint8_t *)s, strlen(s)};
}

static void change_record(struct person *p)
{
	switch (below(6)) {
	case 0:
		snprintf(p->c.name, sizeof(p->c.name), "n%u", below(PEOPLE / 2));
		person_zone(&f, p, below(2) ? "db" : "api");
		break;
	case 1:
		person_may_offer(&f, p, KITH_RIGHT_SERVICE, below(3) ? "*" : "web*");
		break;
	case 2:
		p->body.addrs[0] = people[below(PEOPLE)].addr;
		break;
	case 3:
		p->epoch++;
		p->body.state = below(4) ? KITH_MEMBER_ALIVE : KITH_MEMBER_LEFT;
		break;
	default:
		p->body.tags = bytes(below(2) ? "\x81\xa1k\xa1x" : "\x81\xa1k\xa1y");
	}
	p->seq++;
	(void)person_known(&f, p);
}

static void change_status(struct kith_peer *peer)
{
	if (kith_flap_is_quarantined(peer))
		kith_flap_release(f.n, peer);
	else if (kith_peer_is_up(peer))
		kith_peer_set_status(f.n, peer, KITH_STATUS_FAILED, NULL);
	else
		kith_peer_reap(f.n, peer);
}

static void change_something(void)
{
	struct person *p = &people[below(PEOPLE)];
	const uint32_t kind = below(32), port = below(4); /* port 0 withdraws */
	const char *name = names[below(NAMES)];

	if (kind < 10 || person_peer(&f, p) == NULL)
		change_record(p);
	else if (kind < 13)
		change_status(person_peer(&f, p));
	else if (kind < 14)
		fix_jump(&f, 20 * KITH_SECOND);
	else if (kind < 16)
		(void)(port > 0 ? fix_offer(&f, name, (uint16_t)port) : fix_withdraw(&f, name));
	else
		(void)person_offers(&f, p, NULL, name, ++p->numbered, (uint16_t)port);
	fix_collect(&f);
	fix_forget(&f);
}

static bool is_same_host(const struct kith_member *a, const struct kith_member *b)
{
	if (a == NULL || b == NULL)
		return a == b;
	return memcmp(&a->mid, &b->mid, sizeof(a->mid)) == 0 && strcmp(a->name, b->name) == 0 &&
	       strcmp(a->zone, b->zone) == 0 && a->status == b->status &&
	       a->quarantined == b->quarantined && kith_fold_compare(a->tags, b->tags) == 0 &&
	       memcmp(a->addrs[0].ip, b->addrs[0].ip, sizeof(a->addrs[0].ip)) == 0;
}

static bool is_same_range(struct kith_offer_range x, struct kith_offer_range y)
{
	for (uint32_t i = 0; i < x.count && i < y.count; i++) {
		const struct kith_offer *o = kith_range_offer(&x, i), *p = kith_range_offer(&y, i);
		const struct kith_service *a = &o->service, *b = &p->service;

		if (kith_directory_order(a, b) != 0 || a->port != b->port ||
		    a->status != b->status || a->quarantined != b->quarantined ||
		    a->unconfirmed != b->unconfirmed || a->health_since != b->health_since ||
		    strcmp(a->zone, b->zone) != 0 || !is_same_host(o->member, p->member))
			return false;
	}
	return x.count == y.count;
}

static void expect_equal(const struct kith_directory *d, const struct kith_directory *fresh)
{
	assert_int_equal(d->member_count, f.n->peers->count);
	assert_int_equal(d->offer_count, f.n->catalogue->listed);
	assert_int_equal(d->name_count, fresh->name_count);
	assert_int_equal(d->zone_count, fresh->zone_count);
	assert_true(is_same_host(d->self, fresh->self));
	for (uint32_t i = 0; i < d->member_count; i++) {
		const struct kith_member *a = kith_directory_by_id(d, i),
					 *b = kith_directory_by_id(fresh, i);

		assert_true(is_same_host(a, b) && a->epoch == b->epoch && a->seq == b->seq);
		assert_int_equal(kith_directory_index(d, a).is_hidden,
				 kith_directory_index(fresh, b).is_hidden);
		assert_true(is_same_host(kith_directory_by_name(d, i),
					 kith_directory_by_name(fresh, i)));
	}
	for (uint32_t i = 0; i < PEOPLE; i++)
		assert_true(is_same_host(kith_directory_member_at(d, people[i].addr),
					 kith_directory_member_at(fresh, people[i].addr)));
	for (uint32_t i = 0; i < NAMES; i++) {
		const struct kith_bytes name = bytes(names[i]);

		assert_true(is_same_range(kith_directory_offers(d, name),
					  kith_directory_offers(fresh, name)));
		assert_int_equal(kith_directory_has_zone(d, name),
				 kith_directory_has_zone(fresh, name));
	}
}

/* A blocking query at `index` wakes if its answer changed, and a known service's only then. */
static void expect_indexes(const struct kith_directory *d, const struct kith_directory *before,
			   uint64_t index)
{
	for (uint32_t i = 0; i < NAMES; i++) {
		const struct kith_offer_range now = kith_directory_offers(d, bytes(names[i]));
		const bool has_changed =
			!is_same_range(now, kith_directory_offers(before, bytes(names[i])));

		assert_true(now.index <= d->index);
		if (has_changed || now.count > 0)
			assert_int_equal(now.index > index, has_changed);
	}
	for (uint32_t i = 0; i < before->member_count; i++) {
		const struct kith_bytes name = bytes(kith_directory_by_id(before, i)->name);
		const struct kith_member *now = kith_directory_member(d, name);

		if (!is_same_host(now, kith_directory_member(before, name)))
			assert_true(kith_directory_index(d, now).self > index);
	}
}

static void run_seed(uint64_t seed)
{
	struct kith_directory d, fresh = {0};
	struct alloc_fail heap;
	const struct kith_alloc alloc = alloc_fail_hook(&heap);

	printf("# KITH_SEED=%llu\n", (unsigned long long)seed);
	alloc_fail_init(&heap);
	kith_rng_init_u64(&rng, seed);
	fix_setup(&f);
	for (uint32_t i = 0; i < PEOPLE; i++)
		assert_non_null(person_joins(&f, &people[i], i + 1));
	kith_directory_init(&d, f.n, &alloc, 1);
	kith_alone_configure(&d.alone, KITH_ALONE_EMPTY); /* a fresh one has seen no losses */
	for (uint32_t step = 0; step < STEPS; step++) {
		const uint64_t index = d.index;

		for (uint32_t left = step % 100 == 0 ? BURST : 1 + below(3); left > 0; left--)
			change_something();
		alloc_fail_next(&heap, below(8) == 0 ? 1 + below(3) : 0, false);
		if (kith_directory_update(&d) != 0)
			assert_int_equal(kith_directory_update(&d), 0);
		expect_indexes(&d, &fresh, index);
		kith_directory_fini(&fresh);
		kith_directory_init(&fresh, f.n, &kith_alloc_libc, 1);
		assert_int_equal(kith_directory_update(&fresh), 0);
		for (uint32_t i = 0; i < d.member_count; i++) { /* as kithd does after a restart */
			const struct kith_member *m = kith_directory_by_id(&d, i);

			kith_directory_restore_place(&fresh, &m->mid, kith_directory_place(m));
		}
		expect_equal(&d, &fresh);
	}
	assert_true(heap.failed > 0);
	assert_in_range(d.scans - heap.failed, 2,
			STEPS / 10); /* the other steps were incremental */
	kith_directory_fini(&fresh);
	kith_directory_fini(&d);
	assert_int_equal(heap.blocks, 0);
	fix_end(&f);
}

static void following_equals_reading_afresh(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_seed(cluster_seed(seed));
}

static void deltas_name_each_change_until_the_reader_falls_behind(void **state)
{
	uint64_t cursor = KITH_DELTAS_START;
	struct kith_delta delta;

	(void)state;
	fix_setup(&f);
	for (uint32_t i = 1; i <= BURST; i++)
		assert_non_null(person_joins(&f, people, i));
	assert_int_equal(kith_node_deltas(f.n, &cursor, &delta), KITH_ENOTFOUND);
	assert_int_equal(kith_node_deltas(f.n, &cursor, &delta), 0);
	assert_int_equal(person_offers(&f, people, NULL, "web", 1, 80), KITH_STORE_NEWS);
	assert_int_equal(kith_node_deltas(f.n, &cursor, &delta), 1);
	assert_int_equal(delta.kind, KITH_DELTA_SERVICE);
	assert_int_equal(delta.service.port, 80);
	assert_int_equal(kith_node_deltas(f.n, &cursor, &delta), 0);
	for (uint32_t i = 1; i <= BURST; i++)
		assert_non_null(person_joins(&f, people, BURST + i));
	assert_int_equal(kith_node_deltas(f.n, &cursor, &delta), KITH_ENOTFOUND);
	fix_end(&f);
}

static bool lists_addrs(struct kith_directory *d, const char *packed)
{
	assert_int_equal(kith_directory_update(d), 0);
	assert_int_equal(d->offer_count, 1);
	return kith_fold_compare(kith_directory_offer(d, 0)->service.addrs, bytes(packed)) == 0;
}

static void an_unchanged_instance_follows_its_owner_to_another_region(void **state)
{
	static const char private_first[] = "\222\25010.1.0.4\251192.0.2.4";
	struct kith_service_body b = {.port = 80,
				      .since = FIX_UNIX_S,
				      .weight = 1,
				      .name = bytes("web"),
				      .id = bytes("web"),
				      .addrs = bytes(private_first)};
	uint8_t body[KITH_RECORD_MAX], record[KITH_RECORD_MAX];
	struct person *p = &people[0];
	size_t len = sizeof(body);
	struct kith_directory d;

	(void)state;
	fix_setup(&f);
	for (uint32_t i = 1; i <= BURST; i++) /* a smaller cluster keeps no deltas */
		assert_non_null(person_joins(&f, p, i));
	assert_int_equal(kith_addr_scan("10.1.0.4", 5484, &p->body.addrs[0]), 0);
	assert_int_equal(kith_addr_scan("192.0.2.4", 5484, &p->body.addrs[1]), 0);
	p->body.addr_count = 2;
	person_zone(&f, p, "east");
	p->seq++;
	(void)person_known(&f, p);
	kith_service_key(b.key, b.id);
	assert_int_equal(kith_service_body_write(&b, body, &len), 0);
	len = person_sign(&f, p, KITH_RECORD_SERVICE, p->epoch, 1, (struct kith_bytes){body, len},
			  record);
	assert_int_equal(person_tells(&f, p, record, len), KITH_STORE_NEWS);
	kith_directory_init(&d, f.n, &kith_alloc_libc, 1);
	assert_true(kith_directory_set_private_zones(&d, (const char *[]){"east"}, 1));
	assert_true(lists_addrs(&d, private_first));

	person_zone(&f, p, "west");
	p->seq++;
	(void)person_known(&f, p);
	assert_true(lists_addrs(&d, "\222\251192.0.2.4\25010.1.0.4"));
	assert_int_equal(d.scans, 1);
	kith_directory_fini(&d);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(following_equals_reading_afresh),
		cmocka_unit_test(deltas_name_each_change_until_the_reader_falls_behind),
		cmocka_unit_test(an_unchanged_instance_follows_its_owner_to_another_region),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
