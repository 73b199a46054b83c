/* SPDX-License-Identifier: ISC */
/* The value of a tagged address in a peer's meta. Each part that is found lies inside it. */
#include "directory/address.h"

#include "base/bytes.h"
#include "base/check.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static bool is_inside(struct kith_bytes part, struct kith_bytes whole)
{
	return part.p >= whole.p && part.p + part.len <= whole.p + whole.len;
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	const struct kith_bytes value = {buf, len};
	struct kith_tagged tagged;
	struct kith_bytes host;

	if (!kith_tagged_read(kith_bytes_of("kith-tagged-grpc"), value, &tagged))
		return 0;
	host = kith_address_host(tagged.address);
	KITH_ASSERT(is_inside(tagged.address, value) && is_inside(host, tagged.address));
	KITH_ASSERT(host.len == tagged.address.len || memchr(host.p, '@', host.len) == NULL);
	(void)kith_address_is_loopback(host);
	return 0;
}
