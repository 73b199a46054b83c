/* SPDX-License-Identifier: ISC */
/* Imports the input as a Consul definition file. A refused file must leave nothing behind, and a
 * restart must restore all that was accepted. */
#include "base/check.h"
#include "base/mem.h"
#include "codec/json.h"
#include "front/consul/consul.h"
#include "support/fake_node.h"
#include "support/http_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void expect_restored(struct http_world *w)
{
	struct kith_offers *again = kith_offers_new(w->rpc.node, &kith_alloc_libc);
	char id[KITH_SERVICE_ID_MAX + 1];
	const struct kith_definition *d;
	struct kith_buf entry;
	uint32_t at = 0;

	kith_buf_init(&entry, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	while (kith_offers_entry(w->rpc.offers, &at, &entry) == 1) {
		w->rpc.node->put_count = 0;
		KITH_ASSERT(kith_offers_restore(again, w->rpc.t.now,
						(struct kith_bytes){entry.p, entry.len}, id) == 0);
	}
	for (uint32_t i = 0; (d = kith_offers_at(w->rpc.offers, i)) != NULL; i++)
		KITH_ASSERT(strcmp(kith_definition_change(kith_offers_at(again, i), d), "none") ==
			    0);
	kith_buf_fini(&entry);
	kith_offers_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct http_world w;
	struct kith_writer writer;
	struct kith_buf body;

	kith_buf_init(&body, &kith_alloc_libc, KITH_HTTP_BODY_MAX);
	kith_write_init(&writer, &kith_form_json, &body);
	kith_write_map(&writer);
	kith_write_key_map(&writer, "files");
	kith_write_key(&writer, "a");
	kith_write_textn(&writer, (const char *)data, size);
	kith_write_end(&writer);
	kith_write_end(&writer);
	kith_buf_add(&body, "", 1);
	if (kith_write_done(&writer)) {
		http_world_init(&w);
		w.rpc.app.host.import = kith_consul_import;
		w.body = (const char *)body.p;
		if (http_ask(&w, "POST /kith/v1/import") != NULL)
			http_run(&w, KITH_RPC_KEPT_WAIT);
		KITH_ASSERT(w.status != 400 || kith_offers_at(w.rpc.offers, 0) == NULL);
		expect_restored(&w);
		http_world_fini(&w);
	}
	kith_buf_fini(&body);
	return 0;
}
