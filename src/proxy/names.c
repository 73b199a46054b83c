/* SPDX-License-Identifier: ISC */
#include "proxy/names.h"
#include "base/addr.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include "program/say.h"
#include "proxy/work.h"

#include <ev.h>
#include <netdb.h>

#define REFRESH_US (30 * KITH_SECOND)
#define RETRY_US (2 * KITH_SECOND)

enum { LOOKUPS_MAX = 8 };

struct addrs {
	struct kith_addr all[KITH_UPSTREAM_ADDRS_MAX];
	size_t count;
};

struct name {
	UT_hash_handle hh;
	struct addrs known;
	struct addrs found; /* belongs to the thread while it runs */
	bool is_running, is_used;
	kith_us due;
	uint32_t said;
	char text[];
};

static struct {
	struct name *all;
	size_t running;
	ev_timer timer;
	kith_us census_at;
	bool has_changed;
	void (*on_change)(void);
} names;

static void resolve(void *ctx)
{
	struct name *n = ctx;
	struct addrinfo *list;

	n->found = (struct addrs){};
	if (getaddrinfo(n->text, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list) != 0)
		return;
	for (const struct addrinfo *i = list; i != NULL && n->found.count < KITH_UPSTREAM_ADDRS_MAX;
	     i = i->ai_next) {
		struct sockaddr_storage s = {};

		memcpy(&s, i->ai_addr, i->ai_addrlen);
		n->found.all[n->found.count++] = kith_sockaddr_read(&s);
	}
	freeaddrinfo(list);
}

static void wake_in(ev_tstamp seconds)
{
	ev_timer_stop(EV_DEFAULT_UC, &names.timer);
	ev_timer_set(&names.timer, seconds, 0.);
	ev_timer_start(EV_DEFAULT_UC, &names.timer);
}

/* After a failure, the former addresses stay. */
static void on_resolved(void *ctx)
{
	struct name *n = ctx;

	n->is_running = false;
	names.running--;
	n->due = kith_clock_now() + (n->found.count > 0 ? REFRESH_US : RETRY_US);
	if (n->found.count == 0) {
		kith_say_once(&n->said, "the host name %s has no address; check the resolver",
			      n->text);
	} else if (!kith_addrs_eq(n->found.all, n->found.count, n->known.all, n->known.count)) {
		n->known = n->found;
		names.has_changed = true;
	}
	wake_in(0.);
}

static void on_timer(struct ev_loop *, ev_timer *, int)
{
	const kith_us now = kith_clock_now();
	struct name *n, *next;

	if (names.has_changed || now >= names.census_at) {
		HASH_ITER(hh, names.all, n, next)
		n->is_used = false;
		names.has_changed = false;
		names.census_at = now + REFRESH_US;
		names.on_change();
	}
	HASH_ITER(hh, names.all, n, next)
	{
		if (!n->is_running && !n->is_used) {
			HASH_DEL(names.all, n);
			free(n);
		} else if (!n->is_running && now >= n->due && names.running < LOOKUPS_MAX) {
			n->is_running = true;
			names.running++;
			kith_work(resolve, on_resolved, n);
		}
	}
	if (names.all != NULL)
		wake_in(1.);
}

void kith_names_init(void (*on_change)(void))
{
	names.on_change = on_change;
	ev_init(&names.timer, on_timer);
}

static const struct addrs *look_up(const char *host)
{
	struct name *n;

	HASH_FIND_STR(names.all, host, n);
	if (n == NULL) {
		n = kith_new_or_exit(sizeof(*n) + strlen(host) + 1);
		memcpy(n->text, host, strlen(host) + 1);
		HASH_ADD_KEYPTR(hh, names.all, n->text, strlen(host), n);
		wake_in(0.);
	}
	n->is_used = true;
	return &n->known;
}

void kith_names_add(struct kith_choice_row *row, const char *host, uint16_t port)
{
	struct addrs literal = {.count = 1};
	const struct addrs *addrs =
		kith_addr_scan(host, 0, literal.all) == 0 ? &literal : look_up(host);

	for (size_t i = 0; i < addrs->count && row->addr_count < KITH_UPSTREAM_ADDRS_MAX; i++) {
		struct kith_addr a = addrs->all[i];

		a.port = port;
		if (!kith_addr_is_among(&a, row->addrs, row->addr_count))
			row->addrs[row->addr_count++] = a;
	}
}
