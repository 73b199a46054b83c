/* SPDX-License-Identifier: ISC */
/* A scripted seed gives a new node the records of an owner, with honest and dishonest manifests. */
#include "base/bytes.h"
#include "core/node/kept_format.h"
#include "core/services/manifest.h"
#include "unit/core/core_line.h"
#include "unit/core/core_services.h"
#include "wire/record_id.h"

enum { RECORDS_MAX = 8, PORT = 80, PORT_AT = KITH_RECORD_HEAD + 15 };
enum { A, B, C, LAST }; /* the places of the first records; A to C are in the order of their keys */

static struct fix f;
static struct person seed, owner;
static struct line line;
static uint8_t bytes[RECORDS_MAX][KITH_RECORD_MAX];
static struct kith_bytes records[RECORDS_MAX];
static uint32_t count, seq;

static void say(struct line *l, struct kith_msg m)
{
	line_say(&f, l, &m, 1, false);
}

static void send_owner(struct person *p)
{
	uint8_t record[KITH_RECORD_MAX];

	say(&line, (struct kith_msg){.kind = KITH_MSG_OWNER,
				     .certificate = {p->cert, p->cert_len},
				     .item_count = 1,
				     .items = {{record, person_record(&f, p, record)}}});
}

static void add_service(struct person *p, const char *id)
{
	records[count] = (struct kith_bytes){bytes[count],
					     person_service(&f, p, id, ++seq, PORT, bytes[count])};
	count++;
}

/* Adds a service whose manifest covers all records so far. */
static void add_manifest(void)
{
	uint8_t body[KITH_RECORD_MAX];

	add_service(&owner, "last");
	const size_t len = records[count - 1].len - KITH_RECORD_HEAD - KITH_RECORD_SIG;

	memcpy(body, bytes[count - 1] + KITH_RECORD_HEAD, len);
	body[len] = KITH_MANIFEST_TAG;
	kith_hash(body + len + 1, KITH_MANIFEST_HASH, KITH_LABEL_MANIFEST, NULL, 0, records,
		  count - 1);
	records[count - 1].len = person_sign(
		&f, &owner, KITH_RECORD_SERVICE, owner.epoch, seq,
		(struct kith_bytes){body, len + 1 + KITH_MANIFEST_HASH}, bytes[count - 1]);
}

static void spoil_signature(uint32_t place)
{
	bytes[place][records[place].len - KITH_RECORD_SIG] ^= 1;
}

static void send_records(uint32_t first, uint32_t end)
{
	for (uint32_t i = first; i < end; i++)
		say(&line, (struct kith_msg){.kind = KITH_MSG_RECORD, .blob = records[i]});
}

static void end_sync(void)
{
	say(&line, (struct kith_msg){.kind = KITH_MSG_END});
	fix_run(&f, KITH_MS);
	fix_check(&f);
}

/* Returns the number of signatures that the owner's services have cost. */
static uint64_t deliver(void)
{
	send_owner(&owner);
	fix_run(&f, KITH_MS);
	const uint64_t before = f.n->stats.signatures_checked;

	send_records(0, count);
	end_sync();
	return f.n->stats.signatures_checked - before;
}

static int port_of(const char *id)
{
	return fix_port(&f, &owner.id.mid, id);
}

static const struct kith_service_entry *entry_of(uint32_t place)
{
	return kith_catalogue_find(f.n, person_peer(&f, &owner), bytes[place] + KITH_RECORD_HEAD);
}

static bool is_kept(uint32_t place)
{
	struct kith_bytes entry;
	bool is_found = false;

	kith_node_keep_all(f.n);
	while (kith_node_keep(f.n, &entry) == 1)
		is_found |= kith_bytes_equal(
			records[place],
			(struct kith_bytes){entry.p + KITH_KEPT_HEAD,
					    entry.len - KITH_KEPT_HEAD - KITH_KEPT_MAC});
	return is_found;
}

static int set_up(void **)
{
	struct kith_msg hello = line_hello();

	fix_setup(&f);
	kith_node_read_ahead(f.n);
	person_init(&f, &seed, 1);
	person_init(&f, &owner, 2);
	person_may_offer(&f, &owner, KITH_RIGHT_SERVICE, "*");
	hello.f = KITH_HELLO_READY | KITH_HELLO_DEFERS;
	assert_int_equal(kith_node_join(f.n, f.now, &seed.addr, 1), 0);
	fix_run(&f, KITH_MS);
	assert_true(line_answer(&f, &line, &seed));
	say(&line, hello);
	say(&line, (struct kith_msg){.kind = KITH_MSG_END});
	fix_run(&f, 2 * KITH_SECOND);
	send_owner(&seed);
	count = seq = 0;
	add_service(&owner, "a");
	add_service(&owner, "b");
	add_service(&owner, "cache");
	return 0;
}

static int tear_down(void **)
{
	fix_check(&f);
	line_fini(&f, &line);
	fix_end(&f);
	return 0;
}

/* --- what a manifest proves --- */

static void one_signature_proves_all_services(void **)
{
	add_manifest();
	assert_int_equal(deliver(), 1);
	assert_true(port_of("a") == PORT && port_of("cache") == PORT && port_of("last") == PORT);
	assert_true(kith_node_is_checking(f.n) && is_kept(LAST) && !is_kept(A));
	fix_run(&f, KITH_SECOND);
	assert_true(!kith_node_is_checking(f.n) && is_kept(A));
}

static void a_pause_in_the_stream_costs_only_the_records_before_it(void **)
{
	add_manifest();
	send_owner(&owner);
	send_records(A, B);
	fix_run(&f, KITH_MS);
	assert_false(entry_of(A)->is_unchecked);
	send_records(B, count);
	end_sync();
	assert_true(entry_of(B)->is_unchecked && entry_of(C)->is_unchecked);
}

static void a_record_that_gossip_brought_first_spoils_no_manifest(void **)
{
	add_manifest();
	(void)person_known(&f, &owner);
	assert_int_equal(person_tells(&f, NULL, bytes[B], records[B].len), KITH_STORE_NEWS);
	(void)deliver();
	assert_true(entry_of(C)->is_unchecked && !entry_of(B)->is_unchecked);
}

static void an_altered_record_is_refused(void **)
{
	add_manifest();
	bytes[B][PORT_AT] ^= 1;
	assert_int_equal(deliver(), count);
	assert_true(port_of("a") == PORT && port_of("b") == -1 && port_of("cache") == PORT);
	assert_int_equal(f.n->stats.drops.record_signature, 1);
}

static void a_forged_manifest_proves_nothing(void **)
{
	bytes[B][PORT_AT] ^= 1;
	add_manifest();
	spoil_signature(LAST);
	(void)deliver();
	assert_true(port_of("a") == PORT && port_of("b") == -1 && port_of("last") == -1);
}

static void a_replayed_manifest_proves_no_further_record(void **)
{
	add_manifest();
	add_service(&owner, "more");
	spoil_signature(count - 1);
	assert_int_equal(deliver(), count);
	assert_true(port_of("a") == PORT && port_of("more") == -1);
}

static void a_replayed_manifest_revives_no_deleted_service(void **)
{
	add_manifest();
	send_owner(&owner);
	send_records(0, count);
	(void)person_known(&f, &owner);
	assert_int_equal(person_offers(&f, &owner, NULL, "b", ++seq, 0), KITH_STORE_NEWS);
	end_sync();
	assert_true(entry_of(A)->is_unchecked);
	assert_true(port_of("a") == PORT && port_of("b") == -1);
}

static void a_manifest_of_an_earlier_epoch_proves_nothing(void **)
{
	add_manifest();
	owner.epoch++;
	assert_int_equal(deliver(), 0);
	assert_int_equal(f.n->catalogue->count, 0);
}

static void a_manifest_proves_no_record_of_another_owner(void **)
{
	struct person victim;

	person_init(&f, &victim, 3);
	person_may_offer(&f, &victim, KITH_RIGHT_SERVICE, "*");
	send_owner(&victim);
	add_service(&victim, "theirs");
	spoil_signature(count - 1);
	add_manifest();
	(void)deliver();
	assert_int_equal(fix_port(&f, &victim.id.mid, "theirs"), -1);
}

/* --- an owner that signs a manifest over a bad signature --- */

static void deliver_hidden_forgery(void)
{
	spoil_signature(B);
	add_manifest();
	assert_int_equal(deliver(), 1);
	assert_int_equal(port_of("b"), PORT);
	fix_forget(&f);
}

static void expect_removal(void)
{
	fix_run(&f, KITH_SECOND);
	assert_true(port_of("a") == PORT && port_of("b") == -1);
	assert_int_equal(fix_changes(&f, KITH_SERVICE_REMOVED), 1);
	assert_int_equal(f.n->stats.drops.record_signature, 1);
}

static void a_hidden_forgery_is_not_gossiped(void **)
{
	deliver_hidden_forgery();
	assert_non_null(kith_rumor_of(f.n, entry_of(LAST)->rumor, &entry_of(LAST)->record->fact));
	assert_null(kith_rumor_of(f.n, entry_of(B)->rumor, &entry_of(B)->record->fact));
}

static void a_hidden_forgery_is_not_stored(void **)
{
	deliver_hidden_forgery();
	assert_false(is_kept(B));
	expect_removal();
	assert_true(is_kept(A) && !is_kept(B));
}

static uint32_t fetch(uint32_t place)
{
	uint8_t encoded[KITH_RECORD_ID_MAX];
	struct kith_record_id id;

	assert_true(kith_record_id_of(records[place], &id));
	person_pair(&f, &seed);
	person_say(&f, &seed,
		   &(struct kith_msg){.kind = KITH_MSG_FETCH,
				      .blob = {encoded, kith_record_id_write(&id, encoded)}});
	return person_heard(&f, &seed, KITH_MSG_RECORD, NULL);
}

static void a_hidden_forgery_cannot_be_fetched(void **)
{
	deliver_hidden_forgery();
	assert_int_equal(fetch(B), 0);
	assert_int_equal(fetch(A), 1);
	expect_removal();
}

/* Returns the number of service records in the node's answer to the question. */
static uint32_t ask_in_a_sync(struct kith_msg question)
{
	const struct kith_msg turn[] = {line_hello(), question, {.kind = KITH_MSG_END}};
	struct line call;

	assert_true(line_open(&f, &call, &seed, 2));
	line_say(&f, &call, turn, 3, false);
	const uint32_t heard = line_heard(&call, KITH_MSG_RECORD, NULL);

	line_fini(&f, &call);
	return heard;
}

static void a_hidden_forgery_is_not_sent_with_its_owner(void **)
{
	deliver_hidden_forgery();
	assert_int_equal(ask_in_a_sync((struct kith_msg){.kind = KITH_MSG_NEED,
							 .blob = {owner.id.mid.b, 16}}),
			 count - 1);
	expect_removal();
}

static void a_hidden_forgery_is_not_sent_as_a_difference(void **)
{
	deliver_hidden_forgery();
	assert_int_equal(ask_in_a_sync((struct kith_msg){.kind = KITH_MSG_SERVICES,
							 .mid = owner.id.mid.b,
							 .e = owner.epoch}),
			 count - 1);
	expect_removal();
}

static void a_save_that_outlasts_the_checks_misses_nothing(void **)
{
	struct kith_bytes entry;
	uint32_t services = 0;

	add_manifest();
	(void)deliver();
	do /* up to the end of the members */
		assert_int_equal(kith_node_keep(f.n, &entry), 1);
	while (!person_peer(&f, &owner)->is_kept || !person_peer(&f, &seed)->is_kept);
	f.n->kept->at++;
	fix_run(&f, KITH_SECOND);
	while (kith_node_keep(f.n, &entry) == 1)
		assert_int_equal(entry.p[3] == FLAG_UNINFORMED, entry.p[1] != MARK);
	for (uint32_t place = A; place <= LAST; place++)
		services += entry_of(place)->is_kept;
	assert_int_equal(services, count);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(one_signature_proves_all_services),
		TEST(a_pause_in_the_stream_costs_only_the_records_before_it),
		TEST(a_record_that_gossip_brought_first_spoils_no_manifest),
		TEST(an_altered_record_is_refused),
		TEST(a_forged_manifest_proves_nothing),
		TEST(a_replayed_manifest_proves_no_further_record),
		TEST(a_replayed_manifest_revives_no_deleted_service),
		TEST(a_manifest_of_an_earlier_epoch_proves_nothing),
		TEST(a_manifest_proves_no_record_of_another_owner),
		TEST(a_hidden_forgery_is_not_gossiped),
		TEST(a_hidden_forgery_is_not_stored),
		TEST(a_hidden_forgery_cannot_be_fetched),
		TEST(a_hidden_forgery_is_not_sent_with_its_owner),
		TEST(a_hidden_forgery_is_not_sent_as_a_difference),
		TEST(a_save_that_outlasts_the_checks_misses_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
