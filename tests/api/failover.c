/* SPDX-License-Identifier: ISC */
/* Follows the list "store" of tests/system/services/client.sh while it reports its instances as failing. */
#include <assert.h>
#include <kith/client.h>
#include <string.h>

enum { TIMEOUT_MS = 30000 };

static void fail_first(struct kith_client *c, const char *expected_entry, size_t expected_count)
{
	const struct kith_client_answer *answer;
	const char *entry;

	assert(kith_client_failover(c, "store", TIMEOUT_MS, &answer, &entry) == 0);
	assert(strcmp(entry, expected_entry) == 0 && answer->count == expected_count);
	assert(kith_client_failover_wait(c, "store", 0) == 0);
	assert(kith_client_report(c, &answer->services[0], true, TIMEOUT_MS) == 0);
	for (int i = 0; i < 5; i++)
		assert(kith_client_report(c, &answer->services[0], false, TIMEOUT_MS) == 0);
	assert(kith_client_failover_wait(c, "store", TIMEOUT_MS) == 1);
}

int main(void)
{
	const struct kith_client_service gone = {.name = "cache", .id = "9", .node_id = "00"};
	const struct kith_client_answer *answer;
	struct kith_client *c;

	assert(kith_client_new(&c, NULL) == 0);
	assert(kith_client_services(c, "cache", TIMEOUT_MS, &answer) == 0 && answer->count == 4);
	fail_first(c, "cache tag=managed", 1);
	fail_first(c, "cache", 3);
	assert(kith_client_wait(c, "cache", TIMEOUT_MS) == 1);
	assert(kith_client_services(c, "cache", TIMEOUT_MS, &answer) == 0 && answer->count == 2);
	assert(kith_client_report(c, NULL, true, TIMEOUT_MS) == KITH_EINVAL);
	assert(kith_client_report(c, &gone, true, TIMEOUT_MS) == KITH_ENOTFOUND);
	assert(kith_client_failover(c, "other", TIMEOUT_MS, &answer, NULL) == KITH_ENOTFOUND);
	assert(strstr(kith_client_why(c), "'other'") != NULL);
	assert(kith_client_failover_wait(c, "other", 0) == 0); /* or its caller would spin */
	assert(kith_client_failover_wait(c, "other", TIMEOUT_MS) == 1);
	assert(kith_client_failover(c, "other", TIMEOUT_MS, &answer, NULL) == KITH_ENOTFOUND);
	assert(kith_client_services(c, "cache", TIMEOUT_MS, &answer) == 0);
	assert(kith_client_failover_wait(c, "other", 0) ==
	       0); /* another name does not end the pause */
	assert(kith_client_wait(c, "unasked", TIMEOUT_MS) == 1);
	kith_client_free(&c);
	return 0;
}
