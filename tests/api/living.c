/* SPDX-License-Identifier: ISC */
/* Prints the members that are alive, on one line, and again whenever kith_client_wait() wakes. */
#include <kith/client.h>
#include <stdio.h>

int main(void)
{
	const struct kith_client_answer *a;
	struct kith_client *c;

	if (kith_client_new(&c, NULL) != 0)
		return 1;
	while (kith_client_members(c, 5000, &a) == 0) {
		for (size_t i = 0; i < a->count; i++)
			if (a->members[i].status == KITH_STATUS_ALIVE)
				printf("%s ", a->members[i].name);
		if (puts("") < 0 || fflush(stdout) != 0 || kith_client_wait(c, NULL, 600000) < 0)
			break;
	}
	kith_client_free(&c);
	return 1;
}
