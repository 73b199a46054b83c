/* SPDX-License-Identifier: ISC */
/* The row kith.hubs, with which kith authority seeds publishes a list and follows its progress. */
#include "api/calls/native.h"
#include "api/state/hubs.h"
#include "base/hub_list.h"
#include "base/text.h"

#include <kith/mesh.h>

enum { NAMES_MAX = 100 };

static void write_group(struct kith_request *r, enum kith_hubs_group group)
{
	static const char *const keys[KITH_HUBS_GROUP_COUNT] = {"following", "waiting", "absent",
								"unable"};
	struct kith_member m;
	uint32_t count = 0;

	kith_write_key_map(&r->w, keys[group]);
	kith_write_key_array(&r->w, "names");
	for (uint32_t cursor = 0; kith_node_members(r->s->host.node, &cursor, &m);)
		if (kith_hubs_group_of(r->s->host.node, &m) == group && count++ < NAMES_MAX)
			kith_write_text(&r->w, m.name);
	kith_write_end(&r->w);
	kith_write_key_u64(&r->w, "count", count);
	kith_write_end(&r->w);
}

static uint32_t count_running_hubs(const struct kith_node *node)
{
	struct kith_member m;
	uint32_t count = 0;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		count += kith_node_is_hub(node, &m.mid) &&
			 (m.status == KITH_STATUS_ALIVE || m.status == KITH_STATUS_SUSPECT);
	return count;
}

static void refuse(struct kith_request *r, int error)
{
	const char *message = kith_strerror(error), *hint = "";

	if (error == KITH_ESTATE) {
		message = "this host has network.mesh = full, and so ignores signed hubs";
		hint = "remove that setting, or use another member: --via root@MEMBER";
	} else if (error == KITH_EREPLAY) {
		message = "the cluster has a newer list of hubs";
		hint = "use the current authority file, and check the clock";
	} else if (error == KITH_ECERT || error == KITH_EAUTH) {
		message = "this authority may not sign the hubs of this cluster";
		hint = "use the file of the cluster's first authority, or of its heir";
	}
	kith_reply_refuse(r, KITH_CALL_REFUSED, message, hint);
}

void kith_native_hubs(struct kith_request *r)
{
	struct kith_node *node = r->s->host.node;
	char hex[2 * KITH_HUB_LIST_MAX + 1];
	struct kith_hub_list held;
	struct kith_member self;
	struct kith_bytes list;
	struct kith_view view;
	int error = 0;

	if (kith_value_bytes(kith_value_get(r->args, "list"), &list))
		error = kith_node_hubs_announce(node, r->t.now, list);
	if (error != 0) {
		refuse(r, error);
		return;
	}
	list = kith_node_hubs(node);
	kith_hex_write(list.p, list.len, hex);
	kith_node_self(node, &self);
	kith_node_view(node, &view);
	kith_reply_ok(r);
	kith_write_key_text(&r->w, "list", hex);
	kith_write_key_bool(&r->w, "is_partial", kith_node_mesh(node) == KITH_MESH_PARTIAL);
	kith_write_key_bool(&r->w, "may_convert", kith_node_may_convert(node));
	kith_write_key_bool(&r->w, "is_converted",
			    kith_hub_list_read(&held, list) && kith_hub_list_is_converted(&held));
	kith_write_key_bool(&r->w, "is_proven",
			    kith_node_hubs_of(node, &self.mid) == KITH_HUBS_FOLLOWED);
	kith_write_key_bool(&r->w, "may_be_cut_off", view.isolated || !view.joined);
	kith_write_key_u64(&r->w, "running_hubs", count_running_hubs(node));
	for (enum kith_hubs_group group = 0; group < KITH_HUBS_GROUP_COUNT; group++)
		write_group(r, group);
	kith_reply_end(r);
}
