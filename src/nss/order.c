/* SPDX-License-Identifier: ISC */
#include "nss/order.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* --- programs -------------------------------------------------------------------------------- */

enum habit { FOLLOWS_LIST, USES_ALL, BEGINS_WITH_SIX };

/* This table is closed. Give any other program's cure in the manual. */
static const struct {
	const char *name;
	enum habit habit;
} exceptions[] = {
	/* It makes each address a server, so the order is useless. With proxy_bind to an IPv4 address, it
	 * could not reach a mapped one. */
	{"nginx", USES_ALL},
	/* Release 8 tries IPv6 first, so the mapped addresses would get every call. */
	{"curl", BEGINS_WITH_SIX},
};

/* A name may go on, as in nginx-debug or in nginx's process title "nginx: master process". */
static enum habit habit(void)
{
	const char *program = program_invocation_name;
	const size_t word_len = strcspn(program, ":");
	const char *slash = memrchr(program, '/', word_len);
	const char *name = slash != NULL ? slash + 1 : program;
	const size_t len = strcspn(name, ":-");

	for (size_t i = 0; i < sizeof(exceptions) / sizeof(*exceptions); i++)
		if (strlen(exceptions[i].name) == len && memcmp(name, exceptions[i].name, len) == 0)
			return exceptions[i].habit;
	return FOLLOWS_LIST;
}

bool kith_nss_begins_with_six(void)
{
	return habit() == BEGINS_WITH_SIX;
}

/* --- ranks ----------------------------------------------------------------------------------- */

enum { NO_ROUTE = -1, OWN = 128 };

static void map(const uint8_t four[4], uint8_t six[16])
{
	memset(six, 0, 10);
	memset(six + 10, 0xFF, 2);
	memcpy(six + 12, four, 4);
}

/* Returns how many bits the address shares with the source that the kernel chooses. It sends nothing.
 * Unless `source` is NULL, it gets the last four bytes of that source. */
static int rank_six(int fd, const uint8_t six[16], uint8_t *source)
{
	static const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};
	struct sockaddr_in6 to = {.sin6_family = AF_INET6}, from = {};
	socklen_t len = sizeof(from);

	memcpy(&to.sin6_addr, six, 16);
	/* A socket keeps its source until it is disconnected. */
	if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) != 0 ||
	    getsockname(fd, (struct sockaddr *)&from, &len) != 0 ||
	    connect(fd, &nowhere, sizeof(nowhere)) != 0)
		return NO_ROUTE;
	if (source != NULL)
		memcpy(source, from.sin6_addr.s6_addr + 12, 4);
	for (int i = 0; i < 16; i++)
		if (from.sin6_addr.s6_addr[i] != six[i])
			return 8 * i +
			       __builtin_clzg((uint8_t)(from.sin6_addr.s6_addr[i] ^ six[i]));
	return OWN;
}

static int rank_four(int fd, const uint8_t four[4], uint8_t *source)
{
	uint8_t six[16];

	map(four, six);
	return rank_six(fd, six, source);
}

/*
 * Reads the shortest prefix of each source from netlink, as glibc may. Returns false if glibc goes
 * without them: netlink is forbidden, or the host has no IPv6 address besides loopback.
 * - The kernel lists IPv4 before IPv6, and each row begins with IFA_ADDRESS.
 * - On a point-to-point link, that is the peer's address, so glibc finds no subnet for the source.
 */
static bool read_subnets(uint8_t sources[][4], uint8_t *bits, size_t count)
{
	static const struct {
		struct nlmsghdr head;
		struct ifaddrmsg body;
	} request = {.head = {sizeof(request), RTM_GETADDR, NLM_F_REQUEST | NLM_F_DUMP, 0, 0}};
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	bool goes_on = fd >= 0 && send(fd, &request, sizeof(request), 0) > 0, has_six = false;
	struct nlmsghdr in[8192 / sizeof(struct nlmsghdr)];
	ssize_t len;

	while (goes_on && (len = recv(fd, in, sizeof(in), 0)) > 0)
		for (struct nlmsghdr *h = in; goes_on && NLMSG_OK(h, len); h = NLMSG_NEXT(h, len)) {
			const struct ifaddrmsg *m = NLMSG_DATA(h);
			const int family = h->nlmsg_type == RTM_NEWADDR ? m->ifa_family : AF_UNSPEC;
			const void *address = RTA_DATA(IFA_RTA(m));

			for (size_t i = 0; family == AF_INET && i < count; i++)
				if (memcmp(address, sources[i], 4) == 0 &&
				    (bits[i] == 0 || m->ifa_prefixlen < bits[i]))
					bits[i] = m->ifa_prefixlen;
			has_six = family == AF_INET6 && memcmp(address, &in6addr_loopback, 16) != 0;
			goes_on = family != AF_UNSPEC && !has_six;
		}
	if (fd >= 0)
		close(fd);
	return has_six;
}

/* glibc ranks only the IPv4 addresses in the subnet of their source. Without that subnet, only the
 * host's own address overtakes. Returns whether the ranks differ. */
static bool rank_all_four(int fd, const struct kith_nss_addrs *four, int ranks[KITH_NSS_ADDRS_MAX])
{
	uint8_t sources[KITH_NSS_ADDRS_MAX][4] = {}, bits[KITH_NSS_ADDRS_MAX] = {};
	bool differ = false, has_subnets;

	for (size_t i = 0; i < four->count; i++)
		ranks[i] = rank_four(fd, four->all[i], sources[i]);
	has_subnets = read_subnets(sources, bits, four->count);
	for (size_t i = 0; i < four->count; i++) {
		if (ranks[i] < (has_subnets && bits[i] > 0 ? OWN - 32 + bits[i] : OWN))
			ranks[i] = NO_ROUTE;
		differ |= ranks[i] != ranks[0];
	}
	return differ;
}

/* --- lists ----------------------------------------------------------------------------------- */

/* A unit may forbid AF_INET, although a mapped address works there. */
static bool may_use_four(void)
{
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

static void omit_overtakers(int fd, struct kith_nss_addrs *six)
{
	const int first = rank_six(fd, six->all[0], NULL);
	size_t kept = 1;

	if (first == NO_ROUTE || first == OWN || !may_use_four())
		return;
	for (size_t i = 1; i < six->count; i++)
		if (rank_six(fd, six->all[i], NULL) <= first)
			memmove(six->all[kept++], six->all[i], 16);
	six->count = kept;
}

static void map_overtakers(int fd, struct kith_nss_addrs *four, struct kith_nss_addrs *mapped)
{
	int ranks[KITH_NSS_ADDRS_MAX];
	size_t kept = 1;

	if (!rank_all_four(fd, four, ranks))
		return;
	for (size_t i = 1; i < four->count; i++)
		if (ranks[i] > ranks[0])
			map(four->all[i], mapped->all[mapped->count++]);
		else
			memmove(four->all[kept++], four->all[i], 4);
	four->count = kept;
}

static void copy_as_six(struct kith_nss_addrs *six, const struct kith_nss_addrs *four, size_t count)
{
	for (size_t i = 0; i < count && six->count < KITH_NSS_ADDRS_MAX; i++)
		map(four->all[i], six->all[six->count++]);
}

static void arrange(int fd, enum habit program, struct kith_nss_addrs *six,
		    struct kith_nss_addrs *four, struct kith_nss_addrs *mapped)
{
	const size_t six_count = six->count;
	int ranks[KITH_NSS_ADDRS_MAX];

	/* Under net.ipv6.bindv6only, no mapped address works. Without a route to the first address, glibc
	 * must be free to put another IPv4 address first, because Java tries no other. */
	if (rank_four(fd, four->all[0], NULL) == NO_ROUTE)
		return;
	/* Instances behind one NAT share an IPv4 address. */
	if (six->is_choice && six->count > 1 && four->count >= six->count)
		omit_overtakers(fd, six);
	if (program == FOLLOWS_LIST)
		map_overtakers(fd, four, mapped);
	else if (six->count < six_count) /* curl -6 would have no fallback */
		copy_as_six(six, four, four->count);
	else if (six_count == 0 && rank_all_four(fd, four, ranks))
		copy_as_six(six, four, 1);
}

void kith_nss_order(struct kith_nss_addrs *six, struct kith_nss_addrs *four,
		    struct kith_nss_addrs *mapped)
{
	const int saved_errno = errno;
	const enum habit program = habit();
	int fd;

	mapped->count = 0;
	if (four->count < 2 || !four->is_choice || program == USES_ALL)
		return;
	fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		arrange(fd, program, six, four, mapped);
		close(fd);
	}
	errno = saved_errno;
}
