/* SPDX-License-Identifier: ISC */
/*
 * libnss_kith.so.2: getaddrinfo(3) and its kin find the names of the cluster, with "kith" in the line
 * "hosts" of nsswitch.conf(5) and nothing set up in any resolver.
 *
 *	glibc -> _nss_kith_gethostbyname*_r() -> is it ours? -> kithd's DNS, over a unix socket that
 *	everybody on this host may use -> addresses in glibc's buffer
 *
 * It is loaded into every program that looks up a name, also while the host boots: it asks about no other
 * name, starts nothing, allocates nothing, and gives up after a second.
 */
#include "nss/domains.h"
#include "nss/message.h"
#include "nss/order.h"

#include <errno.h>
#include <netdb.h>
#include <nss.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

enum { PATIENCE_MS = 1000, PREFIX = 2 }; /* for each of two answers; of DNS on a stream, RFC 1035 4.2.2 */

/* <nss.h> has types for these only since glibc 2.32. */
enum nss_status _nss_kith_gethostbyname4_r(const char *, struct gaih_addrtuple **, char *, size_t, int *,
					   int *, int32_t *);
enum nss_status _nss_kith_gethostbyname3_r(const char *, int, struct hostent *, char *, size_t, int *,
					   int *, int32_t *, char **);
enum nss_status _nss_kith_gethostbyname2_r(const char *, int, struct hostent *, char *, size_t, int *,
					   int *);
enum nss_status _nss_kith_gethostbyname_r(const char *, struct hostent *, char *, size_t, int *, int *);

/* --- asking kithd ---------------------------------------------------------------------------- */

static int64_t now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static int dial(void)
{
	const struct timeval patience = {.tv_sec = PATIENCE_MS / 1000};
	const struct sockaddr_un to = kith_nss_socket();
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) == 0 &&
	    connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0)
		return fd;
	close(fd);
	return -1;
}

/* Reads `len` bytes, or what comes in time, however often a signal of the program's interrupts it. */
static size_t read_up_to(int fd, uint8_t *out, size_t len, int64_t deadline_ms)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};
	int64_t left_ms;
	size_t at = 0;

	while (at < len && (left_ms = deadline_ms - now_ms()) > 0) {
		ssize_t got;

		if (poll(&p, 1, (int)left_ms) <= 0)
			continue;
		got = recv(fd, out + at, len - at, MSG_DONTWAIT);
		if (got <= 0)
			break;
		at += (size_t)got;
	}
	return at;
}

/* The addresses of 4 or 16 bytes. A connection each: of a long answer the rest is left unread.
 * SUCCESS means that the name exists; it may have no address of this length. */
static enum nss_status ask(const char *name, size_t addr_len, struct kith_nss_addrs *addrs)
{
	uint8_t query[PREFIX + KITH_NSS_QUERY_MAX], answer[KITH_NSS_ANSWER_MAX];
	const size_t query_len = kith_nss_ask(name, addr_len, query + PREFIX);
	const int64_t deadline_ms = now_ms() + PATIENCE_MS;
	size_t len = 0;
	int fd;

	addrs->count = 0;
	addrs->is_answered = addrs->is_choice = false;
	if (query_len == 0)
		return NSS_STATUS_NOTFOUND;
	fd = dial();
	if (fd < 0)
		return NSS_STATUS_TRYAGAIN;
	query[0] = (uint8_t)(query_len >> 8);
	query[1] = (uint8_t)query_len;
	if (send(fd, query, PREFIX + query_len, MSG_NOSIGNAL) == (ssize_t)(PREFIX + query_len) &&
	    read_up_to(fd, answer, PREFIX, deadline_ms) == PREFIX) {
		const size_t whole = (size_t)answer[0] << 8 | answer[1];

		len = read_up_to(fd, answer, whole < sizeof(answer) ? whole : sizeof(answer), deadline_ms);
	}
	close(fd);
	if (kith_nss_read(answer, len, addr_len, addrs))
		return NSS_STATUS_SUCCESS;
	addrs->is_answered = len > 0;
	return kith_nss_is_denial(answer, len) ? NSS_STATUS_NOTFOUND : NSS_STATUS_TRYAGAIN;
}

/* --- glibc's buffer -------------------------------------------------------------------------- */

struct room {
	char *at;
	size_t left;
};

/* Aligned for pointers. NULL: it is too small, and glibc comes again with a larger one. */
static void *take(struct room *r, size_t len)
{
	const size_t gap = -(uintptr_t)r->at % sizeof(void *);
	void *p;

	if (r->left < gap || r->left - gap < len)
		return NULL;
	p = r->at + gap;
	r->at += gap + len;
	r->left -= gap + len;
	return p;
}

static char *take_name(struct room *r, const char *name)
{
	const size_t len = strlen(name) + 1;
	char *p = take(r, len);

	return p != NULL ? memcpy(p, name, len) : NULL;
}

static enum nss_status too_small(int *error, int *h_error)
{
	*error = ERANGE;
	*h_error = NETDB_INTERNAL;
	return NSS_STATUS_TRYAGAIN;
}

static enum nss_status failed(enum nss_status status, int *error, int *h_error)
{
	if (status == NSS_STATUS_SUCCESS) { /* the name exists without an address */
		*error = ENOENT;
		*h_error = NO_DATA;
		return NSS_STATUS_NOTFOUND;
	}
	*error = status == NSS_STATUS_NOTFOUND ? ENOENT : EAGAIN;
	*h_error = status == NSS_STATUS_NOTFOUND ? HOST_NOT_FOUND : TRY_AGAIN;
	return status;
}

/* Another source has it. Only foreign names get UNAVAIL, so that [!UNAVAIL=return] behind kith in
 * nsswitch.conf keeps cluster names from every other source, also while kithd is slow or stopped. */
static enum nss_status not_ours(int *error, int *h_error)
{
	*error = ENOENT;
	*h_error = HOST_NOT_FOUND;
	return NSS_STATUS_UNAVAIL;
}

/* --- what glibc calls ------------------------------------------------------------------------ */

/* Fills the array from `t` on, and returns the next free element. */
static struct gaih_addrtuple *add(struct gaih_addrtuple *t, char *name, int family,
				  const struct kith_nss_addrs *addrs)
{
	for (size_t i = 0; i < addrs->count; i++, t++) {
		*t = (struct gaih_addrtuple){.next = t + 1, .name = name, .family = family};
		memcpy(t->addr, addrs->all[i], family == AF_INET ? 4 : 16);
	}
	return t;
}

/* Both families at once, for getaddrinfo(3). */
EXPORTED enum nss_status _nss_kith_gethostbyname4_r(const char *name, struct gaih_addrtuple **first,
						    char *buffer, size_t size, int *error, int *h_error,
						    int32_t *ttl)
{
	struct kith_nss_addrs six, four, mapped = {.count = 0};
	struct room room = {buffer, size};
	struct gaih_addrtuple *list, *end;
	enum nss_status status;
	char *copy;

	if (!kith_nss_takes(name))
		return not_ours(error, h_error);
	status = ask(name, 16, &six);
	/* A new kithd gives no empty answer, and may learn the name between the two queries. */
	if (status == NSS_STATUS_SUCCESS || status == NSS_STATUS_NOTFOUND)
		status = ask(name, 4, &four);
	else if (six.is_answered && ask(name, 4, &four) == NSS_STATUS_SUCCESS)
		status = ask(name, 16, &six);
	else
		return failed(status, error, h_error);
	if (six.count + four.count == 0)
		return failed(status, error, h_error);
	copy = take_name(&room, name);
	/* glibc's retry draws again, so the room must not depend on the draw. */
	list = take(&room, (six.count + four.count * (kith_nss_begins_with_six() ? 2 : 1)) * sizeof(*list));
	if (copy == NULL || list == NULL)
		return too_small(error, h_error);
	/* Only a cache asks for the TTL. nscd filters one list for all programs and families. */
	if (ttl == NULL)
		kith_nss_order(&six, &four, &mapped);
	end = add(list, copy, AF_INET6, &six);
	end = add(end, copy, AF_INET, &four);
	end = add(end, copy, AF_INET6, &mapped);
	end[-1].next = NULL;
	if (*first != NULL)
		**first = *list;
	else
		*first = list;
	if (ttl != NULL)
		*ttl = 0;
	return NSS_STATUS_SUCCESS;
}

EXPORTED enum nss_status _nss_kith_gethostbyname3_r(const char *name, int family, struct hostent *host,
						    char *buffer, size_t size, int *error, int *h_error,
						    int32_t *ttl, char **canonical)
{
	const size_t addr_len = family == AF_INET ? 4 : 16;
	struct room room = {buffer, size};
	struct kith_nss_addrs addrs, four, unused;
	enum nss_status status;
	char **list;

	if ((family != AF_INET && family != AF_INET6) || !kith_nss_takes(name))
		return not_ours(error, h_error);
	status = ask(name, addr_len, &addrs);
	/* The newest curl looks up each family alone. */
	if (family == AF_INET6 && addrs.is_choice && kith_nss_begins_with_six() &&
	    ask(name, 4, &four) == NSS_STATUS_SUCCESS)
		kith_nss_order(&addrs, &four, &unused);
	if (addrs.count == 0)
		return failed(status, error, h_error);
	/* One NULL ends the addresses, and is the list of aliases, too. */
	list = take(&room, (addrs.count + 1) * sizeof(*list));
	host->h_name = take_name(&room, name);
	for (size_t i = 0; i < addrs.count && list != NULL; i++) {
		list[i] = take(&room, addr_len);
		if (list[i] == NULL)
			return too_small(error, h_error);
		memcpy(list[i], addrs.all[i], addr_len);
	}
	if (list == NULL || host->h_name == NULL)
		return too_small(error, h_error);
	list[addrs.count] = NULL;
	host->h_aliases = list + addrs.count;
	host->h_addrtype = family;
	host->h_length = (int)addr_len;
	host->h_addr_list = list;
	if (ttl != NULL)
		*ttl = 0;
	if (canonical != NULL)
		*canonical = host->h_name;
	return NSS_STATUS_SUCCESS;
}

EXPORTED enum nss_status _nss_kith_gethostbyname2_r(const char *name, int family, struct hostent *host,
						    char *buffer, size_t size, int *error, int *h_error)
{
	return _nss_kith_gethostbyname3_r(name, family, host, buffer, size, error, h_error, NULL, NULL);
}

EXPORTED enum nss_status _nss_kith_gethostbyname_r(const char *name, struct hostent *host, char *buffer,
						   size_t size, int *error, int *h_error)
{
	return _nss_kith_gethostbyname3_r(name, AF_INET, host, buffer, size, error, h_error, NULL, NULL);
}
