/* SPDX-License-Identifier: ISC */
/* Which keys may sign the hubs of a partial mesh, and how the list travels. */
#include "seal/hubs.h"
#include "unit/core/core_office.h"

enum { SIGNING_PERIODS = 12 };

static struct kith_hub_list list_of(struct fix *f, const struct office *by, uint64_t number,
				    const char *seeds)
{
	struct kith_identity id;
	struct kith_hub_list l;

	assert_int_equal(kith_identity_init(&id, by->seed), 0);
	assert_true(kith_hub_list_sign(&l, &id, &f->cid, number, seeds));
	return l;
}

static int announce(struct fix *f, const struct office *by, uint64_t number)
{
	const struct kith_hub_list l = list_of(f, by, number, "192.0.2.1 hub.example");

	return kith_node_hubs_announce(f->n, f->now, kith_hub_list_bytes(&l));
}

static uint64_t number_in(struct kith_bytes bytes)
{
	struct kith_hub_list l;

	(void)kith_hub_list_read(&l, bytes);
	return kith_hub_list_number(&l);
}

static uint64_t held(const struct fix *f)
{
	return number_in(kith_node_hubs(f->n));
}

static const struct kith_member_body *own_body(const struct fix *f)
{
	return &f->n->own->peer->record->body;
}

static void start(struct fix *f, struct office *root)
{
	fix_init(f);
	assert_int_equal(kith_node_new(&f->n, &f->config, f->now, FIX_UNIX_S * INT64_C(1000)), 0);
	assert_int_equal(kith_node_set_mesh(f->n, KITH_MESH_PARTIAL), 0);
	fix_collect(f);
	root_of(f, root);
}

/* The member signs a record with this list, and the node stores it. */
static void carry(struct fix *f, struct person *p, const struct kith_hub_list *l)
{
	p->body.claim = (struct kith_issuer_claim){.has_issuer = true, .has_digest = true};
	memcpy(p->body.claim.issuer, p->c.issuer, sizeof(p->c.issuer));
	p->body.hubs = kith_hub_list_bytes(l);
	p->seq++;
	assert_int_equal(person_known(f, p)->record->body.hubs.len, l->len);
}

static void a_delegate_signs_no_hubs(void **state)
{
	struct office root, delegate, stranger;
	struct kith_hub_list l;
	struct person x;
	struct fix f;

	(void)state;
	start(&f, &root);
	office_init(&delegate, 1);
	office_init(&stranger, 2);
	person_init(&f, &x, 1);
	assert_int_equal(vouch(&f, &root, &delegate, "*"), 0);
	assert_int_equal(announce(&f, &delegate, 5), KITH_ECERT);
	assert_int_equal(announce(&f, &stranger, 5), KITH_ECERT);
	l = list_of(&f, &delegate, 5, "192.0.2.9");
	carry(&f, &x, &l);
	assert_int_equal(held(&f), 0);
	fix_end(&f);
}

static void a_member_changes_no_list(void **state)
{
	struct office root, thief;
	struct kith_hub_list l;
	struct person x;
	struct fix f;

	(void)state;
	start(&f, &root);
	office_init(&thief, 1);
	person_init(&f, &x, 1);
	l = list_of(&f, &thief, 9, "192.0.2.9");
	carry(&f, &x, &l);
	assert_int_equal(held(&f), 0);
	assert_int_equal(announce(&f, &root, 5), 0);
	l = list_of(&f, &root, 6, "192.0.2.1");
	for (size_t i = 0; i < l.len; i++) {
		l.bytes[i] ^= 2;
		carry(&f, &x, &l);
		assert_int_equal(held(&f), 5);
		l.bytes[i] ^= 2;
	}
	while (--l.len > 0)
		carry(&f, &x, &l);
	assert_int_equal(held(&f), 5);
	fix_end(&f);
}

static void an_older_list_is_refused(void **state)
{
	struct kith_hub_list l;
	struct office root;
	struct person x;
	struct fix f;

	(void)state;
	start(&f, &root);
	person_init(&f, &x, 1);
	assert_int_equal(announce(&f, &root, 5), 0);
	assert_int_equal(announce(&f, &root, 5), 0);
	l = list_of(&f, &root, 4, "192.0.2.9");
	carry(&f, &x, &l);
	assert_int_equal(held(&f), 5);
	assert_int_equal(announce(&f, &root, 4), KITH_EREPLAY);
	assert_int_equal(kith_node_hubs_restore(f.n, f.now, kith_hub_list_bytes(&l)), KITH_EREPLAY);
	assert_int_equal(kith_node_hubs_of(f.n, &x.id.mid), KITH_HUBS_OTHER);
	fix_end(&f);
}

static void a_retired_authority_loses_to_its_heir(void **state)
{
	struct office root, heir;
	struct fix f;

	(void)state;
	start(&f, &root);
	office_init(&heir, 1);
	assert_int_equal(vouch(&f, &root, &heir, "*"), 0);
	assert_int_equal(announce(&f, &root, UINT64_MAX), 0);
	assert_int_equal(retire_now(&f, &root, &root, &heir), 0);
	assert_int_equal(announce(&f, &root, 7), KITH_ECERT);
	assert_int_equal(announce(&f, &heir, 6), 0);
	assert_int_equal(held(&f), 6);
	fix_end(&f);
}

static void an_heirs_list_may_come_before_the_retirement(void **state)
{
	struct office root, heir;
	struct kith_hub_list l;
	struct person x;
	struct fix f;

	(void)state;
	start(&f, &root);
	office_init(&heir, 1);
	assert_int_equal(vouch(&f, &root, &heir, "*"), 0);
	certify(&f, &heir, &x, 1, "x");
	l = list_of(&f, &heir, 6, "192.0.2.1");
	carry(&f, &x, &l);
	fix_run(&f, 2 * f.n->timing.period);
	assert_int_equal(held(&f), 0);
	assert_int_equal(retire_now(&f, &root, &root, &heir), 0);
	fix_run(&f, 2 * f.n->timing.period);
	assert_int_equal(held(&f), 6);
	fix_end(&f);
}

static void a_stored_list_yields_to_the_authority(void **state)
{
	struct office root, stranger;
	struct kith_hub_list l;
	struct fix f;

	(void)state;
	start(&f, &root);
	office_init(&stranger, 3);
	l = list_of(&f, &stranger, 9, "192.0.2.9");
	assert_int_equal(kith_node_hubs_restore(f.n, f.now, kith_hub_list_bytes(&l)), 0);
	assert_int_equal(announce(&f, &root, 5), 0);
	assert_int_equal(kith_node_hubs_restore(f.n, f.now, kith_hub_list_bytes(&l)), KITH_EREPLAY);
	fix_end(&f);
}

static void equal_numbers_have_one_winner(void **state)
{
	static const char *const seeds[] = {"192.0.2.1", "192.0.2.2"};

	(void)state;
	for (int first = 0; first < 2; first++) {
		struct kith_hub_list l;
		struct office root;
		struct fix f;

		start(&f, &root);
		for (int i = 0; i < 2; i++) {
			l = list_of(&f, &root, 5, seeds[first ^ i]);
			(void)kith_node_hubs_announce(f.n, f.now, kith_hub_list_bytes(&l));
		}
		l = list_of(&f, &root, 5, seeds[1]);
		assert_memory_equal(kith_node_hubs(f.n).p, l.bytes, l.len);
		fix_end(&f);
	}
}

static void one_record_repeats_and_confirms_a_list(void **state)
{
	struct kith_hub_list l;
	struct office root;
	struct person x;
	struct fix f;
	uint32_t seq;

	(void)state;
	start(&f, &root);
	person_init(&f, &x, 1);
	seq = f.n->own->seq;
	l = list_of(&f, &root, 5, "192.0.2.1");
	carry(&f, &x, &l);
	assert_int_equal(kith_node_hubs_of(f.n, &x.id.mid), KITH_HUBS_PENDING);
	kith_node_hubs_confirm(f.n, f.now);
	fix_run(&f, SIGNING_PERIODS * f.n->timing.period);
	assert_int_equal(f.n->own->seq, seq + 1);
	assert_true(number_in(own_body(&f)->hubs) == 5 && own_body(&f)->follows_hubs);

	l = list_of(&f, &root, 6, "192.0.2.2");
	x.body.follows_hubs = true;
	carry(&f, &x, &l);
	assert_int_equal(kith_node_hubs_of(f.n, &x.id.mid), KITH_HUBS_FOLLOWED);
	fix_run(&f, SIGNING_PERIODS * f.n->timing.period);
	assert_true(number_in(own_body(&f)->hubs) == 6 && !own_body(&f)->follows_hubs);

	l.len = KITH_HUB_LIST_HEAD; /* as behind large tags */
	carry(&f, &x, &l);
	assert_int_equal(kith_node_hubs_of(f.n, &x.id.mid), KITH_HUBS_FOLLOWED);
	fix_end(&f);
}

static void a_list_never_enlarges_the_largest_record(void **state)
{
	struct kith_member_body body = {.state = KITH_MEMBER_ALIVE, .proto_min = 1, .proto_max = 1};
	uint8_t bytes[KITH_RECORD_MAX] = {0}, out[KITH_RECORD_MAX];
	struct kith_member_body read;

	(void)state;
	body.claim = (struct kith_issuer_claim){.has_issuer = true, .has_digest = true};
	for (body.hubs.p = bytes; body.hubs.len < 800; body.hubs.len++) {
		size_t len = sizeof(out);

		assert_int_equal(kith_member_body_write(&body, out, &len), 0);
		assert_in_range(len, 1, KITH_MEMBER_BODY_MAX);
		assert_int_equal(kith_member_body_read((struct kith_bytes){out, len}, &read), 0);
		assert_true(read.hubs.len == body.hubs.len || read.hubs.len == KITH_HUB_LIST_HEAD);
	}
}

static void a_full_mesh_ignores_lists(void **state)
{
	struct kith_hub_list l;
	struct office root;
	struct person x;
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	person_init(&f, &x, 1);
	l = list_of(&f, &root, 5, "192.0.2.1");
	carry(&f, &x, &l);
	assert_int_equal(announce(&f, &root, 6), KITH_ESTATE);
	assert_int_equal(held(&f), 0);
	fix_end(&f);
}

static void start_full(struct fix *f, struct office *root)
{
	fix_setup(f);
	kith_node_allow_conversion(f->n, true);
	root_of(f, root);
}

/* The member answers all probes meanwhile. */
static enum kith_mesh mesh_after_periods(struct fix *f, struct person *p)
{
	for (int i = 0; i < 30; i++) {
		fix_run(f, f->n->timing.period / 10);
		person_acks(f, p);
		fix_forget(f);
	}
	return kith_node_mesh(f->n);
}

static void only_the_authority_converts_a_full_mesh(void **state)
{
	struct office root, delegate;
	struct kith_hub_list l;
	struct person x;
	struct fix f;

	(void)state;
	start_full(&f, &root);
	office_init(&delegate, 1);
	person_init(&f, &x, 1);
	assert_int_equal(vouch(&f, &root, &delegate, "*"), 0);
	l = list_of(&f, &delegate, KITH_HUB_LIST_CONVERTED, "192.0.2.9");
	carry(&f, &x, &l);
	person_pair(&f, &x);
	assert_int_equal(mesh_after_periods(&f, &x), KITH_MESH_FULL);
	l = list_of(&f, &root, 5, "192.0.2.9");
	l.bytes[KITH_HUB_LIST_NUMBER_AT] ^= 0x40;
	carry(&f, &x, &l);
	assert_int_equal(mesh_after_periods(&f, &x), KITH_MESH_FULL);
	l = list_of(&f, &root, KITH_HUB_LIST_CONVERTED, "192.0.2.9");
	carry(&f, &x, &l);
	assert_int_equal(mesh_after_periods(&f, &x), KITH_MESH_PARTIAL);
	assert_int_equal(held(&f), KITH_HUB_LIST_CONVERTED);
	assert_true(kith_mesh_has_groups(f.n));
	fix_end(&f);
}

static void an_ordinary_list_converts_only_through_the_host(void **state)
{
	struct kith_hub_list l;
	struct office root;
	struct person x;
	struct fix f;

	(void)state;
	start_full(&f, &root);
	person_init(&f, &x, 1);
	l = list_of(&f, &root, 5, "192.0.2.9");
	carry(&f, &x, &l);
	person_pair(&f, &x);
	assert_int_equal(mesh_after_periods(&f, &x), KITH_MESH_FULL);
	assert_int_equal(announce(&f, &root, 5), 0);
	assert_int_equal(kith_node_mesh(f.n), KITH_MESH_PARTIAL);
	assert_false(kith_mesh_has_groups(f.n));
	fix_end(&f);
}

static void the_record_of_a_silent_member_converts_nobody(void **state)
{
	struct kith_hub_list l;
	struct office root;
	struct person x;
	struct fix f;

	(void)state;
	start_full(&f, &root);
	person_init(&f, &x, 1);
	l = list_of(&f, &root, KITH_HUB_LIST_CONVERTED, "192.0.2.1");
	carry(&f, &x, &l);
	fix_run(&f, 3 * f.n->timing.period);
	assert_int_equal(kith_node_mesh(f.n), KITH_MESH_FULL);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_delegate_signs_no_hubs),
		cmocka_unit_test(a_member_changes_no_list),
		cmocka_unit_test(an_older_list_is_refused),
		cmocka_unit_test(a_retired_authority_loses_to_its_heir),
		cmocka_unit_test(an_heirs_list_may_come_before_the_retirement),
		cmocka_unit_test(a_stored_list_yields_to_the_authority),
		cmocka_unit_test(equal_numbers_have_one_winner),
		cmocka_unit_test(one_record_repeats_and_confirms_a_list),
		cmocka_unit_test(a_list_never_enlarges_the_largest_record),
		cmocka_unit_test(a_full_mesh_ignores_lists),
		cmocka_unit_test(only_the_authority_converts_a_full_mesh),
		cmocka_unit_test(an_ordinary_list_converts_only_through_the_host),
		cmocka_unit_test(the_record_of_a_silent_member_converts_nobody),
	};

	return cmocka_run_group_tests_name("core/hubs", tests, NULL, NULL);
}
