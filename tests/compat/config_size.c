/* SPDX-License-Identifier: ISC */
/* Passes a struct kith_config of every size, directly before memory that must not be touched. */
#include <kith/kith.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define UNIX_S 1800000000

static bool fill(struct kith_config *c)
{
	static const uint8_t authority[KITH_KEY_LEN] = {1};
	static uint8_t bytes[KITH_CERTIFICATE_MAX];
	struct kith_certificate cert = {.name = "old", .serial = 1, .not_after = UNIX_S + 86400};

	kith_config_init(c, KITH_PROFILE_WAN);
	c->cluster = "compat";
	c->identity_seed[0] = c->cluster_keys[0][0] = c->secret_seed[0] = 2;
	c->authority_count = c->cluster_key_count = c->addr_count = 1;
	c->certificate = (struct kith_bytes){bytes, sizeof bytes};
	c->max_members = 7;
	return kith_identity_public(c->identity_seed, cert.identity, NULL) == 0 &&
	       kith_identity_public(authority, c->authorities[0], NULL) == 0 &&
	       kith_certificate_sign(&cert, authority, c->cluster, bytes, &c->certificate.len) ==
		       0 &&
	       kith_addr_parse("10.0.0.1", 5484, c->addrs) == 0;
}

/* Returns the member limit of a node with this configuration, or the error. */
static int limit_of(const struct kith_config *c)
{
	struct kith_node *node;
	struct kith_view view;
	const int error = kith_node_new(&node, c, 0, UNIX_S * INT64_C(1000));

	if (error != 0)
		return error;
	kith_node_view(node, &view);
	kith_node_free(&node);
	return (int)view.max_members;
}

int main(void)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	char *start = mmap(NULL, 2 * page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct kith_config whole;
	char *end = start + page;

	if (mprotect(start, page, PROT_READ | PROT_WRITE) != 0 ||
	    !fill((void *)(end - sizeof whole)))
		return 99;
	memcpy(&whole, end - sizeof whole, sizeof whole);
	for (size_t size = 1; size <= sizeof whole; size++) {
		struct kith_config *c = (void *)(end - (size + 7) / 8 * 8);
		int expected = size < offsetof(struct kith_config, trace) ? 16384 : 7;

		if (size < offsetof(struct kith_config, tags))
			expected = KITH_EINVAL;
		memset(start, 0xff, page);
		memcpy(c, &whole, size);
		c->size = size;
		if (limit_of(c) != expected) {
			printf("size %zu gives %d, not %d\n", size, limit_of(c), expected);
			return 1;
		}
	}
	whole.size = page; /* from a later release */
	return limit_of(&whole) != KITH_EINVAL;
}
