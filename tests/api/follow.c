/* SPDX-License-Identifier: ISC */
/* Registers "web" on port 8080 while it runs, and prints all instances when they change. */
#include <kith/client.h>
#include <stdio.h>

static void print(const struct kith_client_answer *a)
{
	for (size_t i = 0; i < a->count; i++) {
		const struct kith_client_service *s = &a->services[i];

		printf("%s %s:%u%s\n", s->node, s->addrs[0], s->port, a->is_kept ? " (kept)" : "");
	}
	printf("%d instances\n", (int)a->count);
	fflush(stdout);
}

int main(void)
{
	static struct kith_client_service mine; /* zero fields mean defaults */
	const struct kith_client_answer *answer;
	struct kith_client *c;

	if (kith_client_new(&c, NULL) != 0)
		return 1;
	mine.name = "web";
	mine.port = 8080;
	if (kith_client_register(c, &mine, 1000) != 0)
		fprintf(stderr, "not registered yet: %s\n", kith_client_why(c));
	for (;;) {
		if (kith_client_services(c, "web", 1000, &answer) == 0)
			print(answer);
		else
			fprintf(stderr, "%s\n", kith_client_why(c));
		if (kith_client_wait(c, "web", 60000) < 0)
			break;
	}
	kith_client_free(&c);
	return 1;
}
