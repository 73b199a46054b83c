/* SPDX-License-Identifier: ISC */
#include "sim/world/conditions.h"

#include "base/time.h"
#include "sim/world/cpu.h"
#include "sim/world/reach.h"

static void mix(uint64_t *hash, uint64_t value)
{
	*hash = (*hash ^ value) * UINT64_C(0x100000001b3);
	*hash ^= *hash >> 29;
}

static void mix_text(uint64_t *hash, const void *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		mix(hash, ((const uint8_t *)text)[i]);
}

static void mix_network(uint64_t *hash, const struct net *net)
{
	const struct net_weather *w = &net->weather;

	mix(hash, net->changes);
	mix(hash, (uint64_t)w->delay_us << 32 | (uint64_t)w->jitter_us);
	mix(hash, (uint64_t)w->loss_ppm << 32 | w->corrupt_ppm);
	mix(hash, (uint64_t)w->bytes_per_s << 32 | w->mtu);
	mix_text(hash, net->plane_down, sizeof(net->plane_down));
	for (int i = 1; i < LINKS_MAX; i++) {
		const struct link_shape *l = &net->links[i].shape;

		mix(hash, (uint64_t)l->bytes_per_s << 32 | l->loss_ppm);
		mix(hash, (uint64_t)l->queue_us << 32 | (uint64_t)l->delay_us);
	}
}

static void mix_host(uint64_t *hash, const struct cluster_node *n, const struct net_host *h)
{
	struct kith_member self;

	mix(hash, (uint64_t)h->listening << 2 | (uint64_t)h->stopped << 1 | h->offline);
	mix(hash, (uint64_t)h->group << 8 | h->link);
	mix(hash, (uint64_t)h->clogged_until);
	mix_text(hash, h->addrs[0].ip, sizeof(h->addrs[0].ip));
	mix(hash, (uint64_t)n->starts << 32 | n->insider_ways);
	mix(hash, n->joins);
	mix(hash, (uint64_t)n->wall_skew_ms);
	mix(hash, (uint64_t)cpu_millicores(n) << 2 | (uint64_t)n->is_revoked << 1 | n->disk_hangs);
	for (uint32_t i = 0; i < n->offer_count; i++) {
		mix(hash, (uint64_t)n->offers[i].port << 16 | n->offers[i].words);
		mix_text(hash, n->offers[i].name, 4);
	}
	if (n->node == NULL)
		return;
	kith_node_self(n->node, &self);
	mix(hash, self.status);
	mix_text(hash, self.tags.p, self.tags.len);
}

uint64_t conditions_hash(const struct cluster *c)
{
	uint64_t hash = c->user_event_count;

	/* The events behind a lost one begin to spread only when the wait for it ends. */
	mix(&hash, c->user_event_gaps);
	mix_network(&hash, &c->net);
	for (uint32_t i = 0; i < c->count; i++)
		mix_host(&hash, &c->nodes[i], &c->net.hosts[i]);
	return hash;
}

static bool is_adequate(uint32_t bytes_per_s, uint32_t hosts)
{
	return bytes_per_s == 0 || bytes_per_s / hosts >= CONDITIONS_BYTES_PER_HOST_S;
}

static bool is_clean(const struct cluster *c, uint32_t from, uint32_t to, uint32_t running)
{
	const struct net_weather *w = net_weather_of(&c->net, from, to);

	for (uint8_t plane = 0; plane < c->opts.planes; plane++)
		if (!net_path_is_open(&c->net, from, to, plane, NET_CUT_ALL))
			return false;
	return net_loss_ppm(&c->net, from, to) == 0 && w->corrupt_ppm == 0 &&
	       w->mtu >= KITH_DATAGRAM_MAX + NET_UDP_HEADERS && is_adequate(w->bytes_per_s, 1) &&
	       is_adequate(c->net.links[c->net.hosts[from].link].shape.bytes_per_s, running);
}

/* Returns the bytes that every host must have received: all services and events, with signatures. */
static uint64_t payload_bytes(const struct cluster *c)
{
	enum { RECORD_BYTES = 200 };
	uint64_t sum = c->user_event_bytes + RECORD_BYTES * c->user_event_count;

	for (uint32_t i = 0; i < c->count; i++)
		for (uint32_t k = 0; k < c->nodes[i].offer_count; k++)
			sum += RECORD_BYTES + c->nodes[i].offers[k].words;
	return sum;
}

/* Returns whether the process gets its packets and its time, and is honest. */
static bool is_responsive(const struct cluster *c, uint32_t i)
{
	enum { MILLICORES = 2 };
	const struct cluster_node *n = &c->nodes[i];

	return n->insider == NULL && !n->is_locked_out && !n->disk_hangs &&
	       !c->net.hosts[i].stopped && c->net.hosts[i].clogged_until <= c->world.now &&
	       cpu_millicores(n) >= MILLICORES;
}

kith_us conditions_network_recovery_us(const struct cluster *c)
{
	enum { PERIODS = 60, ROUND_TRIPS = 20, BYTES_PER_S = 1000 };
	uint32_t running = 0;
	kith_us trip_us = 0;

	for (uint32_t i = 0; i < c->count; i++)
		running += c->nodes[i].node != NULL;
	for (uint32_t from = 0; from < c->count; from++) {
		if (c->nodes[from].node == NULL)
			continue;
		if (!is_responsive(c, from))
			return KITH_NEVER;
		for (uint32_t to = 0; to < c->count; to++) {
			if (to == from || c->nodes[to].node == NULL)
				continue;
			if (!is_clean(c, from, to, running))
				return KITH_NEVER;
			trip_us = kith_us_max(trip_us, net_round_trip_us(&c->net, from, to));
		}
	}
	return PERIODS * reach_period_us(c) + ROUND_TRIPS * trip_us +
	       (kith_us)payload_bytes(c) * KITH_SECOND / BYTES_PER_S;
}

kith_us conditions_recovery_us(const struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (c->nodes[i].node != NULL && !reach_is_sound(c, i))
			return KITH_NEVER;
	return conditions_network_recovery_us(c);
}
