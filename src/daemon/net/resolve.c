/* SPDX-License-Identifier: ISC */
#include "daemon/net/resolve.h"
#include "base/addr.h"
#include "base/rng.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#define CARES_NO_DEPRECATED /* the newer calls are missing in c-ares 1.16 */
#include <ares.h>
#include <ev.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#ifndef ARES_OPT_QUERY_CACHE
#define ARES_OPT_QUERY_CACHE (1 << 21)
#endif

enum {
	SOCKETS_MAX = 64,
	TARGETS_MAX = 8, /* hosts of one SRV answer that are asked for */
	TIMEOUT_MS = 2000,
	TRIES = 2,
	CLASS_IN = 1, TYPE_SRV = 33 /* RFC 1035, RFC 2782 */
};

struct kith_resolver {
	struct ev_loop *loop; /* borrowed */
	ares_channel channel;
	ev_timer timer;
	ev_io sockets[SOCKETS_MAX]; /* fd -1: free */
	unsigned asked;       /* questions under way */
	kith_us stale_since;  /* the channel has outdated settings; KITH_NEVER: it has not */
	struct stat settings; /* of resolv.conf, when it was last examined */
	struct kith_rng rng;
	bool is_ending;
};

/* One question of ours: one lookup, or one for SRV and then one for each target. */
struct question {
	struct kith_resolver *resolver;
	kith_resolved_f on_resolved;
	void *ctx;
	uint64_t ticket;
	uint16_t port;
	unsigned pending;
	int status; /* of the last lookup that failed */
	struct kith_addr addrs[KITH_RESOLVED_MAX];
	size_t count;
	uint32_t found; /* addresses in all; addrs is a random sample of a longer answer */
};

struct lookup {
	struct question *question;
	uint16_t port;
};

/* --- the loop -------------------------------------------------------------------------------- */

/* c-ares changes its mind with every call, so this follows every call. */
static void set_timer(struct kith_resolver *r)
{
	struct timeval most = {.tv_sec = 60}, next, *wait;

	ev_timer_stop(r->loop, &r->timer);
	if (r->asked == 0)
		return;
	wait = ares_timeout(r->channel, &most, &next);
	ev_timer_set(&r->timer, (double)wait->tv_sec + (double)wait->tv_usec / 1e6, 0.);
	ev_timer_start(r->loop, &r->timer);
}

static void on_socket(struct ev_loop *loop, ev_io *io, int events)
{
	struct kith_resolver *r = io->data;

	(void)loop;
	ares_process_fd(r->channel, (events & EV_READ) ? io->fd : ARES_SOCKET_BAD,
			(events & EV_WRITE) ? io->fd : ARES_SOCKET_BAD);
	set_timer(r);
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_resolver *r = timer->data;

	(void)loop;
	(void)events;
	ares_process_fd(r->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
	set_timer(r);
}

static ev_io *find_socket(struct kith_resolver *r, int fd)
{
	for (int i = 0; i < SOCKETS_MAX; i++)
		if (r->sockets[i].fd == fd)
			return &r->sockets[i];
	return NULL;
}

static void on_state(void *ctx, ares_socket_t fd, int readable, int writable)
{
	struct kith_resolver *r = ctx;
	ev_io *s = find_socket(r, fd);
	int events = (readable ? EV_READ : 0) | (writable ? EV_WRITE : 0);

	if (s == NULL)
		s = events != 0 ? find_socket(r, -1) : NULL;
	if (s == NULL)
		return; /* the question times out: more sockets than name servers and tries need */
	ev_io_stop(r->loop, s);
	ev_io_set(s, events != 0 ? fd : -1, events);
	if (events != 0)
		ev_io_start(r->loop, s);
}

static bool make_channel(struct kith_resolver *r)
{
	/* Newer c-ares caches answers for up to an hour unless qcache_max_ttl is 0.
	 * The library may be newer than its header, so zeros stand in for the later fields.
	 * An older library ignores the option. */
	struct {
		struct ares_options known;
		void *later[32];
	} o;

	memset(&o, 0, sizeof o);
	o.known.timeout = TIMEOUT_MS;
	o.known.tries = TRIES;
	o.known.sock_state_cb = on_state;
	o.known.sock_state_cb_data = r;
	return ares_init_options(&r->channel, &o.known,
				 ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB |
					 ARES_OPT_QUERY_CACHE) == ARES_SUCCESS;
}

/* Ends every lookup. c-ares 1.17 frees a lookup of both families twice unless it is cancelled first. */
static void destroy_channel(ares_channel channel)
{
	ares_cancel(channel);
	ares_destroy(channel);
}

/* Returns whether resolv.conf was written, replaced, created or removed since the last call. */
static bool settings_changed(struct kith_resolver *r)
{
	const struct stat before = r->settings;

	if (stat("/etc/resolv.conf", &r->settings) != 0)
		r->settings = (struct stat){0};
	return r->settings.st_ino != before.st_ino || r->settings.st_size != before.st_size ||
	       r->settings.st_ctim.tv_sec != before.st_ctim.tv_sec ||
	       r->settings.st_ctim.tv_nsec != before.st_ctim.tv_nsec;
}

/* c-ares reads the settings once for each channel. Lookups under way get time to end, but with a dead
 * name server they can overlap for ever, and then they are cancelled. */
static void follow_settings(struct kith_resolver *r)
{
	ares_channel old = r->channel;

	if (settings_changed(r))
		kith_resolver_reload(r);
	if (r->stale_since == KITH_NEVER ||
	    (r->asked > 0 && kith_clock_now() - r->stale_since < TIMEOUT_MS * KITH_MS))
		return;
	if (!make_channel(r)) {
		r->channel = old;
		return;
	}
	r->stale_since = KITH_NEVER;
	destroy_channel(old);
}

/* --- questions ------------------------------------------------------------------------------- */

static void finish(struct question *q)
{
	const char *why = q->count > 0 ? "" : q->status != ARES_SUCCESS ? ares_strerror(q->status)
									: "the name has no address";

	q->resolver->asked--;
	if (!q->resolver->is_ending)
		q->on_resolved(q->ctx, q->ticket, q->addrs, q->count, why);
	free(q);
}

static void end_lookup(struct lookup *l, int status)
{
	struct question *q = l->question;

	free(l);
	if (status != ARES_SUCCESS)
		q->status = status;
	if (--q->pending == 0)
		finish(q);
}

static void add_addr(struct question *q, const struct sockaddr *from, socklen_t len, uint16_t port)
{
	struct sockaddr_storage s = {0};
	struct kith_addr a;
	size_t at;

	if (len > sizeof s)
		return;
	memcpy(&s, from, len);
	a = kith_sockaddr_read(&s);
	a.port = port;
	if (!kith_addr_is_usable(&a))
		return;
	q->found++;
	at = q->count < KITH_RESOLVED_MAX ? q->count++ : kith_rng_below(&q->resolver->rng, q->found);
	if (at < KITH_RESOLVED_MAX)
		q->addrs[at] = a;
}

static void on_addrs(void *ctx, int status, int timeouts, struct ares_addrinfo *found)
{
	struct lookup *l = ctx;

	(void)timeouts;
	if (status == ARES_SUCCESS && found != NULL)
		for (struct ares_addrinfo_node *n = found->nodes; n != NULL; n = n->ai_next)
			add_addr(l->question, n->ai_addr, n->ai_addrlen, l->port);
	if (found != NULL)
		ares_freeaddrinfo(found);
	end_lookup(l, status);
}

static struct lookup *new_lookup(struct question *q, uint16_t port)
{
	struct lookup *l = calloc(1, sizeof *l);

	if (l == NULL) {
		q->status = ARES_ENOMEM;
		return NULL;
	}
	*l = (struct lookup){q, port};
	q->pending++;
	return l;
}

static void look_up_host(struct question *q, const char *host, uint16_t port)
{
	static const struct ares_addrinfo_hints hints = {
		.ai_flags = ARES_AI_NOSORT, .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
	struct lookup *l = new_lookup(q, port);

	if (l != NULL)
		ares_getaddrinfo(q->resolver->channel, host, NULL, &hints, on_addrs, l);
}

/* A target is absolute: with a search domain appended it could name another host. */
static void look_up_target(struct question *q, const struct ares_srv_reply *s)
{
	char name[NI_MAXHOST];

	if (*s->host != '\0' && (size_t)snprintf(name, sizeof name, "%s.", s->host) < sizeof name)
		look_up_host(q, name, s->port);
}

static void on_services(void *ctx, int status, int timeouts, unsigned char *buf, int len)
{
	struct lookup *l = ctx;
	struct ares_srv_reply *all = NULL;
	uint32_t left = 0, wanted = TARGETS_MAX;

	(void)timeouts;
	if (status == ARES_SUCCESS)
		status = ares_parse_srv_reply(buf, len, &all);
	for (struct ares_srv_reply *s = all; s != NULL; s = s->next)
		left++;
	/* A random sample, so that repeated lookups reach every target. */
	for (struct ares_srv_reply *s = all; s != NULL; s = s->next, left--)
		if (s->port != 0 && kith_rng_below(&l->question->resolver->rng, left) < wanted) {
			wanted--;
			look_up_target(l->question, s);
		}
	if (all != NULL)
		ares_free_data(all);
	end_lookup(l, status);
}

static void look_up_services(struct question *q, const char *name)
{
	struct lookup *l = new_lookup(q, 0);

	if (l != NULL)
		ares_search(q->resolver->channel, name, CLASS_IN, TYPE_SRV, on_services, l);
}

void kith_resolver_ask(struct kith_resolver *r, const char *host, uint16_t port,
		       kith_resolved_f on_resolved, void *ctx, uint64_t ticket)
{
	struct question *q = calloc(1, sizeof *q);

	if (q == NULL) {
		on_resolved(ctx, ticket, NULL, 0, "out of memory");
		return;
	}
	follow_settings(r);
	*q = (struct question){.resolver = r, .on_resolved = on_resolved, .ctx = ctx,
			       .ticket = ticket, .port = port};
	r->asked++;
	/* Answers may come within the call: our own share keeps the question alive until then. */
	q->pending = 1;
	if (*host == '_')
		look_up_services(q, host);
	else
		look_up_host(q, host, port);
	if (--q->pending == 0)
		finish(q);
	set_timer(r);
}

const char *kith_resolver_version(void)
{
	static const char version[] = "c-ares " ARES_VERSION_STR;

	return version;
}

/* --- life ------------------------------------------------------------------------------------ */

struct kith_resolver *kith_resolver_new(struct ev_loop *loop)
{
	struct kith_resolver *r = calloc(1, sizeof *r);
	uint8_t entropy[16];

	if (r == NULL)
		return NULL;
	r->loop = loop;
	r->stale_since = KITH_NEVER;
	(void)settings_changed(r);
	kith_clock_entropy(entropy, sizeof entropy);
	kith_rng_init(&r->rng, entropy);
	for (int i = 0; i < SOCKETS_MAX; i++) {
		ev_io_init(&r->sockets[i], on_socket, -1, 0);
		r->sockets[i].data = r;
	}
	ev_init(&r->timer, on_timer);
	r->timer.data = r;
	if (ares_library_init(ARES_LIB_INIT_ALL) != ARES_SUCCESS) {
		free(r);
		return NULL;
	}
	if (!make_channel(r)) {
		ares_library_cleanup();
		free(r);
		return NULL;
	}
	return r;
}

void kith_resolver_free(struct kith_resolver **resolver)
{
	struct kith_resolver *r = *resolver;

	if (r == NULL)
		return;
	r->is_ending = true;
	destroy_channel(r->channel);
	ev_timer_stop(r->loop, &r->timer);
	for (int i = 0; i < SOCKETS_MAX; i++)
		ev_io_stop(r->loop, &r->sockets[i]);
	ares_library_cleanup();
	free(r);
	*resolver = NULL;
}

void kith_resolver_reload(struct kith_resolver *r)
{
	if (r->stale_since == KITH_NEVER)
		r->stale_since = kith_clock_now();
}
