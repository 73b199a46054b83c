/* SPDX-License-Identifier: ISC */
/* Restores the input as an entry of the file of services, beside a service "db". All that is accepted
 * must give a record, and must outlast a further restart. */
#include "base/check.h"
#include "base/mem.h"
#include "registry/published.h"
#include "registry/timed_drain.h"
#include "support/fake_node.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define NOW (100 * KITH_SECOND)

static bool has_process(uint32_t pid)
{
	return pid % 2 == 0;
}

static bool has_program(uint32_t pid, const struct kith_program *program)
{
	return has_process(pid) && program->is_lasting;
}

static struct kith_offers *start(struct kith_node *node)
{
	const struct kith_machine machine = {.uptime_us = NOW,
					     .unix_ms = 1000000,
					     .has_process = has_process,
					     .has_program = has_program};
	struct kith_offers *offers = kith_offers_new(node, &kith_alloc_libc);

	KITH_ASSERT(offers != NULL);
	kith_offers_set_machine(offers, &machine);
	return offers;
}

static int restore(struct kith_offers *offers, struct kith_node *node, struct kith_bytes entry)
{
	char id[KITH_SERVICE_ID_MAX + 1];

	node->put_count = node->dropped_count = 0;
	return kith_offers_restore(offers, NOW, entry, id);
}

static void expect_restored(const struct kith_offers *offers, struct kith_node *node)
{
	struct kith_offers *again = start(node);
	const struct kith_overridden *e;
	struct kith_buf entry;

	kith_buf_init(&entry, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	for (uint32_t at = 0; kith_offers_entry(offers, &at, &entry) == 1;)
		KITH_ASSERT(restore(again, node, (struct kith_bytes){entry.p, entry.len}) == 0);
	for (uint32_t i = 0; (e = kith_overrides_at(offers, i)) != NULL; i++) {
		const struct kith_overridden *twin = kith_overrides_find(again, e->id);

		KITH_ASSERT(twin != NULL && kith_override_is_same(&e->override, &twin->override) &&
			    e->drained_until == twin->drained_until);
	}
	kith_buf_fini(&entry);
	kith_offers_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct kith_definition db = {.name = "db", .id = "db", .weight = 1};
	struct kith_node *node = fake_node_new(1);
	const struct kith_definition *d;
	char id[KITH_SERVICE_ID_MAX + 1];
	struct kith_offers *offers;
	struct kith_published p;

	fake_node_add(node, "db-1", KITH_STATUS_ALIVE, NOW);
	offers = start(node);
	KITH_ASSERT(kith_offers_put(offers, NOW, &db, KITH_OFFER_REGISTERED, NULL) == 0);
	if (restore(offers, node, (struct kith_bytes){data, size}) == 0) {
		for (uint32_t i = 0; (d = kith_offers_at(offers, i)) != NULL; i++)
			kith_published_compose(offers, d, &p);
		expect_restored(offers, node);
		if (kith_timed_drain_deadline(offers) != KITH_NEVER)
			KITH_ASSERT(kith_timed_drain_expire(offers,
							    kith_timed_drain_deadline(offers), id));
	}
	kith_offers_free(&offers);
	fake_node_free(node);
	return 0;
}
