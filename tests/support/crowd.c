/* SPDX-License-Identifier: ISC */
/*
 * crowd AUTHORITY STATE MEMBERS SERVICES [PORT [passive [NAME [varied]]]]
 *
 * Writes into the state directory of a kithd that is not running what it would have kept of a cluster with
 * so many members, m1, m2, ..., who offer so many services, s1 to s1000 in turn. Each is a node of its own
 * that starts, signs and ends:
 *
 *	authority -> certificate -> node -> its records -> the node of the state directory -> `kept`
 *
 * With a port they do not end but live on in this process, at 127.1.X.Y:PORT each, and it says "ready":
 * they probe and answer as any others do, but seldom, and by UDP alone, so that a thousand find room on a
 * part of one core. Passive ones only answer, and do not know each other, so that ten thousand fit.
 * With a NAME, each member also offers a service of that name. Varied ones differ in weight and in the tags
 * t0 to t7, and a twentieth each is drained, warns or has port 81 instead of 80.
 */
#include "core/node/share.h"
#include "files/authority.h"
#include "files/kept.h"
#include "host/clock.h"
#include "support/crowd_silence.h"
#include <arpa/inet.h>
#include <kith/kith.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

enum { NAMES = 1000, USUAL_PORT = 5484, TICK_MS = 2, SLOWER = 20, LIFE_S = 90 * 86400 };
enum { MEMBERS_MAX = 1 << 18 };

struct member {
	struct kith_node *node;
	int fd;
};

static struct {
	struct kith_authority_file authority;
	struct kith_idfile id; /* of the state directory */
	struct kith_pool *pool;
	uint16_t port;
	bool is_passive, is_varied;
	const char *common; /* the service that every member offers, or NULL */
} crowd;

static void need(bool is_true, const char *what)
{
	if (is_true)
		return;
	fprintf(stderr, "crowd: %s\n", what);
	exit(1);
}

/* --- one node -------------------------------------------------------------------------------- */

static struct kith_addr addr_of(uint32_t i)
{
	return (struct kith_addr){.ip = {127, 1, (uint8_t)(i >> 8), (uint8_t)i}, .port = crowd.port,
				  .family = 4};
}

static struct sockaddr_in sockaddr_of(const struct kith_addr *a)
{
	struct sockaddr_in s = {.sin_family = AF_INET, .sin_port = htons(a->port)};

	memcpy(&s.sin_addr, a->ip, 4);
	return s;
}

/* Does what a node wants done. Without a socket nobody is there to hear it. */
static void drain(struct member *m)
{
	struct kith_out out;

	while (kith_node_next(m->node, &out)) {
		const struct sockaddr_in to = sockaddr_of(&out.addr);

		if (out.kind == KITH_OUT_DATAGRAM && m->fd >= 0)
			(void)!sendto(m->fd, out.data, out.len, MSG_DONTWAIT, (const void *)&to, sizeof to);
		else if (out.kind == KITH_OUT_CONNECT)
			kith_node_stream(m->node, kith_clock_now(), out.stream, KITH_STREAM_REFUSED, NULL);
		else if (out.kind == KITH_OUT_PERSIST)
			kith_node_persisted(m->node, kith_clock_now(), out.token);
	}
}

static void begin(struct member *m, struct kith_config *c)
{
	m->fd = -1;
	c->cluster = crowd.id.cluster;
	need(kith_identity_public(crowd.authority.seed, c->authorities[0], NULL) == 0, "the authority's key");
	c->authority_count = 1;
	memcpy(c->cluster_keys, crowd.id.cluster_keys, sizeof c->cluster_keys);
	c->cluster_key_count = crowd.id.cluster_key_count;
	kith_clock_entropy(c->secret_seed, sizeof c->secret_seed);
	kith_clock_entropy(c->choice_seed, sizeof c->choice_seed);
	c->addr_count = 1;
	need(kith_node_new(&m->node, c, kith_clock_now(), kith_clock_unix_ms()) == 0, "a node");
	kith_core_share(m->node, crowd.pool);
}

static void offer(struct member *m, uint32_t k)
{
	struct kith_service_def def = {.port = (uint16_t)(10000 + k), .weight = 1};
	char name[16], id[16];

	snprintf(name, sizeof name, "s%u", k % NAMES + 1);
	snprintf(id, sizeof id, "%u", k);
	def.name = name;
	def.id = id;
	need(kith_node_service_put(m->node, kith_clock_now(), &def) == 0, "a service");
}

static void offer_common(struct member *m)
{
	struct kith_service_def def = {.name = crowd.common, .port = 80, .weight = 1};
	uint8_t tags[1 + 8 * 3] = {0x90};

	if (crowd.is_varied) {
		const long oddity = lrand48() % 20, tag_bits = lrand48();

		def.weight = (uint16_t)(lrand48() % 100);
		def.maintenance = oddity == 0;
		def.health = oddity == 1 ? KITH_SERVICE_WARNING : KITH_SERVICE_PASSING;
		def.port += oddity == 2;
		for (uint8_t tag = 0; tag < 8; tag++)
			if ((tag_bits >> tag & 1) != 0)
				memcpy(tags + 1 + 3 * (tags[0]++ & 15),
				       (uint8_t[]){0xa2, 't', '0' + tag}, 3);
		def.tags = (struct kith_bytes){tags, 1 + 3 * (tags[0] & 15u)};
	}
	need(kith_node_service_put(m->node, kith_clock_now(), &def) == 0, "a service");
}

/* Member i of so many, with its share of the services. */
static void begin_member(struct member *m, uint32_t i, uint32_t members, uint32_t services)
{
	struct kith_certificate cert = {.rights = KITH_RIGHT_SERVICE, .roles = "*"};
	uint8_t bytes[KITH_CERTIFICATE_MAX];
	struct kith_config c;
	size_t len = sizeof bytes;
	uint32_t k;

	kith_config_init(&c, KITH_PROFILE_LAN);
	kith_clock_entropy(c.identity_seed, sizeof c.identity_seed);
	cert.serial = (uint64_t)kith_clock_unix_ms();
	cert.not_after = (uint32_t)(kith_clock_unix_ms() / 1000 + LIFE_S);
	snprintf(cert.name, sizeof cert.name, "m%u", i);
	need(kith_identity_public(c.identity_seed, cert.identity, NULL) == 0 &&
		     kith_certificate_sign(&cert, crowd.authority.seed, crowd.id.cluster, bytes, &len) == 0,
	     "a certificate");
	c.certificate = (struct kith_bytes){bytes, len};
	c.addrs[0] = addr_of(i);
	c.timing.period *= SLOWER;
	begin(m, &c);
	for (k = 0; k < services; k++)
		if ((k + k / NAMES) % members == i - 1) /* those of one name are at different ones */
			offer(m, k);
	if (crowd.common != NULL)
		offer_common(m);
	drain(m);
}

static void meet(struct member *m, struct member *other)
{
	kith_core_meet(m->node, kith_clock_now(), other->node);
	drain(m);
}

/* --- what is kept ---------------------------------------------------------------------------- */

static void begin_host(struct member *host, const char *directory)
{
	struct kith_report r = {0};
	struct kith_state state;
	struct kith_config c;
	char path[KITH_PATH_MAX];

	need(kith_state_open(&state, directory, &r) == KITH_FILE_OK &&
		     kith_idfile_read(kith_state_path(&state, KITH_STATE_JOIN, path), &crowd.id, &r) ==
			     KITH_FILE_OK &&
		     kith_state_identity_read(&state, crowd.id.identity, &r) == KITH_FILE_OK,
	     kith_report_text(&r));
	kith_config_init(&c, KITH_PROFILE_LAN);
	memcpy(c.identity_seed, crowd.id.identity, sizeof c.identity_seed);
	c.certificate = (struct kith_bytes){crowd.id.certificate, crowd.id.certificate_len};
	c.addrs[0] = addr_of(0);
	c.max_members = MEMBERS_MAX;
	begin(host, &c);
	drain(host);
	kith_state_close(&state);
}

static void write_kept(struct member *host, const char *directory)
{
	struct kith_kept_batch b = {.bytes = NULL};
	struct kith_report r = {0};
	struct kith_bytes entry;
	char path[KITH_PATH_MAX];

	kith_node_set_ready(host->node, KITH_READY_YES);
	kith_node_keep_all(host->node);
	while (kith_node_keep(host->node, &entry))
		need(kith_kept_add(&b, entry), "out of memory");
	snprintf(path, sizeof path, "%s/%s", directory, KITH_STATE_KEPT);
	need(kith_kept_write(path, KITH_KEPT_NODE, &b, &r) == KITH_FILE_OK, kith_report_text(&r));
	kith_kept_batch_free(&b);
}

/* --- life ------------------------------------------------------------------------------------ */

static void listen_at(struct member *m, uint32_t i, int all)
{
	struct epoll_event e = {.events = EPOLLIN, .data.ptr = m};
	const struct kith_addr addr = addr_of(i);
	const struct sockaddr_in at = sockaddr_of(&addr);

	/* Nobody reads what comes by TCP, but a refusal would say that nobody is there. */
	if (!crowd.is_passive) {
		const int silent = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

		need(silent >= 0 && bind(silent, (const void *)&at, sizeof at) == 0 &&
			     listen(silent, 1) == 0,
		     "no socket for each; is the port in use?");
	}
	m->fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	need(m->fd >= 0 && bind(m->fd, (const void *)&at, sizeof at) == 0 &&
		     epoll_ctl(all, EPOLL_CTL_ADD, m->fd, &e) == 0,
	     "no socket for each; is the port in use?");
}

static void read_all(struct member *m)
{
	uint8_t data[1536];
	struct sockaddr_in from;
	socklen_t size = sizeof from;
	ssize_t len;

	while ((len = recvfrom(m->fd, data, sizeof data, MSG_DONTWAIT, (void *)&from, &size)) >= 0) {
		struct kith_addr addr = {.port = ntohs(from.sin_port), .family = 4};

		memcpy(addr.ip, &from.sin_addr, 4);
		kith_node_datagram(m->node, kith_clock_now(), &addr, data, (size_t)len);
	}
	drain(m);
}

static void live(struct member *all, uint32_t count)
{
	const rlim_t needed = (crowd.is_passive ? count : 2 * count) + 64;
	const struct rlimit files = {needed, needed};
	const int sockets = epoll_create1(EPOLL_CLOEXEC);
	struct epoll_event ready[256];
	uint32_t k;
	int n, i;

	need(sockets >= 0 && setrlimit(RLIMIT_NOFILE, &files) == 0, "no room for so many sockets");
	for (k = 0; k < count; k++)
		listen_at(&all[k], k + 1, sockets);
	puts("ready");
	fflush(stdout);
	for (;;) {
		const kith_us now = kith_clock_now();

		for (k = 0; k < count && !crowd.is_passive; k++)
			if (kith_node_deadline(all[k].node) <= now) {
				kith_node_tick(all[k].node, now);
				drain(&all[k]);
			}
		n = epoll_wait(sockets, ready, sizeof ready / sizeof *ready,
			       crowd.is_passive ? -1 : TICK_MS);
		for (i = 0; i < n; i++)
			read_all(ready[i].data.ptr);
	}
}

/* Each known to the host of the state directory; in `all`, unless that is NULL, they know each other. */
static void gather(struct member *host, struct member *all, uint32_t members, uint32_t services)
{
	struct member one;
	uint32_t i;

	for (i = 0; i < members; i++) {
		struct member *m = all != NULL ? &all[i] : &one;

		begin_member(m, i + 1, members, services);
		meet(host, m);
		if (all == NULL)
			kith_node_free(&m->node);
		else if (i > 0 && !crowd.is_passive)
			meet(&all[0], m);
	}
	for (i = 0; all != NULL && i < members; i++) {
		if (i > 0 && !crowd.is_passive)
			meet(&all[i], &all[0]);
		crowd_silence(all[i].node);
	}
}

int main(int argc, char **argv)
{
	const uint64_t key[2] = {1, 2};
	struct kith_report r = {0};
	struct member host, *all = NULL;
	uint32_t members, services;

	crowd.is_passive = argc >= 7 && argc <= 9 && strcmp(argv[6], "passive") == 0;
	crowd.common = argc >= 8 ? argv[7] : NULL;
	crowd.is_varied = argc == 9 && strcmp(argv[8], "varied") == 0;
	need(argc == 5 || argc == 6 || crowd.is_passive,
	     "usage: crowd AUTHORITY STATE MEMBERS SERVICES [PORT [passive [NAME [varied]]]]");
	members = (uint32_t)strtoul(argv[3], NULL, 10);
	services = (uint32_t)strtoul(argv[4], NULL, 10);
	crowd.port = argc >= 6 ? (uint16_t)strtoul(argv[5], NULL, 10) : USUAL_PORT;
	need(kith_authority_read(argv[1], &crowd.authority, &r) == KITH_FILE_OK, kith_report_text(&r));
	need(kith_pool_new(&crowd.pool, key) == 0, "out of memory");
	if (argc >= 6)
		need((all = calloc(members, sizeof *all)) != NULL, "out of memory");
	begin_host(&host, argv[2]);
	gather(&host, all, members, services);
	write_kept(&host, argv[2]);
	kith_node_free(&host.node);
	if (all != NULL)
		live(all, members);
	kith_pool_free(&crowd.pool);
	return 0;
}
