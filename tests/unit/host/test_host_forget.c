/* SPDX-License-Identifier: ISC */
/* The event that makes every host forget a member, on a fake node. */
#include "directory/forget.h"
#include "host/forget.h"
#include "support/fake_node.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct kith_certificate sender;
static uint8_t payload[KITH_FORGET_PAYLOAD_LEN];
static uint64_t event_index;

typeof(kith_node_user_event_next) __wrap_kith_node_user_event_next;

int __wrap_kith_node_user_event_next(const struct kith_node *n, uint64_t after,
				     struct kith_broadcast *e)
{
	(void)n;
	*e = (struct kith_broadcast){.index = event_index,
				     .content = {.name = kith_bytes_of(KITH_FORGET_EVENT_NAME),
						 .payload = {payload, sizeof(payload)}},
				     .certificate = &sender};
	return after < event_index;
}

static struct kith_member *add_and_send(struct kith_node *node, enum kith_status status)
{
	struct kith_member *m = fake_node_add(node, "ci", status, 0);

	m->epoch = m->seq = 0;
	memcpy(payload, &m->mid, sizeof(m->mid));
	event_index++;
	return m;
}

static void count(void *calls, const struct kith_broadcast *e, const struct kith_member *m)
{
	assert_int_equal(e->index, event_index);
	++((int *)calls)[m != NULL];
}

/* The fake node's only authority has the id 0, so any other issuer is a ticket. */
static void a_tickets_host_removes_no_admitted_member(void **state)
{
	struct kith_node *node = fake_node_new(8);
	struct kith_forget_cursor cursor = {0};

	(void)state;
	node->has_authority = true;
	(void)fake_node_add(node, "self", KITH_STATUS_ALIVE, 0);
	for (uint8_t kinds = 0; kinds < 4; kinds++) {
		const uint32_t before = node->count;

		add_and_send(node, KITH_STATUS_FAILED)->issuer[0] = kinds & 1;
		sender.issuer[0] = kinds & 2;
		assert_int_equal(kith_forget_apply(&cursor, node, 0, NULL, NULL), kinds != 2);
		assert_int_equal(node->count, before + (kinds == 2));
	}
	fake_node_free(node);
}

static void an_event_waits_for_the_failure_of_its_member(void **state)
{
	struct kith_node *node = fake_node_new(8);
	struct kith_forget_cursor cursor = {0};
	struct kith_member *m;
	int calls[2] = {0}; /* without and with the member */

	(void)state;
	(void)fake_node_add(node, "self", KITH_STATUS_ALIVE, 0);
	m = add_and_send(node, KITH_STATUS_ALIVE);
	assert_false(kith_forget_apply(&cursor, node, 0, count, calls));
	m->status = KITH_STATUS_FAILED;
	cursor.has_new_failure = true;
	assert_true(kith_forget_apply(&cursor, node, 0, count, calls));
	assert_int_equal(node->count, 1);
	event_index++; /* a prune of that member must still reach the front end */
	assert_false(kith_forget_apply(&cursor, node, 0, count, calls));
	assert_int_equal(calls[0], 2);
	assert_int_equal(calls[1], 1);
	fake_node_free(node);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_tickets_host_removes_no_admitted_member),
		cmocka_unit_test(an_event_waits_for_the_failure_of_its_member),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
