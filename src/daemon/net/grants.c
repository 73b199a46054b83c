/* SPDX-License-Identifier: ISC */
#include "daemon/net/grants.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

static bool read_grant(struct kith_grant *g, const struct kith_conf *c, enum kith_option_id id)
{
	*g = (struct kith_grant){.count = 0};
	for (size_t i = 0; i < kith_conf_count(c, id); i++) {
		const char *name = kith_conf_item(c, id, i);
		int64_t group;

		if (strcmp(name, "*") == 0)
			g->is_for_all = true;
		else if ((group = kith_option_group(name)) >= 0)
			g->groups[g->count++] = (gid_t)group;
	}
	return g->is_for_all || g->count > 0;
}

bool kith_grants_read(struct kith_grants *g, const struct kith_conf *c)
{
	const bool has_apps = read_grant(&g->app, c, KITH_OPTION_CONTROL_APP_GROUP);

	return read_grant(&g->read, c, KITH_OPTION_CONTROL_READ_GROUP) || has_apps;
}

/* Returns the peer's supplementary groups, which the caller frees. *count is 0 after an error. */
static gid_t *peer_groups(int fd, size_t *count)
{
	gid_t *groups = NULL;
	socklen_t len = 0;

	*count = 0;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &len) != 0 && errno == ERANGE)
		groups = malloc(len);
	if (groups != NULL && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &len) == 0)
		*count = len / sizeof(*groups);
	return groups;
}

static bool covers(const struct kith_grant *g, const gid_t *groups, size_t count)
{
	for (size_t i = 0; i < g->count; i++)
		for (size_t k = 0; k < count; k++)
			if (g->groups[i] == groups[k])
				return true;
	return g->is_for_all;
}

enum kith_access kith_grants_access(const struct kith_grants *g, int fd)
{
	enum kith_access access = KITH_ACCESS_NONE;
	struct ucred peer;
	socklen_t len = sizeof(peer);
	gid_t *groups;
	size_t count;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0 || peer.uid == (uid_t)-1)
		return access;
	groups = peer_groups(fd, &count);
	if (peer.uid == 0 || covers(&g->app, &peer.gid, 1) || covers(&g->app, groups, count))
		access = KITH_ACCESS_APP;
	else if (covers(&g->read, &peer.gid, 1) || covers(&g->read, groups, count))
		access = KITH_ACCESS_READ;
	free(groups);
	return access;
}
