/* SPDX-License-Identifier: ISC */
#include "sim/world/insider.h"

#include "core/node/node.h"
#include "sim/world/insider_act.h"
#include "sim/world/report.h"
#include "sim/world/watch.h"
#include "wire/envelope.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define GOES(n, way) (((n)->insider_ways >> INSIDER_##way & 1) != 0)

static const char *const names[INSIDER_WAY_COUNT] = {
#define X(upper, lower, help) [INSIDER_##upper] = #lower,
	INSIDER_WAYS(X)
#undef X
};

const char *insider_way_name(enum insider_way w)
{
	return (unsigned)w < INSIDER_WAY_COUNT ? names[w] : "?";
}

static void on_act(void *ctx, void *)
{
	struct cluster_node *n = ctx;
	struct cluster *c = n->cluster;

	n->insider_acts = n->insider_ways != 0;
	if (!n->insider_acts)
		return;
	if (cluster_is_running(c, n->index) && kith_own_is_started(n->node))
		insider_act(n);
	world_at(&c->world, c->world.now + INSIDER_ACT, on_act, n, NULL);
}

void cluster_insider(struct cluster *c, uint32_t i, uint32_t ways)
{
	struct cluster_node *n = &c->nodes[i];

	report_line(c, n, "INSIDER %x", ways);
	if (n->insider == NULL)
		n->insider = calloc(1, sizeof(*n->insider));
	assert(n->insider != NULL);
	n->insider_ways = ways;
	watch_insider(n);
	if (ways == 0 || n->insider_acts)
		return;
	n->insider_acts = true;
	world_at(&c->world, c->world.now + INSIDER_ACT, on_act, n, NULL);
}

void insider_check_certificate(struct cluster_node *at, uint32_t who, const struct kith_member *shown)
{
	struct kith_certificate c;

	if (who >= at->cluster->count || !at->cluster->nodes[who].is_usurped ||
	    kith_certificate_read(shown->certificate.p, shown->certificate.len, &c) != 0)
		return;
	CLUSTER_CHECK(at->cluster, c.rights != 0, "%s shows %s with a usurper's certificate, as %s",
		      at->name, at->cluster->nodes[who].name, c.name);
}

/* --- what its node says ------------------------------------------------------------------------ */

static bool is_its_own(const struct cluster_node *n, struct kith_bytes record)
{
	struct kith_record_head h;

	return kith_record_read(record.p, record.len, &h) == 0 &&
	       memcmp(h.owner.b, n->mid.b, sizeof(h.owner.b)) == 0;
}

/* Bends one message. False: it is not said. */
static bool bend(const struct cluster_node *n, struct kith_msg *m)
{
	uint8_t i;

	if (GOES(n, LIE) && m->kind == KITH_MSG_RELAYED)
		return false;
	if (GOES(n, WITHHOLD) && (m->kind == KITH_MSG_RECORD || m->kind == KITH_MSG_INTRO))
		return is_its_own(n, m->blob);
	if (GOES(n, WITHHOLD) && m->kind == KITH_MSG_NAMES)
		return false;
	if (GOES(n, WITHHOLD) && m->kind == KITH_MSG_ENVELOPE && m->blob.p[0] == KITH_ENVELOPE_EVENT)
		return memcmp(m->blob.p + 1, n->mid.b, sizeof(n->mid.b)) == 0;
	if (GOES(n, SLANDER) && m->kind == KITH_MSG_VERDICTS)
		return false; /* bend_data() adds a false one */
	if (GOES(n, POISON) && m->kind == KITH_MSG_ACK) {
		m->t = (m->t + 30000) & 0xffff;
		for (i = 0; i < m->coord_count; i++)
			m->coord[i] = (i % 2 != 0 ? 1 : -1) * 9 * (int32_t)KITH_SECOND;
	}
	return true;
}

/* Bends a sealed packet to `to`; the length of the new one, 0: nothing is left of it, or it is none that
 * can be opened. */
static size_t bend_data(struct cluster_node *n, struct kith_peer *to, struct kith_bytes sealed,
			uint8_t *out)
{
	struct kith_keys *keys = kith_talk_keys(n->node, to);
	uint8_t plain[KITH_DATA_PLAIN_MAX], bent[KITH_DATA_PLAIN_MAX];
	struct kith_bytes text = {plain, sealed.len - KITH_DATA_OVERHEAD};
	struct kith_pair mirror;
	struct kith_msg m;
	size_t at = 0, len = 0;
	uint32_t unknown = 0;

	if (keys == NULL)
		return 0;
	memcpy(mirror.recv_key, keys->pair.send_key, sizeof(mirror.recv_key));
	if (kith_data_open(&mirror, sealed.p, sealed.len, plain) != 0)
		return 0;
	m = (struct kith_msg){.kind = KITH_MSG_VERDICTS, .k = ++n->insider->turn};
	if (GOES(n, SLANDER) && text.len < sizeof(plain) / 2)
		(void)kith_msg_write(&m, bent, sizeof(bent), &len);
	while (kith_msg_next(text, &at, &m, &unknown) == 1)
		if (bend(n, &m) && !kith_msg_write(&m, bent, sizeof(bent), &len))
			break; /* none grows, so all find room */
	if (len == 0)
		return 0;
	return kith_data_seal(&n->node->own->secrets->session, &keys->pair, to->record->sid, bent,
			      len, out);
}

static struct kith_peer *peer_at(struct cluster_node *n, const struct kith_addr *a)
{
	uint8_t plane;
	const int host = net_find(&n->cluster->net, a, &plane);

	return host >= 0 && (uint32_t)host < n->cluster->count
		       ? kith_peer_find(n->node, &n->cluster->nodes[host].mid) : NULL;
}

/* Whether it is an introduction with a packet inside. */
static bool holds_data(const struct kith_node *node, const uint8_t *buf, uint8_t *scratch,
		       struct kith_intro *in)
{
	return buf[0] == KITH_TYPE_INTRO &&
	       kith_intro_open(node->gates, node->gate_count, buf, scratch, in) == 0 && in->data.len > 0;
}

void insider_says(struct cluster_node *n, const struct kith_out *out)
{
	struct kith_node *node = n->node;
	struct kith_peer *to = peer_at(n, &out->addr);
	const struct kith_bytes all = {out->data, out->len};
	uint8_t data[KITH_DATAGRAM_MAX], bent[KITH_DATAGRAM_MAX], scratch[KITH_INTRO_SEALED_MAX];
	struct kith_intro in;
	size_t len;

	if (to != NULL && !to->is_self && out->data[0] == KITH_TYPE_DATA) {
		len = bend_data(n, to, all, bent);
		if (len > 0)
			net_udp(&n->cluster->net, n->index, &out->addr, bent, len);
		return;
	}
	if (to != NULL && !to->is_self && holds_data(node, out->data, scratch, &in)) {
		in.data = (struct kith_bytes){data, bend_data(n, to, in.data, data)};
		if (kith_intro_seal(&node->gates[0], &node->own->secrets->session, &in, bent) == 0)
			net_udp(&n->cluster->net, n->index, &out->addr, bent, sizeof(bent));
		return;
	}
	net_udp(&n->cluster->net, n->index, &out->addr, out->data, out->len);
}

bool insider_writes(const struct cluster_node *n, bool written)
{
	return !GOES(n, WITHHOLD) || !written;
}
