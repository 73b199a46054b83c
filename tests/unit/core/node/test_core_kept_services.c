/* SPDX-License-Identifier: ISC */
#include "base/bytes.h"
#include "core/services/inventory.h"
#include "unit/core/core_disk.h"
#include "unit/core/core_services.h"

/* And again those whose member came after them. */
static void gives_all(struct fix *f)
{
	give_all(f);
	give_all(f);
}

static void services_are_offered_again(void **state)
{
	struct person a, b;
	uint64_t leaves;
	struct fix f;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	person_joins(&f, &b, 2);
	person_offers(&f, &a, NULL, "web", 1, 80);
	person_offers(&f, &a, NULL, "db", 2, 5432);
	person_offers(&f, &b, NULL, "web", 1, 81);
	assert_int_equal(keep(&f), 5);
	assert_int_equal(keep(&f), 0);
	/* One says something else and another one goes, long after their member was kept. */
	person_offers(&f, &a, NULL, "web", 3, 8080);
	person_offers(&f, &a, NULL, "db", 4, 0);
	assert_int_equal(keep(&f), 2);
	leaves = f.n->peers->leaf_sum - f.n->own->peer->record->leaf;

	dies_and_starts(&f, KITH_SECOND);
	assert_int_equal(give(&f, disk.count - 1), KITH_ENOTFOUND);
	gives_all(&f);
	fix_check(&f);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), 8080);
	assert_int_equal(fix_port(&f, &a.id.mid, "db"), -1);
	assert_int_equal(fix_port(&f, &b.id.mid, "web"), 81);
	assert_int_equal(f.n->peers->leaf_sum, leaves);
	assert_int_equal(fix_count(&f, KITH_OUT_EVENT), 0);
	assert_int_equal(f.n->stats.signatures_checked, 1); /* our own certificate's */
	assert_int_equal(keep(&f), 1); /* a mark */
	goes_on(&f);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), 8080);
	assert_int_equal(person_offers(&f, &a, NULL, "db", 2, 5432), KITH_STORE_OLD);
	fix_end(&f);
}

/* No service loads once the peers may have forgotten which were deleted. */
static void services_may_be_history(void **state)
{
	struct person a;
	struct fix f;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	person_offers(&f, &a, NULL, "web", 1, 80);
	assert_int_equal(keep(&f), 2);
	dies_and_starts(&f, KITH_SERVICE_BURIED - KITH_SECOND);
	gives_all(&f);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), 80);
	dies_and_starts(&f, KITH_SECOND);
	assert_int_equal(give(&f, 1), 0);
	assert_int_equal(give(&f, 0), KITH_EEXPIRED);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), -1);
	fix_end(&f);
}

/* The owner has restarted, and only its member record has arrived. */
static void owner_restarts(struct fix *f, struct person *a)
{
	fix_setup(f);
	person_joins(f, a, 1);
	person_offers(f, a, NULL, "web", 1, 80);
	person_offers(f, a, NULL, "db", 2, 5432);
	keep(f);
	a->epoch++;
	person_known(f, a);
}

static void restart(struct fix *f, kith_us down_us)
{
	keep(f);
	dies_and_starts(f, down_us);
	gives_all(f);
	fix_check(f);
	goes_on(f);
}

/* Only running time counts, because no new record can reach a host that is down. */
static void former_services_keep_their_remaining_time(void **state)
{
	struct person a;
	struct fix f;

	(void)state;
	owner_restarts(&f, &a);
	for (int third = 0; third < 3; third++) {
		restart(&f, 2 * KITH_SERVICE_FORMER);
		fix_run(&f, KITH_SERVICE_FORMER / 3 - KITH_SECOND);
		assert_int_equal(fix_port(&f, &a.id.mid, "web"), 80);
	}
	fix_run(&f, 4 * KITH_SECOND);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), -1);
	keep(&f);
	dies_and_starts(&f, KITH_SECOND);
	gives_all(&f);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), -1);
	fix_end(&f);
}

static void former_services_yield_to_later_records(void **state)
{
	struct person a;
	struct fix f;

	(void)state;
	owner_restarts(&f, &a);
	keep(&f);
	person_offers(&f, &a, NULL, "web", 1, 8080);
	person_offers(&f, &a, NULL, "db", 2, 0);
	for (int epochs = 0; epochs < 3; epochs++) {
		restart(&f, KITH_SECOND);
		assert_int_equal(fix_port(&f, &a.id.mid, "web"), 8080);
		assert_int_equal(fix_port(&f, &a.id.mid, "db"), -1);
		keep(&f);
		a.epoch++;
		person_known(&f, &a);
	}
	fix_end(&f);
}

/* Delivers a page 0 that lists only `id`. */
static void give_page(struct fix *f, struct person *a, const char *id)
{
	uint8_t body[KITH_PARTS_BODY], key[KITH_SERVICE_KEY], record[KITH_RECORD_MAX];
	size_t len = kith_inventory_begin(body, 0);

	kith_service_key(key, kith_bytes_of(id));
	len = kith_inventory_add(body, len, key);
	len = person_sign(f, a, KITH_RECORD_SERVICE, a->epoch, 1, (struct kith_bytes){body, len}, record);
	assert_int_equal(kith_store_record(f->n, NULL, (struct kith_bytes){NULL, 0},
					   (struct kith_bytes){record, len}, KITH_STORE_BY_SYNC),
			 KITH_STORE_NEWS);
}

/* The snapshot still has the entry of "db", whose number is above that of the page. */
static void a_page_removes_former_services_from_the_snapshot(void **state)
{
	struct person a;
	struct fix f;

	(void)state;
	owner_restarts(&f, &a);
	keep(&f);
	give_page(&f, &a, "web");
	for (int starts = 0; starts < 2; starts++) {
		assert_int_equal(fix_port(&f, &a.id.mid, "web"), 80);
		assert_int_equal(fix_port(&f, &a.id.mid, "db"), -1);
		restart(&f, KITH_SECOND);
	}
	fix_end(&f);
}

static void a_page_removes_former_services_that_were_restored(void **state)
{
	struct person a;
	struct fix f;

	(void)state;
	owner_restarts(&f, &a);
	restart(&f, KITH_SECOND);
	assert_int_equal(fix_port(&f, &a.id.mid, "db"), 5432);
	give_page(&f, &a, "web");
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), 80);
	assert_int_equal(fix_port(&f, &a.id.mid, "db"), -1);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(services_are_offered_again, empty_disk),
		cmocka_unit_test_setup(services_may_be_history, empty_disk),
		cmocka_unit_test_setup(former_services_keep_their_remaining_time, empty_disk),
		cmocka_unit_test_setup(former_services_yield_to_later_records, empty_disk),
		cmocka_unit_test_setup(a_page_removes_former_services_from_the_snapshot, empty_disk),
		cmocka_unit_test_setup(a_page_removes_former_services_that_were_restored, empty_disk),
	};

	return cmocka_run_group_tests_name("core_kept_services", tests, NULL, NULL);
}
