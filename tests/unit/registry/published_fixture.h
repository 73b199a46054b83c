/* SPDX-License-Identifier: ISC */
/* Registers services from text, and prints the records that are composed for them. */
#ifndef KITH_TESTS_PUBLISHED_FIXTURE_H
#define KITH_TESTS_PUBLISHED_FIXTURE_H

#include "base/text.h"
#include "directory/meta.h"
#include "offers_fixture.h"
#include "support/rpc_client.h"

#include <stdio.h>

enum { TEXT_BYTES = 1 << 15 };

struct parsed {
	struct kith_tree *tree;
	struct kith_buf buf;
};

static inline struct kith_value parse(struct parsed *p, const char *text)
{
	const struct kith_tree_limits limits = {.len = 1 << 16, .tokens = 4096, .depth = 4};

	p->tree = kith_tree_new(&kith_alloc_libc);
	kith_buf_init(&p->buf, &kith_alloc_libc, 1 << 16);
	rpc_pack(&p->buf, text);
	kith_tree_start(p->tree, &limits);
	assert_int_equal(kith_tree_feed(p->tree, p->buf.p, p->buf.len), 1);
	return kith_tree_root(p->tree);
}

static inline void parsed_free(struct parsed *p)
{
	kith_tree_free(&p->tree);
	kith_buf_fini(&p->buf);
}

static char why[256];

static inline int try_register(const char *text)
{
	static struct kith_definition d;
	struct parsed p;
	const int rc = kith_definition_read(parse(&p, text), &d, why, sizeof(why));

	parsed_free(&p);
	node->put_count = 0;
	return rc != 0 ? rc : kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL);
}

static inline void must_register(const char *text)
{
	if (try_register(text) != 0)
		fail_msg("%s", why);
}

/* Returns the record of "db", until the next call. */
static inline const struct kith_published *record(void)
{
	static struct kith_published p;

	kith_published_compose(offers, kith_offers_find(offers, "db"), &p);
	return &p;
}

/* Returns its tags, then its meta without the owner's statements: "a b k=v ". */
static inline const char *words(void)
{
	static char out[TEXT_BYTES];
	const struct kith_service_def *def = &record()->def;
	struct kith_bytes key, value;
	struct kith_text t;

	kith_text_init(&t, out, sizeof(out));
	for (size_t at = 0; kith_text_next(def->tags, &at, &key);) {
		kith_text_mem(&t, (const char *)key.p, key.len);
		kith_text_str(&t, " ");
	}
	for (size_t at = 0; def->meta.len > 0 && kith_tag_next(def->meta, &at, &key, &value);) {
		if (kith_meta_key_is(key, KITH_META_STATED))
			continue;
		kith_text_mem(&t, (const char *)key.p, key.len);
		kith_text_str(&t, "=");
		kith_text_mem(&t, (const char *)value.p, value.len);
		kith_text_str(&t, " ");
	}
	return out;
}

/* Runs the check that is due next with this result, and returns that time. */
static inline kith_us run_check(enum kith_service_health health)
{
	struct kith_checks *checks = kith_offers_checks(offers);
	const kith_us at = kith_checks_deadline(checks);
	struct kith_check_run run;

	assert_true(kith_checks_next(checks, at, &run));
	kith_checks_result(checks, at, run.token, health, kith_bytes_of(""));
	node->put_count = 0;
	kith_offers_tick(offers, at);
	return at;
}

/* Stores all, and restores it in a new process at these clocks. */
static inline void restart_at(kith_us uptime_us, int64_t unix_s)
{
	char about[KITH_SERVICE_ID_MAX + 1];

	keep();
	restart();
	set_clocks(uptime_us, unix_s);
	for (uint32_t i = 0; i < entry_count; i++) {
		node->put_count = 0;
		assert_int_equal(kith_offers_restore(
					 offers, uptime_us,
					 (struct kith_bytes){entries[i].p, entries[i].len}, about),
				 0);
		kith_buf_fini(&entries[i]);
	}
}

/* Returns a definition of "db" with a meta value of this length, and these further keys. */
static inline const char *padded(int bytes, const char *keys)
{
	static char text[TEXT_BYTES];

	snprintf(text, sizeof(text), "{'name':'db','meta':{'pad':'%0*d'}%s}", bytes, 0, keys);
	return text;
}

#define PRIMARY "{'kind':'tcp','target':'1','tag':'primary'}"
#define ROLES "kith-checked-tags=primary "

#endif
