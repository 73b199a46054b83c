/* SPDX-License-Identifier: ISC */
/* Makes changes on a full disk. Each must succeed, and be reported as not stored. */
#include <kith/client.h>

enum { PATIENCE_MS = 20000 };

int main(void)
{
	const struct kith_client_service service = {.name = "library"};
	struct kith_client *c;
	bool is_right;

	if (kith_client_new(&c, NULL) != 0)
		return 2;
	is_right = kith_client_register(c, &service, PATIENCE_MS) == 0 &&
		   kith_client_last_unstored(c) &&
		   kith_client_drain(c, service.name, true, NULL, NULL, PATIENCE_MS) == 0 &&
		   kith_client_last_unstored(c);
	kith_client_free(&c);
	return is_right ? 0 : 1;
}
