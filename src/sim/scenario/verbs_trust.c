/* SPDX-License-Identifier: ISC */
#include "sim/scenario/verbs_trust.h"

#include "sim/world/authorities.h"
#include "sim/world/hubs.h"
#include "sim/world/report.h"

#include <string.h>

typedef struct scenario scn;
typedef const struct scenario_value value;

/* The authority that was named; the cluster's own if none was. */
static uint32_t named(scn *s, value *v)
{
	const uint32_t a = v->given ? cluster_authority_find(s->cluster, v->word) : CLUSTER_ROOT;

	CLUSTER_CHECK(s->cluster, a != CLUSTER_ANY, "unknown authority %s", v->word);
	return a;
}

static void need_none(scn *s, const char *name)
{
	CLUSTER_CHECK(s->cluster, cluster_authority_find(s->cluster, name) == CLUSTER_ANY,
		      "authority %s already exists", name);
}

void scenario_run_authority(scn *s, value *v)
{
	need_none(s, v[0].word);
	(void)cluster_authority_add(s->cluster, v[0].word, v[1].word, named(s, &v[2]));
}

static void admit(scn *s, uint32_t host, uint32_t authority)
{
	CLUSTER_CHECK(s->cluster, s->cluster->nodes[host].starts == 0,
		      "%s has already started; admit it before its first start",
		      s->cluster->nodes[host].name);
	cluster_admit(s->cluster, host, authority);
}

void scenario_run_admit(scn *s, value *v)
{
	uint32_t i;

	for (i = 0; i < v[0].host_count; i++)
		admit(s, v[0].hosts[i], named(s, &v[1]));
}

/* Each of them, a00 and so on, may admit the hosts of its share and no others. */
void scenario_run_share(scn *s, value *v)
{
	const uint32_t count = v[0].host_count, shares = (uint32_t)v[1].number;
	uint32_t k, i;

	CLUSTER_CHECK(s->cluster, v[1].number > 0 && v[1].number < CLUSTER_AUTHORITIES_MAX,
		      "expected 1 to %d authorities", CLUSTER_AUTHORITIES_MAX - 1);
	for (k = 0; k < shares; k++) {
		const uint32_t from = k * count / shares, to = (k + 1) * count / shares;
		char name[16], names[KITH_SCOPE_NAME_MAX + 1] = "";
		size_t len = 0;
		uint32_t a;

		for (i = from; i < to; i++) {
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%s", i > from ? " " : "",
						s->cluster->nodes[v[0].hosts[i]].name);
			CLUSTER_CHECK(s->cluster, len < sizeof(names), "the share has too many hosts");
		}
		snprintf(name, sizeof(name), "a%02u", k);
		need_none(s, name);
		a = cluster_authority_add(s->cluster, name, names, CLUSTER_ROOT);
		for (i = from; i < to; i++)
			admit(s, v[0].hosts[i], a);
	}
}

static void need(scn *s, uint32_t host)
{
	CLUSTER_CHECK(s->cluster, cluster_is_running(s->cluster, host), "%s is not running",
		      s->cluster->nodes[host].name);
}

static void done(scn *s, uint32_t host, int err)
{
	CLUSTER_CHECK(s->cluster, err == 0, "%s: %s", s->cluster->nodes[host].name, kith_strerror(err));
}

void scenario_run_vouch(scn *s, value *v)
{
	const uint32_t who = named(s, &v[0]);
	const uint32_t by = v[2].given ? named(s, &v[2]) : s->cluster->authorities[who].under;
	uint32_t i;

	for (i = 0; i < v[1].host_count; i++) {
		need(s, v[1].hosts[i]);
		done(s, v[1].hosts[i], cluster_vouch(s->cluster, v[1].hosts[i], who, by));
	}
}

void scenario_run_revoke(scn *s, value *v)
{
	uint32_t i;

	for (i = 0; i < v[1].host_count; i++) {
		need(s, v[1].hosts[i]);
		done(s, v[1].hosts[i], cluster_revoke_by(s->cluster, v[1].hosts[i], v[0].hosts[0],
							 named(s, &v[2])));
	}
}

void scenario_run_retire(scn *s, value *v)
{
	const uint32_t who = named(s, &v[0]), by = named(s, &v[2]);
	const uint32_t heir = v[3].given ? named(s, &v[3]) : CLUSTER_ANY;
	uint32_t i;

	for (i = 0; i < v[1].host_count; i++) {
		need(s, v[1].hosts[i]);
		done(s, v[1].hosts[i], cluster_retire(s->cluster, v[1].hosts[i], who, by, heir));
	}
}

enum { HUBS_MAX = 16 }; /* their names fit in a list */

void scenario_run_convert(scn *s, value *v)
{
	struct cluster *c = s->cluster;
	const uint32_t entry = v[0].hosts[0];
	uint64_t hubs = 0;

	need(s, entry);
	CLUSTER_CHECK(c, !c->opts.is_mesh_partial, "the mesh is partial already");
	CLUSTER_CHECK(c, v[1].host_count <= HUBS_MAX, "expected at most %d hubs", HUBS_MAX);
	for (uint32_t i = 0; i < v[1].host_count; i++) {
		CLUSTER_CHECK(c, v[1].hosts[i] < CLUSTER_SEEDS_MAX,
			      "%s cannot be a hub: use one of the first %d hosts",
			      c->nodes[v[1].hosts[i]].name, CLUSTER_SEEDS_MAX);
		hubs |= UINT64_C(1) << v[1].hosts[i];
	}
	cluster_sign_conversion(c, hubs);
	done(s, entry, cluster_publish_hubs(c, entry));
}
