/* SPDX-License-Identifier: ISC */
/*
 * story/servers.h: database servers on the hosts of a simulated cluster.
 *
 * Each host runs kithd's registry, checks and directory on its node. Only the server is a model: it is
 * down, a replica or a primary, and keeps that role across a reboot. The first host is the seed, and has
 * no server.
 */
#ifndef KITH_STORY_SERVERS_H
#define KITH_STORY_SERVERS_H

#include "story/story.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "directory/claims.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "registry/claim.h"
#include "registry/meta_write.h"
#include "sim/world/process.h"

#include <stdio.h>
#include <string.h>

enum { CLIENT, A, B, C, D, HOSTS_MAX, ENTRIES_MAX = 4 };
#define STEP_US (50 * MS)
#define INTERVAL_US (10 * S) /* the default */
#define SETTLE_US (INTERVAL_US + 5 * S)
#define ONLY(host) (1u << (host))

static struct server {
	bool is_primary, is_down;
	bool is_starting;  /* it accepts connections, but answers the role check with an error */
	bool hides_errors; /* such an error looks like a no */
	struct kith_offers *offers;
	struct kith_directory directory;
	struct kith_buf disk[ENTRIES_MAX];
	uint32_t entry_count;
	uint64_t stored_revision;
	kith_us started_at;
} servers[HOSTS_MAX];
static struct cluster *cluster;
static struct role {
	const char *tag;
	bool is_declared;
} role;

static inline struct kith_definition *define_db(void)
{
	static struct kith_definition d;
	static struct kith_check check = {.kind = KITH_CHECK_TCP,
					  .target = "5432",
					  .initial = KITH_SERVICE_CRITICAL,
					  .interval_ms = INTERVAL_US / MS,
					  .timeout_ms = 10000,
					  .passes = 1,
					  .failures = 1};

	d = (struct kith_definition){.name = "db", .id = "db", .port = 5432, .weight = 1};
	check.tag[0] = '\0';
	assert_int_equal(kith_definition_add_check(&d, &check), 0);
	snprintf(check.tag, sizeof(check.tag), "%s", role.tag);
	assert_int_equal(kith_definition_add_check(&d, &check), 0);
	if (role.is_declared)
		assert_true(kith_meta_put(&d, kith_meta_fields[KITH_META_SOLE_TAG].key, role.tag));
	return &d;
}

static inline void set_machine(const struct cluster_node *n)
{
	kith_offers_set_machine(
		servers[n->index].offers,
		&(struct kith_machine){.uptime_us = cluster_clock(cluster, n->index),
				       .unix_ms = process_wall_clock(n)});
}

static inline void wipe_disk(struct server *s)
{
	while (s->entry_count > 0)
		kith_buf_fini(&s->disk[--s->entry_count]);
}

static inline void store(const struct cluster_node *n)
{
	struct server *s = &servers[n->index];

	wipe_disk(s);
	set_machine(n);
	for (uint32_t at = 0;; s->entry_count++) {
		assert_true(s->entry_count < ENTRIES_MAX);
		kith_buf_init(&s->disk[s->entry_count], &kith_alloc_libc, 4096);
		if (kith_offers_entry(s->offers, &at, &s->disk[s->entry_count]) != 1)
			break;
	}
	kith_buf_fini(&s->disk[s->entry_count]);
	s->stored_revision = kith_offers_revision(s->offers);
}

static inline void start_kithd(struct cluster_node *n)
{
	const kith_us now = cluster_clock(cluster, n->index);
	struct server *s = &servers[n->index];
	char id[KITH_SERVICE_ID_MAX + 1];

	s->offers = kith_offers_new(n->node, &kith_alloc_libc);
	s->started_at = now;
	s->stored_revision = UINT64_MAX;
	kith_directory_init(&s->directory, n->node, &kith_alloc_libc, process_wall_clock(n));
	set_machine(n);
	for (const struct kith_buf *e = s->disk; e < s->disk + s->entry_count; e++)
		assert_int_equal(
			kith_offers_restore(s->offers, now, (struct kith_bytes){e->p, e->len}, id),
			0);
	if (n->index != CLIENT && kith_offers_find(s->offers, "db") == NULL)
		assert_int_equal(
			kith_offers_put(s->offers, now, define_db(), KITH_OFFER_REGISTERED, NULL),
			0);
}

static inline void end_kithd(void *, struct cluster_node *n)
{
	kith_offers_free(&servers[n->index].offers);
	kith_directory_fini(&servers[n->index].directory);
}

static inline void run_checks(const struct server *s, kith_us now)
{
	struct kith_checks *checks = kith_offers_checks(s->offers);
	const struct kith_bytes silence = kith_bytes_of(""), error = kith_bytes_of("refused");
	struct kith_check_run run;

	while (kith_checks_next(checks, now, &run)) {
		const bool is_role = kith_check_sets_tag(run.check);
		const bool fails = s->is_down || (is_role && s->is_starting);

		if (is_role && (fails ? s->hides_errors : !s->is_primary))
			kith_checks_denial(checks, now, run.token, KITH_SERVICE_WARNING, silence);
		else if (fails)
			kith_checks_result(checks, now, run.token, KITH_SERVICE_CRITICAL, error);
		else
			kith_checks_result(checks, now, run.token, KITH_SERVICE_PASSING, silence);
	}
}

static inline bool is_awake(uint32_t host)
{
	return cluster_is_running(cluster, host) && !cluster->net.hosts[host].stopped;
}

/* One turn of kithd's loop. */
static inline void turn(struct cluster_node *n)
{
	const kith_us now = cluster_clock(cluster, n->index);
	struct server *s = &servers[n->index];
	struct kith_view view;
	bool has_view;

	cluster_view(cluster, n->index, &view);
	has_view = n->unready == NULL && (view.synced != KITH_NEVER || now - s->started_at > 5 * S);
	assert_int_equal(kith_directory_update(&s->directory), 0);
	run_checks(s, now);
	kith_claims_set_view(s->offers, has_view ? &s->directory : NULL, process_wall_clock(n));
	kith_offers_tick(s->offers, now);
	process_tick(n);
	if (kith_offers_revision(s->offers) != s->stored_revision)
		store(n);
}

/* Returns a bit for each host whose instance is in the viewer's answer for the role. */
static inline unsigned named_by(uint32_t viewer)
{
	struct kith_directory *d = &servers[viewer].directory;
	struct kith_offer_range all;
	struct kith_bytes tag;
	unsigned hosts = 0;

	assert_int_equal(kith_directory_update(d), 0);
	all = kith_directory_offers(d, kith_bytes_of("db"));
	for (uint32_t i = 0; i < all.count; i++) {
		const struct kith_offer *o = kith_range_offer(&all, i);

		for (size_t at = 0;
		     kith_offer_passes(o) && kith_text_next(o->service.tags, &at, &tag);)
			hosts |= kith_bytes_are(tag, role.tag)
				 << cluster_index(cluster, &o->service.owner);
	}
	return hosts;
}

static inline void step(void)
{
	cluster_run(cluster, STEP_US);
	for (uint32_t i = 0; i < cluster->count; i++)
		if (is_awake(i))
			turn(&cluster->nodes[i]);
}

/* Meanwhile, the client's host must not name any of these hosts. */
static inline void run_without(unsigned hosts, kith_us span_us)
{
	for (kith_us at = 0; at < span_us; at += STEP_US) {
		step();
		assert_int_equal(named_by(CLIENT) & hosts, 0);
	}
}

static inline void run(kith_us span_us)
{
	run_without(0, span_us);
}

static inline void all_name(unsigned hosts)
{
	for (uint32_t i = 0; i < cluster->count; i++)
		if (is_awake(i))
			assert_int_equal(named_by(i), hosts);
}

static inline void restart_kithd(uint32_t host)
{
	if (cluster_is_running(cluster, host))
		cluster_keep(cluster, host);
	cluster_restart(cluster, host);
	cluster_set_seeds(cluster, host);
}

static inline void power_off(uint32_t host)
{
	cluster_keep(cluster, host);
	cluster_power_off(cluster, host);
}

static inline void boot(uint32_t host)
{
	cluster->nodes[host].clock_base = 5 * S;
	cluster->nodes[host].world_base = cluster_now(cluster);
	restart_kithd(host);
}

static inline const struct kith_own_claim *claim_of(uint32_t host)
{
	return &kith_offers_find(servers[host].offers, "db")->claim;
}

static inline int kith_promote(uint32_t host)
{
	return kith_claim_promote(servers[host].offers, cluster_clock(cluster, host), "db");
}

/* Starts the hosts up to `last`, and waits until all name the primaries. */
static inline void open_servers(struct role wanted, uint32_t last, unsigned primaries,
				uint64_t seed)
{
	struct cluster_opts o;

	role = wanted;
	cluster_opts_init(&o, cluster_seed(seed));
	o.readiness = true;
	o.check = o.diary = false;
	o.watch = false; /* its checker knows only the services of sim/world/offers.h */
	cluster = cluster_new(last + 1, &o);
	cluster->on_start = start_kithd;
	cluster->on_end = end_kithd;
	for (uint32_t i = 0; i <= last; i++) {
		servers[i] = (struct server){.is_primary = (primaries & ONLY(i)) != 0};
		cluster->nodes[i].seed_hosts = ONLY(CLIENT);
		boot(i);
	}
	run(2 * SETTLE_US);
	all_name(primaries);
}

static inline void close_servers(void)
{
	cluster_free(&cluster);
	for (struct server *s = servers; s < servers + HOSTS_MAX; s++)
		wipe_disk(s);
}

#endif
