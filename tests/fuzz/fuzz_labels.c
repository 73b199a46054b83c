/* SPDX-License-Identifier: ISC */
/* The input is an engine's reply of any kind. It is also lines of KEY, a tab and VALUE, which become the
 * labels of a known container: then every check must call one of that container's two ports. */
#include "base/bytes.h"
#include "base/check.h"
#include "base/mem.h"
#include "codec/tree.h"
#include "containers/process.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char known[] = "{\"Id\":\"1\",\"Name\":\"c\",\"NetworkSettings\":{\"Ports\":{"
			    "\"80/tcp\":[{\"HostIp\":\"\",\"HostPort\":\"8080\"}],"
			    "\"81/tcp\":[{\"HostIp\":\"\",\"HostPort\":\"8081\"}]}}}";

static void assert_confined(struct kith_value arguments)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(arguments, "checks"));
	struct kith_value check;

	KITH_ASSERT(kith_value_get(arguments, "addrs").tree == NULL);
	KITH_ASSERT(kith_value_next(&walk, &check)); /* the TTL */
	while (kith_value_next(&walk, &check)) {
		struct kith_bytes kind, url;

		KITH_ASSERT(kith_value_text(kith_value_get(check, "kind"), &kind) &&
			    kith_bytes_are(kind, "http"));
		KITH_ASSERT(kith_value_text(kith_value_get(check, "target"), &url) &&
			    url.len >= 22);
		url.len = 22;
		KITH_ASSERT(kith_bytes_are(url, "http://127.0.0.1:8080/") ||
			    kith_bytes_are(url, "http://127.0.0.1:8081/"));
	}
}

static void derive(struct kith_container *c, bool is_known)
{
	const struct kith_tree_limits limits = {SIZE_MAX, 4096, 8};
	struct kith_tree *tree = kith_tree_new(&kith_alloc_libc);
	struct kith_sections s;

	kith_sections_read(&s, c, NULL);
	for (size_t i = 0; i < s.count; i++) {
		struct kith_labelled l;

		kith_labelled_make(&l, &s.all[i], c, &(struct kith_addr_set){}, "/e");
		kith_tree_start(tree, &limits);
		KITH_ASSERT(kith_tree_feed(tree, l.full.p, l.full.len) == 1);
		if (is_known)
			assert_confined(kith_tree_root(tree));
		kith_labelled_clear(&l);
	}
	kith_sections_clear(&s);
	kith_container_clear(c);
	kith_tree_free(&tree);
}

static void ignore(void *, const char *, const char *)
{
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct kith_bytes input = {data, size};
	char *text = calloc(size + 1, 1), *rest, key[512];
	struct kith_container c;
	FILE *table;

	KITH_ASSERT(text != NULL);
	if (kith_container_read(input, &c))
		derive(&c, false);
	(void)kith_engine_event_read(input);
	(void)kith_container_list_read(input, ignore, NULL);
	json_decref(kith_image_labels_read(input));
	if (size > 0 && (table = fmemopen(memcpy(text, data, size), size, "r")) != NULL) {
		(void)kith_listener_search(table, (struct kith_inner_port){80, size % 2 == 0});
		fclose(table);
	}
	KITH_ASSERT(kith_container_read(kith_bytes_of(known), &c));
	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest)) {
		const size_t len = strcspn(line, "\t");

		snprintf(key, sizeof(key), "kith.%.*s", (int)len, line);
		json_object_set_new(c.labels, key, json_string(line + len));
	}
	derive(&c, true);
	free(text);
	return 0;
}
