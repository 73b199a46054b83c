/* SPDX-License-Identifier: ISC */
/* The agent's accessors, tags and services. */
#include "agent/agent.h"
#include "directory/meta.h"
#include "host/clock.h"
#include <stdlib.h>
#include <string.h>

int kith_agent_fd(const struct kith_agent *a)
{
	return a->poller.fd;
}

struct kith_node *kith_agent_node(const struct kith_agent *a)
{
	return a->node;
}

kith_us kith_agent_now(void)
{
	return kith_clock_now();
}

int kith_agent_set_tags(struct kith_agent *a, const char *const *tags)
{
	uint8_t bytes[KITH_TAGS_MAX];
	struct kith_bytes encoded = {bytes, sizeof bytes};
	const int error = kith_tags_encode(tags, bytes, &encoded.len);

	if (kith_agent_is_inherited(a))
		return KITH_ESTATE;
	kith_poller_wake_at(&a->poller, 0);
	return error != 0 ? error : kith_node_tags(a->node, kith_clock_now(), encoded);
}

static bool is_stated(const char *pair)
{
	return kith_meta_key_is((struct kith_bytes){(const uint8_t *)pair, strcspn(pair, "=")},
				KITH_META_STATED);
}

/* Omits the owner's own statements, which a program may have copied from a record. */
static int encode_meta(const char *const *pairs, uint8_t *out, size_t *len)
{
	size_t count = 0, kept = 0;
	const char **copy;
	int error;

	while (pairs != NULL && pairs[count] != NULL)
		count++;
	copy = calloc(count + 1, sizeof(*copy));
	if (copy == NULL)
		return KITH_ENOMEM;
	for (size_t i = 0; i < count; i++)
		if (!is_stated(pairs[i]))
			copy[kept++] = pairs[i];
	error = kith_tags_encode(copy, out, len);
	free(copy);
	return error;
}

int kith_agent_register(struct kith_agent *a, const struct kith_agent_service *service)
{
	uint8_t addrs[KITH_RECORD_MAX], ports[KITH_RECORD_MAX];
	uint8_t tags[KITH_SERVICE_WORDS_MAX], meta[KITH_SERVICE_WORDS_MAX];
	struct kith_service_def def = {
		.name = service->name,
		.id = service->id,
		.port = service->port,
		.weight = service->weight != 0 ? service->weight : 1,
		.maintenance = service->maintenance,
		.health = service->health,
		.note = service->note,
		.addrs = {addrs, sizeof addrs},
		.ports = {ports, sizeof ports},
		.tags = {tags, sizeof tags},
		.meta = {meta, sizeof meta},
	};
	int error = kith_texts_encode(service->addrs, addrs, &def.addrs.len);

	if (service->addrs == NULL || service->addrs[0] == NULL)
		def.addrs.len = 0; /* an empty array would only lengthen the record */
	if (error == 0)
		error = kith_ports_encode(service->ports, ports, &def.ports.len);
	if (error == 0)
		error = kith_texts_encode(service->tags, tags, &def.tags.len);
	if (error == 0)
		error = encode_meta(service->meta, meta, &def.meta.len);
	if (kith_agent_is_inherited(a))
		return KITH_ESTATE;
	kith_poller_wake_at(&a->poller, 0);
	return error != 0 ? error
			  : kith_agent_services_put(&a->services, a->node, kith_clock_now(), &def);
}

int kith_agent_deregister(struct kith_agent *a, const char *id)
{
	if (kith_agent_is_inherited(a))
		return KITH_ESTATE;
	kith_poller_wake_at(&a->poller, 0);
	return id == NULL ? KITH_EINVAL
			  : kith_agent_services_drop(&a->services, a->node, kith_clock_now(), id);
}
