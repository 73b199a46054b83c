/* SPDX-License-Identifier: ISC */
/* Checks the promises of kith-delegation(7) for every combination of the plan's inputs. */
#include "files/plan.h"
#include "base/crc.h"
#include "base/cur.h"
#include "files/machine.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { DAY_S = 86400, NOW_S = 1000 * DAY_S, OWN_KEY = 1, FORMER_KEY, NEW_KEY };
enum host { NEW_HOST, BY_NAME, BY_TICKET, BY_POOL, HOSTS };

static struct kith_idfile installed = {.name = "web",
				       .authority_count = 1,
				       .cluster_keys = {{OWN_KEY}},
				       .cluster_key_count = 1,
				       .seeds = {"old"},
				       .seed_count = 1};
static struct kith_idfile offered = {
	.authority_count = 1, .cluster_key_count = 1, .seeds = {"new"}, .seed_count = 1};
static struct kith_former_keys former = {.count = 1};
static struct kith_plan_input in;
static struct kith_plan plan;
static struct {
	unsigned number, rest;
	enum host host;
	int age, gain_days; /* age: -1 is earlier, 0 the file in use, 1 later */
	bool is_foreign;
} row;

#define IMPLIES(cause, effect) claim(!(cause) || (effect), #effect)

static void claim(bool holds, const char *text)
{
	if (!holds)
		fail_msg("combination %u, verdict %u: not %s", row.number, plan.verdict, text);
}

static unsigned draw(unsigned choices)
{
	const unsigned choice = row.rest % choices;

	row.rest /= choices;
	return choice;
}

/* Returns false after the last combination. */
static bool set_up(void)
{
	static const uint8_t flags[HOSTS] = {0, 0, KITH_VOUCH_TICKET, KITH_VOUCH_POOL};
	static const int gains_days[] = {-200, -32, -31, 0, 9};
	static const char *const names[] = {NULL, "web", "other"};

	row.rest = row.number;
	row.host = (enum host)draw(HOSTS);
	row.age = (int)draw(3) - 1;
	row.gain_days = gains_days[draw(5)];
	offered.authorities[0][0] = row.is_foreign = draw(2);
	offered.has_ticket = draw(2);
	offered.cluster_keys[0][0] = (uint8_t)(OWN_KEY + draw(3));
	in = (struct kith_plan_input){.former = &former, .now_s = NOW_S, .name = names[draw(3)]};
	in.installed = (struct kith_membership){.file = row.host == NEW_HOST ? NULL : &installed,
						.signer.flags = flags[row.host],
						.issued_ms = 5000,
						.until_s = NOW_S + (draw(2) ? 100 : -1) * DAY_S};
	in.offered = (struct kith_membership){.file = &offered,
					      .signer = {.key = {row.age != 0}, .name = "*"},
					      .issued_ms = (uint64_t)(5 + row.age) * 1000,
					      .until_s = in.installed.until_s +
							 (int64_t)row.gain_days * DAY_S};
	in.is_forced = draw(2);
	in.is_running = draw(2);
	in.is_unattended = draw(2);
	in.is_revoked = draw(2);
	in.is_copy = draw(2);
	in.is_damaged = draw(2);
	return row.rest == 0;
}

static void check_certificate(void)
{
	const bool has_expired = in.installed.until_s <= NOW_S,
		   is_valid = in.offered.until_s > NOW_S;
	const bool is_shorter = row.gain_days < (offered.has_ticket ? 0 : -31);
	const bool fits = offered.has_ticket ? row.host != BY_NAME && !in.is_copy && in.name == NULL
					     : !in.is_running && !in.is_unattended;
	const bool is_installed = plan.verdict == KITH_PLAN_INSTALL;

	IMPLIES(is_installed && row.age != 0 && !in.is_revoked && !has_expired,
		row.age > 0 && !is_shorter);
	IMPLIES(fits && is_valid && row.age > 0 && !is_shorter, is_installed);
	IMPLIES(fits && is_valid && row.age != 0 && (in.is_revoked || has_expired), is_installed);
	IMPLIES(fits && is_valid && row.age == 0 && in.is_damaged, is_installed);
	IMPLIES(fits && is_valid && offered.has_ticket && row.host == BY_POOL,
		!kith_plan_refuses(&plan));
}

static void check_keys_and_seeds(void)
{
	const bool is_news = row.age > 0 && in.offered.until_s > NOW_S;
	const uint8_t wanted = is_news && offered.cluster_keys[0][0] == NEW_KEY ? NEW_KEY : OWN_KEY;

	IMPLIES(true, plan.file.cluster_key_count == 1 && plan.file.cluster_keys[0][0] == wanted);
	IMPLIES(row.age != 0, strcmp(plan.file.seeds[0], is_news ? "new" : "old") == 0);
}

static void check_member(void)
{
	const bool is_refused = kith_plan_refuses(&plan),
		   is_new = plan.verdict == KITH_PLAN_NEW_IDENTITY;

	IMPLIES(offered.has_ticket && row.host == BY_NAME, is_refused);
	IMPLIES(offered.has_ticket && in.is_copy, is_refused || is_new);
	IMPLIES(is_new, in.is_copy || (in.name != NULL && strcmp(in.name, "web") != 0));
	IMPLIES(!is_new && !is_refused, strcmp(plan.name, "web") == 0);
	IMPLIES(in.is_running, !is_new && !plan.leaves_cluster);
	IMPLIES(row.is_foreign && in.is_unattended && !in.is_copy, is_refused);
	IMPLIES(!is_refused, plan.leaves_cluster == row.is_foreign);
	if (row.is_foreign || in.is_forced)
		return;
	check_certificate();
	if (!is_refused)
		check_keys_and_seeds();
}

static void every_input_keeps_the_rules(void **state)
{
	const uint8_t key[KITH_KEY_LEN] = {FORMER_KEY};
	unsigned verdicts = 0;

	(void)state;
	kith_put_u32(former.crcs[0], kith_crc32(key, sizeof key));
	for (; set_up(); row.number++) {
		kith_plan_make(&plan, &in);
		verdicts |= 1U << plan.verdict;
		IMPLIES(kith_plan_certifies(&plan), in.offered.until_s > NOW_S);
		if (row.host != NEW_HOST)
			check_member();
	}
	assert_int_equal(verdicts, (1U << KITH_PLAN_BAD_NAME) - 1);
}

/* Each letter is a key. */
static struct kith_former_keys list_of(const char *keys)
{
	struct kith_former_keys list = {.count = 0};

	for (; *keys != '\0'; keys++)
		kith_former_keys_add(&list, (uint8_t[KITH_KEY_LEN]){(uint8_t)*keys});
	return list;
}

static void set_keys(struct kith_idfile *f, const char *keys, const char *replaced)
{
	*f = (struct kith_idfile){.name = "web", .authority_count = 1, .former = list_of(replaced)};
	for (; *keys != '\0'; keys++)
		f->cluster_keys[f->cluster_key_count++][0] = (uint8_t)*keys;
}

static void a_later_ticket_brings_no_older_key(void **state)
{
	static const struct {
		const char *own, *given_up, *listed, *offered, *replaced, *wanted;
	} rows[] = {
		{"b", "", "a", "a", "", "b"},	 /* the host joined after the change */
		{"b", "", "a", "ab", "", "b"},	 /* the file stopped after round 1 */
		{"c", "", "ab", "b", "a", "c"},	 /* the file missed the second change */
		{"cb", "ab", "", "a", "", "cb"}, /* some peers still send with b */
		{"a", "", "", "b", "a", "b"},	 /* the host missed a change */
		{"b", "", "a", "c", "", "c"},	 /* likewise, and the file has no list */
		{"a", "", "", "ab", "", "ab"},	 /* round 1 */
		{"ab", "", "", "ba", "a", "ba"}, /* round 2 */
		{"ba", "a", "a", "b", "a", "b"}, /* round 3 */
		{"ba", "", "a", "a", "b", "a"},	 /* the operator undid a change of the file */
	};
	static struct kith_idfile old, new;

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		const struct kith_former_keys given_up = list_of(rows[i].given_up);
		char keys[KITH_CLUSTER_KEYS_MAX + 1] = "";

		set_keys(&old, rows[i].own, rows[i].listed);
		set_keys(&new, rows[i].offered, rows[i].replaced);
		new.has_ticket = true;
		in = (struct kith_plan_input){
			.installed = {.file = &old, .signer.flags = KITH_VOUCH_TICKET},
			.offered = {.file = &new, .signer.key = {1}, .until_s = DAY_S},
			.former = &given_up};
		kith_plan_make(&plan, &in);
		for (int k = 0; k < plan.file.cluster_key_count; k++)
			keys[k] = (char)plan.file.cluster_keys[k][0];
		if (strcmp(keys, rows[i].wanted) != 0 ||
		    plan.file.former.count < old.former.count ||
		    plan.file.former.count < new.former.count)
			fail_msg("row %zu: keys %s", i, keys);
	}
}

static void a_damaged_list_keeps_its_whole_entries(void **state)
{
	static const char text[] = "# former-keys = 00000001 00000002 0000000x 00000004\n";
	struct kith_former_keys list;

	(void)state;
	for (size_t len = 0; len < sizeof text; len++) {
		kith_former_keys_parse(&list, text, len);
		assert_int_equal(list.count, (len >= 24) + (len >= 33));
	}
}

static void a_copy_needs_a_lasting_id_or_two_marks(void **state)
{
	/* The id, whether it lasts, its time, the host name and the hardware. */
	static const struct {
		struct kith_machine_marks recorded, here;
		bool differs;
	} rows[] = {
		{{true, {1, 1, 1, 1, 1}}, {true, {2, 1, 1, 1, 1}}, true},
		{{true, {1, 1, 1, 1, 1}}, {true, {1, 1, 1, 2, 0}}, false}, /* renamed */
		{{true, {1, 1, 1, 1, 1}}, {true, {1, 1, 1, 1, 2}}, false}, /* new hardware */
		{{true, {1, 1, 1, 1, 1}}, {true, {1, 1, 1, 2, 2}}, true},  /* cloned as it was */
		{{true, {1, 1, 1, 1, 0}}, {true, {1, 1, 2, 2, 0}}, true},  /* the id came back */
		{{true, {1, 0, 1, 1, 1}}, {true, {2, 0, 2, 1, 1}}, false}, /* read-only /etc */
		{{true, {1, 0, 1, 1, 1}}, {true, {2, 0, 2, 2, 1}}, true},  /* and its clone */
		{{true, {1, 0, 1, 1, 1}}, {true, {1, 1, 2, 2, 1}}, false}, /* after a first boot */
		{{true, {1}}, {true, {1, 1, 2, 2, 2}}, false},		   /* recorded by 1.2.0 */
		{{true, {1}}, {true, {2, 1, 2, 2, 2}}, true},
		{{true, {1, 1, 1, 1, 1}}, {false, {0}}, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		if (kith_machine_differs(&rows[i].recorded, &rows[i].here) != rows[i].differs)
			fail_msg("row %zu", i);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_input_keeps_the_rules),
		cmocka_unit_test(a_later_ticket_brings_no_older_key),
		cmocka_unit_test(a_damaged_list_keeps_its_whole_entries),
		cmocka_unit_test(a_copy_needs_a_lasting_id_or_two_marks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
