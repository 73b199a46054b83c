/* SPDX-License-Identifier: ISC */
/*
 * A filter, a NUL, and the name of what it judges: a member and a service. What is taken is inside its
 * bounds and says the same twice; what is refused is explained.
 */
#include "api/state/filter.h"
#include "api/state/state.h"

#include "base/check.h"
#include "support/fake_node.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static void judge(const struct kith_expr_fields *fields, struct kith_bytes text, const void *object)
{
	char why[KITH_EXPR_WHY_MAX] = "";
	struct kith_expr e;

	if (kith_expr_parse(&e, fields, text, why) != 0) {
		KITH_ASSERT(why[0] != '\0' && memchr(why, '\0', sizeof(why)) != NULL);
		return;
	}
	KITH_ASSERT(e.count <= KITH_EXPR_NODES_MAX && (e.count == 0 || e.root < e.count));
	KITH_ASSERT(e.patterns.count <= KITH_PATTERN_STEPS_MAX);
	KITH_ASSERT(kith_expr_matches(&e, object) == kith_expr_matches(&e, object));
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	const uint8_t *nul = len > 0 ? memchr(buf, '\0', len) : NULL;
	const struct kith_bytes text = {buf, nul != NULL ? (size_t)(nul - buf) : len};
	struct kith_bytes name = {(const uint8_t *)"web-1", 5};
	struct kith_expr_fields alone = kith_filter_members;
	struct kith_node *node = fake_node_new(1);
	struct kith_member *m = fake_node_add(node, "web-1", KITH_STATUS_ALIVE, 0);
	struct kith_offer offer = {.member = m};
	struct kith_filter_offer object = {node, &offer};
	const struct kith_app app = {.host.node = node};
	const struct kith_filter_member member = {&app, m};

	if (nul != NULL)
		name = (struct kith_bytes){nul + 1, len - text.len - 1};
	fake_node_tags(m, "\x81\xA4role\xA3web", 10);
	offer.service = *fake_node_offer(node, m, "web", 80);
	offer.service.name = offer.service.note = name;
	offer.service.meta = m->tags;
	judge(&kith_filter_members, text, &member);
	judge(&kith_filter_services, text, &object);
	alone.word = NULL; /* as Consul's are read */
	judge(&alone, text, &member);
	fake_node_free(node);
	return 0;
}
