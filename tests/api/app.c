/* SPDX-License-Identifier: ISC */
/* libkith-client in a program that has only control.app-group's access. Another user owns "db". */
#include <kith/client.h>

#include <stdio.h>

enum { TIMEOUT_MS = 20000 };

#define EXPECT(claim)                                                                              \
	do {                                                                                       \
		if (!(claim)) {                                                                    \
			fprintf(stderr, "not true: %s; %s\n", #claim, kith_client_why(c));         \
			return 1;                                                                  \
		}                                                                                  \
	} while (0)

static int use(struct kith_client *c)
{
	const struct kith_client_service own = {.name = "lib", .port = 1}, other = {.name = "db"};
	const struct kith_client_answer *answer;

	EXPECT(kith_client_members(c, TIMEOUT_MS, &answer) == 0 && answer->count == 1);
	EXPECT(kith_client_services(c, "lib", TIMEOUT_MS, &answer) == 0 && answer->count == 0);
	EXPECT(kith_client_register(c, &own, TIMEOUT_MS) == 0);
	EXPECT(kith_client_wait(c, "lib", TIMEOUT_MS) == 1);
	EXPECT(kith_client_services(c, "lib", TIMEOUT_MS, &answer) == 0 && answer->count == 1);
	EXPECT(kith_client_register(c, &other, TIMEOUT_MS) == KITH_ERIGHT);
	EXPECT(kith_client_deregister(c, "lib", TIMEOUT_MS) == 0);
	return 0;
}

int main(void)
{
	struct kith_client *c;
	int failed;

	if (kith_client_new(&c, NULL) != 0)
		return 1;
	failed = use(c);
	kith_client_free(&c);
	return failed;
}
