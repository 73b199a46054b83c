/* SPDX-License-Identifier: ISC */
/* The offers of a fake node, and their way through a restart. */
#ifndef KITH_TESTS_OFFERS_FIXTURE_H
#define KITH_TESTS_OFFERS_FIXTURE_H

#include "registry/published.h"
#include "base/mem.h"
#include "support/fake_node.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct kith_node *node;
static struct kith_offers *offers;
static const kith_us now = 10000 * KITH_SECOND;

enum { PRESENT = 1, REUSED }; /* marks of a program */
static uint32_t exited_pid;

static inline bool has_process(uint32_t pid)
{
	return pid != exited_pid;
}

static inline bool has_program(uint32_t pid, const struct kith_program *program)
{
	return has_process(pid) && program->socket_cookie + program->process_inode == PRESENT;
}

static inline void set_clocks(kith_us uptime_us, int64_t unix_s)
{
	kith_offers_set_machine(offers, &(struct kith_machine){uptime_us, unix_s * 1000,
							       has_process, NULL, has_program});
}

static inline int set_up(void **state)
{
	(void)state;
	node = fake_node_new(4);
	fake_node_add(node, "web-1", KITH_STATUS_ALIVE, now);
	offers = kith_offers_new(node, &kith_alloc_libc);
	assert_non_null(offers);
	exited_pid = 0;
	set_clocks(now, 1000000);
	return 0;
}

static inline int tear_down(void **state)
{
	(void)state;
	kith_offers_free(&offers);
	fake_node_free(node);
	return 0;
}

static inline struct kith_definition definition(const char *id, uint16_t port)
{
	struct kith_definition d = {.port = port, .weight = 1, .name = "web"};

	memcpy(d.id, id, strlen(id) + 1);
	return d;
}

static struct kith_buf entries[128];
static uint32_t entry_count;

static inline void keep(void)
{
	uint32_t at = 0;
	int got;

	entry_count = 0;
	do {
		assert_true(entry_count < sizeof(entries) / sizeof(entries[0]));
		kith_buf_init(&entries[entry_count], &kith_alloc_libc, 4096);
		got = kith_offers_entry(offers, &at, &entries[entry_count]);
		assert_true(got >= 0);
		if (got == 1)
			entry_count++;
		else
			kith_buf_fini(&entries[entry_count]);
	} while (got == 1);
}

static inline int restore(uint32_t i, char about[KITH_SERVICE_ID_MAX + 1])
{
	const struct kith_bytes entry = {entries[i].p, entries[i].len};
	const int rc = kith_offers_restore(offers, now, entry, about);

	kith_buf_fini(&entries[i]);
	return rc;
}

static inline void restart(void)
{
	kith_offers_free(&offers);
	offers = kith_offers_new(node, &kith_alloc_libc);
	assert_non_null(offers);
	set_clocks(now, 1000000);
}

static inline struct kith_definition checked(const char *id, const char *check_id)
{
	struct kith_definition d = definition(id, 1);

	d.check_count = 1;
	d.checks[0] = (struct kith_check){.kind = KITH_CHECK_TTL,
					  .initial = KITH_SERVICE_CRITICAL,
					  .interval_ms = 86400000,
					  .timeout_ms = 1000,
					  .passes = 1,
					  .failures = 1};
	memcpy(d.checks[0].id, check_id, strlen(check_id) + 1);
	return d;
}

static inline void say(kith_us when, const char *check, enum kith_service_health health)
{
	assert_int_equal(kith_checks_report(kith_offers_checks(offers), when, check, health,
					    (struct kith_bytes){0}),
			 0);
	kith_offers_tick(offers, when);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

#endif
