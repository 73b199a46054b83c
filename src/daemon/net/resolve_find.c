/* SPDX-License-Identifier: ISC */
#include "daemon/net/resolve_find.h"
#include <netdb.h>
#include <resolv.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	TIMEOUT_S = 2,
	TRIES = 2,
	TARGETS_MAX = 8,
	SRV_PORT_AT = 4, /* RFC 2782 */
	SRV_TARGET_AT = 6
};

struct target {
	char host[NS_MAXCDNAME + 1];
	uint16_t port;
};

#ifdef __GLIBC__

/* glibc waits 5 s before it asks the next server, which would fail a check. _res is per thread. */
static void set_timeouts(void)
{
	/* A reused stack has the last thread's values. glibc would take those for the settings of
	 * resolv.conf, and replace them when it reloads that file. */
	_res.retrans = _res.retry = 0;
	if (res_init() != 0)
		return;
	_res.retrans = TIMEOUT_S;
	_res.retry = TRIES;
}

static int search_srv(const char *name, uint8_t *reply)
{
	return res_search(name, ns_c_in, ns_t_srv, reply, NS_MAXMSG);
}

#else

/* musl asks all servers at once. */
static void set_timeouts(void)
{
}

/* musl's res_search() ignores the search list. */
static int search_srv(const char *name, uint8_t *reply)
{
	int len = res_query(name, ns_c_in, ns_t_srv, reply, NS_MAXMSG);
	FILE *conf = fopen(_PATH_RESCONF, "re");
	char line[2048], *rest;

	if (conf == NULL)
		return len;
	while (fgets(line, sizeof line, conf) != NULL) {
		const char *word = strtok_r(line, " \t\n", &rest);

		if (word == NULL || (strcmp(word, "search") != 0 && strcmp(word, "domain") != 0))
			continue;
		while (len < 0 && h_errno != TRY_AGAIN &&
		       (word = strtok_r(NULL, " \t\n", &rest)) != NULL)
			len = res_querydomain(name, word, ns_c_in, ns_t_srv, reply, NS_MAXMSG);
	}
	fclose(conf);
	return len;
}

#endif

void kith_find_host(const char *host, uint16_t port, struct kith_lookup_answer *answer)
{
	set_timeouts();
	kith_lookup_host(host, port, answer);
	if (answer->count == 0 && strcasecmp(host, "localhost") == 0) { /* no /etc/hosts */
		kith_lookup_host("127.0.0.1", port, answer);
		kith_lookup_host("::1", port, answer);
	}
}

static bool read_target(ns_msg *msg, int index, struct target *t)
{
	ns_rr rr;

	if (ns_parserr(msg, ns_s_an, index, &rr) != 0 || ns_rr_type(rr) != ns_t_srv ||
	    ns_rr_rdlen(rr) <= SRV_TARGET_AT ||
	    dn_expand(ns_msg_base(*msg), ns_msg_end(*msg), ns_rr_rdata(rr) + SRV_TARGET_AT, t->host,
		      sizeof t->host - 1) < 0 ||
	    *t->host == '\0')
		return false;
	/* A target is absolute: with a search domain appended it could name another host. */
	memcpy(t->host + strlen(t->host), ".", sizeof ".");
	t->port = (uint16_t)ns_get16(ns_rr_rdata(rr) + SRV_PORT_AT);
	return t->port != 0;
}

/* Takes a random sample, so that repeated lookups reach every target. Returns its size. */
static size_t find_targets(const char *name, struct target *targets,
			   struct kith_lookup_answer *answer)
{
	uint8_t reply[NS_MAXMSG];
	const int len = search_srv(name, reply);
	size_t found = 0;
	ns_msg msg;

	kith_lookup_explain(answer, len < 0 && h_errno == TRY_AGAIN ? gai_strerror(EAI_AGAIN)
								    : "the name has no SRV target");
	if (len < 0 || ns_initparse(reply, len, &msg) != 0)
		return 0;
	for (int i = 0; i < ns_msg_count(msg, ns_s_an); i++) {
		struct target t;
		size_t at;

		if (!read_target(&msg, i, &t))
			continue;
		at = kith_lookup_slot(found++, TARGETS_MAX);
		if (at < TARGETS_MAX)
			targets[at] = t;
	}
	return found < TARGETS_MAX ? found : TARGETS_MAX;
}

void kith_find_srv(const char *host, uint16_t port, struct kith_lookup_answer *answer)
{
	struct target targets[TARGETS_MAX] = {0};
	struct kith_lookup_answer part;
	size_t count;
	int fds[2];

	(void)port;
	set_timeouts();
	count = find_targets(host, targets, answer);
	answer->is_shortage = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0;
	if (answer->is_shortage)
		return;
	for (const struct target *t = targets; t < targets + count; t++)
		if (kith_lookup_start(fds[1], kith_find_host, t->host, t->port, 0) != 0)
			answer->is_shortage = true;
	close(fds[1]); /* the input ends when the last thread closes its copy */
	while (recv(fds[0], &part, sizeof part, 0) == (ssize_t)sizeof part) {
		for (size_t i = 0; i < part.count; i++)
			kith_lookup_add(answer, part.addrs[i]);
		kith_lookup_explain(answer, part.why);
		answer->is_shortage |= part.is_shortage;
	}
	close(fds[0]);
}
