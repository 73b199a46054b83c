/* SPDX-License-Identifier: ISC */
/* Reads the input as HCL. An error names a line of the input, and a result is one map within the
 * limits, with such a line for each of its keys and values. */
#include "base/check.h"
#include "base/mem.h"
#include "base/text.h"
#include "codec/hcl_read.h"
#include "codec/limits.h"
#include "codec/tree.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* NOLINTNEXTLINE(misc-no-recursion) */
static size_t count_tokens(struct kith_value v)
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_value item;
	size_t count = 1;

	while (kith_value_next(&walk, &item))
		count += count_tokens(item);
	return count;
}

static void expect_map(const struct kith_buf *packed, const struct kith_buf *lines,
		       uint32_t last_line)
{
	const struct kith_tree_limits limits = {packed->max, 2 * KITH_DEFINITION_FILE_TOKENS,
						KITH_RPC_DEPTH_MAX};
	struct kith_tree *tree = kith_tree_new(&kith_alloc_libc);
	uint32_t line;

	kith_tree_start(tree, &limits);
	KITH_ASSERT(kith_tree_feed(tree, packed->p, packed->len) == 1);
	KITH_ASSERT(kith_value_is(kith_tree_root(tree), KITH_TREE_MAP));
	KITH_ASSERT(count_tokens(kith_tree_root(tree)) * sizeof(line) == lines->len);
	for (size_t at = 0; at < lines->len; at += sizeof(line)) {
		memcpy(&line, lines->p + at, sizeof(line));
		KITH_ASSERT(line >= 1 && line <= last_line);
	}
	kith_tree_free(&tree);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct kith_bytes text = {data, size};
	struct kith_buf packed, lines;
	struct kith_writer w;
	uint32_t last_line = 1;
	char why[128];

	for (size_t i = 0; i < size; i++)
		last_line += data[i] == '\n' || data[i] == '\r';
	kith_buf_init(&packed, &kith_alloc_libc, KITH_RPC_OUT_MAX);
	kith_buf_init(&lines, &kith_alloc_libc, KITH_RPC_OUT_MAX);
	kith_write_init(&w, &kith_form_msgpack, &packed);
	if (kith_hcl_read(text, &w, &lines, why, sizeof(why)) == 0) {
		KITH_ASSERT(kith_write_done(&w) && !kith_hcl_is_json(text));
		expect_map(&packed, &lines, last_line);
	} else {
		const unsigned long line = strtoul(why + strlen("line "), NULL, 10);

		KITH_ASSERT(line >= 1 && line <= last_line && packed.len == 0);
		KITH_ASSERT(kith_text_is_line(why, strlen(why)) && strstr(why, "; ") != NULL);
	}
	kith_buf_fini(&lines);
	kith_buf_fini(&packed);
	return 0;
}
