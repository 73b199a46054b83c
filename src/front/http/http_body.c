/* SPDX-License-Identifier: ISC */
/* The body of a request as a value of codec/tree.h. */
#include "base/text.h"
#include "front/http/http.h"
#include "codec/json_read.h"
#include "codec/limits.h"

#include <string.h>

int kith_http_body(struct kith_http_call *c, struct kith_value *out, char *why, size_t size)
{
	const struct kith_tree_limits limits = {
		.len = KITH_RPC_BODY_MAX, .tokens = KITH_RPC_BODY_TOKENS, .depth = KITH_RPC_DEPTH_MAX};
	const struct kith_alloc *alloc = c->host->directory->alloc;
	struct kith_writer w;
	struct kith_text t;
	int rc;

	*out = (struct kith_value){.tree = NULL};
	if (c->request.body.len == 0)
		return 0;
	if (c->tree == NULL) {
		kith_write_init(&w, &kith_form_msgpack, &c->packed);
		rc = kith_json_read(c->request.body, &w, why, size);
		if (rc != 0)
			return rc;
		c->tree = kith_tree_new(alloc);
		if (c->tree == NULL || !kith_write_done(&w))
			return KITH_ENOMEM;
	}
	kith_text_init(&t, why, size);
	kith_tree_start(c->tree, &limits);
	rc = kith_tree_feed(c->tree, c->packed.p, c->packed.len);
	if (rc < 0) {
		kith_text_str(&t, kith_strerror(rc));
		return rc;
	}
	*out = kith_tree_root(c->tree);
	return 0;
}
