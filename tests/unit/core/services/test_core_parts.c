/* SPDX-License-Identifier: ISC */
/* Services whose tags and meta find no room in one record. */
#include "core/services/parts.h"
#include "unit/core/core_services.h"
#include "unit/core/core_two.h"
#include "wire/mp.h"

#include <msgpack.h>
#include <stdio.h>

enum { TAGS = 40, METAS = 64 };

struct words {
	msgpack_sbuffer tags, meta;
};

/* As Traefik has them, and as much as Consul lets one say; `salt` makes others of the same length. */
static void words_init(struct words *w, char salt)
{
	msgpack_packer pk;
	char text[128];
	int i, len;

	msgpack_sbuffer_init(&w->tags);
	msgpack_packer_init(&pk, &w->tags, msgpack_sbuffer_write);
	msgpack_pack_array(&pk, TAGS);
	for (i = 0; i < TAGS; i++) {
		len = snprintf(text, sizeof(text),
			       "traefik.http.routers.r%02d.rule=Host(`%c%02d.example.org`)", i, salt, i);
		msgpack_pack_str(&pk, (size_t)len);
		msgpack_pack_str_body(&pk, text, (size_t)len);
	}
	msgpack_sbuffer_init(&w->meta);
	msgpack_packer_init(&pk, &w->meta, msgpack_sbuffer_write);
	msgpack_pack_map(&pk, METAS);
	for (i = 0; i < METAS; i++) {
		len = snprintf(text, sizeof(text), "key-%02d", i);
		msgpack_pack_str(&pk, (size_t)len);
		msgpack_pack_str_body(&pk, text, (size_t)len);
		len = snprintf(text, sizeof(text), "a value that says %c and %d, and is of some length", salt, i);
		msgpack_pack_str(&pk, (size_t)len);
		msgpack_pack_str_body(&pk, text, (size_t)len);
	}
}

static void words_fini(struct words *w)
{
	msgpack_sbuffer_destroy(&w->tags);
	msgpack_sbuffer_destroy(&w->meta);
}

static struct kith_bytes bytes_of(const msgpack_sbuffer *b)
{
	return (struct kith_bytes){(const uint8_t *)b->data, b->size};
}

static int offer(struct fix *f, const char *id, uint16_t port, const struct words *w)
{
	struct kith_service_def def = {.name = id, .port = port, .weight = 1};
	int r;

	if (w != NULL) {
		def.tags = bytes_of(&w->tags);
		def.meta = bytes_of(&w->meta);
	}
	r = kith_node_service_put(f->n, f->now, &def);
	fix_collect(f);
	return r;
}

/* How the node lists it: every byte of it, or not at all. */
static bool lists(const struct fix *f, const struct kith_mid *mid, const char *id, uint16_t port,
		  const struct words *w)
{
	struct kith_service s;

	if (kith_node_service(f->n, mid, (struct kith_bytes){(const uint8_t *)id, strlen(id)}, &s) != 0 ||
	    s.port != port)
		return false;
	if (w == NULL)
		return s.tags.len == 0 && s.meta.len == 0;
	return s.tags.len == w->tags.size && memcmp(s.tags.p, w->tags.data, s.tags.len) == 0 &&
	       s.meta.len == w->meta.size && memcmp(s.meta.p, w->meta.data, s.meta.len) == 0;
}

static void all_of_it_comes_over(void **state)
{
	const struct kith_mid *mid;
	struct words w, other;
	uint32_t signed_before;
	struct two t;

	(void)state;
	two_setup(&t);
	words_init(&w, 'a');
	words_init(&other, 'b');
	mid = &t.a.n->own->secrets->identity.mid;
	assert_int_equal(offer(&t.a, "web", 80, &w), 0);
	assert_int_equal(fix_changes(&t.a, KITH_SERVICE_ADDED), 1);
	(void)two_synchronise(&t);
	assert_true(lists(&t.b, mid, "web", 80, &w));
	assert_int_equal(t.b.n->catalogue->listed, 1);
	assert_true(t.b.n->catalogue->count > 5);
	/* Another port is one record. */
	signed_before = t.a.n->offers->seq;
	assert_int_equal(offer(&t.a, "web", 81, &w), 0);
	assert_int_equal(t.a.n->offers->seq, signed_before + 1);
	(void)two_synchronise(&t);
	assert_true(lists(&t.b, mid, "web", 81, &w));
	assert_int_equal(offer(&t.a, "web", 81, &other), 0);
	(void)two_synchronise(&t);
	assert_true(lists(&t.b, mid, "web", 81, &other));
	/* With little to say its parts are withdrawn; without it all of it is. */
	assert_int_equal(offer(&t.a, "web", 82, NULL), 0);
	(void)two_synchronise(&t);
	assert_true(lists(&t.b, mid, "web", 82, NULL));
	assert_int_equal(t.b.n->catalogue->live, 1);
	assert_int_equal(offer(&t.a, "db", 90, &w), 0);
	(void)two_synchronise(&t);
	assert_true(lists(&t.b, mid, "db", 90, &w));
	assert_int_equal(fix_withdraw(&t.a, "db"), 0);
	(void)two_synchronise(&t);
	assert_int_equal(t.b.n->catalogue->live, 1);
	assert_int_equal(t.b.n->catalogue->listed, 1);
	fix_check(&t.a);
	fix_check(&t.b);
	words_fini(&w);
	words_fini(&other);
	two_end(&t);
}

/* The bodies of the service, as its owner would sign them. */
static void cut(struct kith_fragments *out, uint16_t port, const struct words *w)
{
	struct kith_service_body b = {.port = port, .weight = 1, .since = FIX_UNIX_S,
				      .name = {(const uint8_t *)"web", 3}, .id = {(const uint8_t *)"web", 3},
				      .tags = bytes_of(&w->tags), .meta = bytes_of(&w->meta)};

	kith_service_key(b.key, b.id);
	assert_int_equal(kith_parts_cut(&b, out), 0);
	assert_in_range(out->count, 3, 1 + KITH_PARTS_MAX);
}

static void bring_unchecked(struct fix *f, struct person *p, struct person *by,
			    const struct kith_fragment *part, uint32_t seq)
{
	uint8_t record[KITH_RECORD_MAX];
	const size_t len = person_sign(f, p, KITH_RECORD_SERVICE, p->epoch, seq,
				       (struct kith_bytes){part->body, part->len}, record);

	assert_int_equal(person_tells(f, by, record, len), KITH_STORE_NEWS);
}

static void bring(struct fix *f, struct person *p, struct person *by, const struct kith_fragment *part,
		  uint32_t seq)
{
	bring_unchecked(f, p, by, part, seq);
	fix_check(f);
}

/* In whatever order they come: nothing is listed that is not whole, and what was whole stays until the next
 * is. */
static void only_wholes_are_listed(void **state)
{
	struct kith_fragments first, then;
	struct words w, other;
	struct person a, b;
	uint32_t i, seq = 0;
	struct fix f;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	person_joins(&f, &b, 2);
	words_init(&w, 'a');
	words_init(&other, 'b');
	cut(&first, 80, &w);
	cut(&then, 81, &other);
	for (i = 0; i < first.count; i++) {
		assert_int_equal(fix_port(&f, &a.id.mid, "web"), -1);
		bring(&f, &a, &b, &first.all[i], ++seq);
	}
	assert_true(lists(&f, &a.id.mid, "web", 80, &w));
	assert_int_equal(fix_changes(&f, KITH_SERVICE_ADDED), 1);
	for (i = then.count; i-- > 0;) {
		assert_true(lists(&f, &a.id.mid, "web", 80, &w));
		bring(&f, &a, &b, &then.all[i], ++seq);
	}
	assert_true(lists(&f, &a.id.mid, "web", 81, &other));
	assert_int_equal(fix_changes(&f, KITH_SERVICE_CHANGED), 1);
	/* Its own record first. */
	for (i = 0; i < first.count; i++) {
		bring(&f, &a, &b, &first.all[i], ++seq);
		assert_true(i + 1 == first.count || lists(&f, &a.id.mid, "web", 81, &other));
	}
	assert_true(lists(&f, &a.id.mid, "web", 80, &w));
	/* What was in one record stays as well, until the one that was cut is whole. */
	assert_int_equal(person_offers(&f, &a, &b, "web", ++seq, 90), KITH_STORE_NEWS);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), 90);
	bring(&f, &a, &b, &then.all[0], ++seq);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), 90);
	assert_int_equal(person_offers(&f, &a, &b, "web", ++seq, 0), KITH_STORE_NEWS);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), -1);
	fix_check(&f);
	words_fini(&w);
	words_fini(&other);
	fix_end(&f);
}

/* Else an owner could leave the parts out, and be listed for ever with what it may offer no longer. */
static void what_stays_until_it_is_whole_has_to_be_allowed(void **state)
{
	struct kith_service_body foreign = {.port = 90, .name = {(const uint8_t *)"web", 3},
					    .id = {(const uint8_t *)"web", 3},
					    .addrs = {(const uint8_t *)"\x91\xa7""8.8.8.8", 9}};
	struct kith_fragments one, parts;
	struct person a, b;
	uint32_t i, seq = 0;
	struct words w;
	struct fix f;

	(void)state;
	fix_setup(&f);
	person_init(&f, &a, 1);
	person_may_offer(&f, &a, KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL, "*");
	person_known(&f, &a);
	person_joins(&f, &b, 2);
	words_init(&w, 'a');
	cut(&parts, 80, &w);
	kith_service_key(foreign.key, foreign.id);
	assert_int_equal(kith_parts_cut(&foreign, &one), 0);
	bring(&f, &a, &b, &one.all[0], ++seq);
	bring(&f, &a, &b, &parts.all[0], ++seq);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), 90);
	person_may_offer(&f, &a, KITH_RIGHT_SERVICE, "*");
	a.seq++;
	person_known(&f, &a);
	fix_check(&f);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), -1);
	for (i = 1; i < parts.count; i++)
		bring(&f, &a, &b, &parts.all[i], ++seq);
	assert_true(lists(&f, &a.id.mid, "web", 80, &w));
	words_fini(&w);
	fix_end(&f);
}

/* What hostile members tell in parts can not fill the memory. */
static void so_many_are_held_whole(void **state)
{
	struct kith_fragments parts;
	struct person a, b;
	uint32_t i, seq = 0;
	struct words w;
	struct fix f;

	(void)state;
	fix_setup(&f);
	person_joins(&f, &a, 1);
	person_joins(&f, &b, 2);
	words_init(&w, 'a');
	cut(&parts, 80, &w);
	for (i = 1; i < parts.count; i++)
		bring(&f, &a, &b, &parts.all[i], ++seq);
	f.n->catalogue->wholes = KITH_SERVICES_WHOLE; /* others have so many */
	bring_unchecked(&f, &a, &b, &parts.all[0], ++seq);
	assert_int_equal(fix_port(&f, &a.id.mid, "web"), -1);
	assert_int_equal(f.n->stats.drops.services_full, 1);
	assert_int_equal(offer(&f, "ours", 81, &w), 0);
	assert_true(lists(&f, &f.n->own->secrets->identity.mid, "ours", 81, &w));
	f.n->catalogue->wholes -= KITH_SERVICES_WHOLE;
	bring(&f, &a, &b, &parts.all[1], ++seq);
	assert_true(lists(&f, &a.id.mid, "web", 80, &w));
	words_fini(&w);
	fix_end(&f);
}

static void too_much_is_refused(void **state)
{
	static uint8_t tag[KITH_SERVICE_WORDS_MAX + 1], ports[KITH_PARTS_BODY];
	struct kith_service_body b = {.weight = 1, .name = {(const uint8_t *)"web", 3},
				      .id = {(const uint8_t *)"web", 3}};
	struct kith_fragments parts;

	(void)state;
	/* One text: array of 1, str16. */
	memset(tag, 'x', sizeof(tag));
	memcpy(tag, "\x91\xda", 2);
	tag[2] = (uint8_t)((KITH_SERVICE_WORDS_MAX - 4) >> 8);
	tag[3] = (uint8_t)(KITH_SERVICE_WORDS_MAX - 4);
	b.tags = (struct kith_bytes){tag, KITH_SERVICE_WORDS_MAX};
	assert_int_equal(kith_parts_cut(&b, &parts), 0);
	assert_int_equal(parts.count, 1 + KITH_PARTS_MAX);
	tag[3]++;
	b.tags.len++;
	assert_int_equal(kith_parts_cut(&b, &parts), KITH_ETOOBIG);
	/* All else has to fit one record. */
	memset(ports, 'y', sizeof(ports));
	memcpy(ports, "\x81\xda", 2);
	ports[2] = (uint8_t)((sizeof(ports) - 5) >> 8);
	ports[3] = (uint8_t)(sizeof(ports) - 5);
	ports[sizeof(ports) - 1] = 80;
	b.tags.len = 0;
	b.ports = (struct kith_bytes){ports, sizeof(ports)};
	assert_int_equal(kith_parts_cut(&b, &parts), KITH_ETOOBIG);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_of_it_comes_over),
		cmocka_unit_test(only_wholes_are_listed),
		cmocka_unit_test(what_stays_until_it_is_whole_has_to_be_allowed),
		cmocka_unit_test(so_many_are_held_whole),
		cmocka_unit_test(too_much_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
