/* SPDX-License-Identifier: ISC */
/* Follows the live peers of the local kithd, also across its restarts. */
#include <kith/client.h>
#include <stdio.h>

int main(void)
{
	const struct kith_client_event *e;
	struct kith_client *c;
	int live = 0, rc = kith_client_new(&c, NULL);

	if (rc != 0) {
		fprintf(stderr, "%s\n", kith_client_strerror(rc));
		return 1;
	}
	while (rc >= 0 || rc == KITH_EUNREACHABLE || rc == KITH_ETIMEOUT) {
		rc = kith_client_next_event(c, 60000, 1000, &e);
		if (rc < 0)
			fprintf(stderr, "%s\n", kith_client_why(c));
		if (rc != 1 || e->member->is_self)
			continue;
		live += e->is_live - e->was_live;
		printf("%s %s: %s, %d live\n", e->member->name, kith_client_change_name(e->change),
		       kith_client_status_name(e->member->status), live);
		fflush(stdout);
	}
	kith_client_free(&c);
	return 1;
}
