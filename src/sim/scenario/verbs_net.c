/* SPDX-License-Identifier: ISC */
#include "sim/scenario/verbs_net.h"

#include "sim/world/report.h"
#include "sim/world/hubs.h"
#include "sim/world/topology.h"

#include <string.h>

static void change_weather(struct net_weather *w, const struct scenario_value *v)
{
	if (v[0].given)
		w->delay_us = v[0].us;
	if (v[1].given)
		w->jitter_us = v[1].us;
	if (v[2].given)
		w->loss_ppm = v[2].ppm;
	if (v[3].given)
		w->duplicate_ppm = v[3].ppm;
	if (v[4].given)
		w->reorder_ppm = v[4].ppm;
	if (v[5].given)
		w->corrupt_ppm = v[5].ppm;
	if (v[6].given)
		w->mtu = (uint32_t)v[6].number;
	if (v[7].given)
		w->bytes_per_s = (uint32_t)v[7].number;
	if (v[8].given)
		w->icmp = strcmp(v[8].word, "on") == 0;
}

void scenario_run_weather(struct scenario *s, const struct scenario_value *v)
{
	change_weather(&s->cluster->net.weather, v);
}

void scenario_run_zone_weather(struct scenario *s, const struct scenario_value *v)
{
	struct net *net = &s->cluster->net;
	const uint8_t a = (uint8_t)v[0].number, b = (uint8_t)v[1].number;
	struct net_weather w = net->zones[a][b] != NULL ? *net->zones[a][b] : net->weather;

	change_weather(&w, v + 2);
	net_zone_weather(net, a, b, &w);
}

void scenario_run_path_weather(struct scenario *s, const struct scenario_value *v)
{
	struct net *net = &s->cluster->net;
	const uint32_t from = v[0].hosts[0], to = v[1].hosts[0];
	struct net_weather w = *net_weather_of(net, from, to);

	change_weather(&w, v + 2);
	net_path_weather(net, from, to, &w);
}

/* Changes the link of the first host, or makes a new one if that host has none. */
void scenario_run_link(struct scenario *s, const struct scenario_value *v)
{
	struct net *net = &s->cluster->net;
	uint8_t index = net->hosts[v[0].hosts[0]].link;
	struct link_shape *shape;

	CLUSTER_CHECK(s->cluster, index != 0 || s->link_count + 1 < LINKS_MAX,
		      "too many links; the limit is %d", LINKS_MAX - 1);
	CLUSTER_CHECK(s->cluster, v[1].number <= UINT32_MAX,
		      "a rate of %llu is too high: use 0 for no limit",
		      (unsigned long long)v[1].number);
	if (index == 0) {
		index = ++s->link_count;
		net->links[index].shape.queue_us = NET_EGRESS_QUEUE;
	}
	for (uint32_t i = 0; i < v[0].host_count; i++)
		net->hosts[v[0].hosts[i]].link = index;
	shape = &net->links[index].shape;
	if (v[1].given)
		shape->bytes_per_s = (uint32_t)v[1].number;
	if (v[2].given)
		shape->queue_us = v[2].us;
	if (v[3].given)
		shape->delay_us = v[3].us;
	if (v[4].given)
		shape->loss_ppm = v[4].ppm;
}

static void place_in_sites(struct scenario *s, const struct scenario_value *v, kith_us forget_us)
{
	const uint64_t size = v[1].given ? v[1].number : 1;

	CLUSTER_CHECK(s->cluster, size > 0,
		      "sites-of 0 leaves a site without a host: use 1 or more");
	for (uint32_t i = 0; i < v[0].host_count; i++)
		topology_place(&s->cluster->net, v[0].hosts[i], v[0].hosts[i - i % size],
			       forget_us);
}

void scenario_run_star(struct scenario *s, const struct scenario_value *v)
{
	place_in_sites(s, v, 0);
}

void scenario_run_nat(struct scenario *s, const struct scenario_value *v)
{
	CLUSTER_CHECK(s->cluster, v[2].us > 0, "forget 0s lets no answer in: use 30s, for example");
	place_in_sites(s, v, v[2].us);
	for (uint32_t i = 0; i < v[0].host_count; i++)
		s->cluster->net.hosts[v[0].hosts[i]].keeps_port =
			v[3].given && strcmp(v[3].word, "keep") == 0;
}

static struct net_host *changed_host(struct scenario *s, const struct scenario_value *v, uint32_t i)
{
	s->cluster->net.changes++;
	return &s->cluster->net.hosts[v[0].hosts[i]];
}

void scenario_run_forward(struct scenario *s, const struct scenario_value *v)
{
	for (uint32_t i = 0; i < v[0].host_count; i++)
		changed_host(s, v, i)->is_forwarded = strcmp(v[1].word, "on") == 0;
}

void scenario_run_metered(struct scenario *s, const struct scenario_value *v)
{
	for (uint32_t i = 0; i < v[0].host_count; i++)
		cluster_meter(s->cluster, v[0].hosts[i], strcmp(v[1].word, "on") == 0);
}

void scenario_run_firewall(struct scenario *s, const struct scenario_value *v)
{
	for (uint32_t i = 0; i < v[0].host_count; i++)
		changed_host(s, v, i)->rejects = strcmp(v[1].word, "rejects") == 0;
}
