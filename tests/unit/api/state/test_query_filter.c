/* SPDX-License-Identifier: ISC */
#include "api/state/filter.h"
#include "api/state/state.h"
#include "support/fake_node.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* The members that the rows speak of, by their letter. */
static struct kith_node *node;
static struct kith_app app;
static const char letters[] = "wxdef";

static int set_up(void **state)
{
	struct kith_member *m;

	(void)state;
	node = app.host.node = fake_node_new(8);
	m = fake_node_add(node, "web-1", KITH_STATUS_ALIVE, 0); /* w */
	fake_node_tags(m, "\x82\xA2" "dc\xA2" "eu\xA4role\xA3web", 16);
	m = fake_node_add(node, "web-2", KITH_STATUS_SUSPECT, 0); /* x */
	m->zone = "b";
	m->rtt = 1500;
	fake_node_tags(m, "\x81\xA4role\xA3web", 10);
	m = fake_node_add(node, "db-1", KITH_STATUS_FAILED, 0); /* d */
	m->zone = "b";
	fake_node_tags(m, "\x82\xA2" "dc\xA2us\xA4role\xA2" "db", 15);
	m = fake_node_add(node, "db-2", KITH_STATUS_LEFT, 0); /* e */
	m->zone = "";
	m->version[1] = 2;
	m = fake_node_add(node, "old", KITH_STATUS_RESTARTING, 0); /* f */
	m->addr_count = 2;
	m->addrs[1] = (struct kith_addr){.ip = {0xFD, [15] = 1}, .port = 99, .family = 6};
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	fake_node_free(node);
	return 0;
}

/* Words with a bar between, as the command brings them. */
static void read_words(struct kith_expr *e, const struct kith_expr_fields *fields, const char *words)
{
	char text[256], why[KITH_EXPR_WHY_MAX];
	size_t len = strlen(words);

	for (size_t i = 0; i < len; i++)
		text[i] = words[i] == '|' ? '\n' : words[i];
	if (kith_expr_parse(e, fields, (struct kith_bytes){(const uint8_t *)text, len}, why) != 0)
		fail_msg("'%s': %s", words, why);
}

static bool chooses(const char *words, const struct kith_member *m)
{
	struct kith_expr e;

	read_words(&e, &kith_filter_members, words);
	return kith_filter_selects(&e, &app, m);
}

static void the_quarantined_are_nothing_else(void **state)
{
	struct kith_member *m = &node->members[0];

	(void)state;
	assert_true(chooses("state=alive", m));
	assert_false(chooses("state=quarantined", m));
	m->quarantined = true;
	assert_false(chooses("state=alive,suspect,failed", m));
	assert_true(chooses("state=quarantined", m));
	assert_true(chooses("state=failed,quarantined", m));
	m->status = KITH_STATUS_FAILED;
	assert_true(chooses("state == quarantined", m));
	assert_false(chooses("state=failed", m));
	m->quarantined = false;
	m->status = KITH_STATUS_ALIVE;
}

static void a_member_behind_a_lost_hub_is_unknown_and_still_alive(void **state)
{
	const struct kith_member *m = &node->members[0];

	(void)state;
	node->unanswered = 1;
	node->reach = KITH_REACH_RELAYED;
	assert_false(chooses("state=unknown", m));
	node->lacks_hub = true;
	assert_true(chooses("state=unknown", m));
	assert_true(chooses("state=alive", m));
	assert_false(chooses("state=u*", m));
	assert_false(chooses("state != unknown", m));
	node->unanswered = 0;
	node->reach = KITH_REACH_DIRECT;
	node->lacks_hub = false;
}

static void words_choose_members(void **state)
{
	static const struct {
		const char *words, *chosen;
	} rows[] = {
		{"", "wxdef"},
		{"web-1", "w"}, {"web-*", "wx"}, {"name=web-?", "wx"}, {"node=web-?", "wx"}, {"web-*|db-1", "wxd"},
		{"nothing", ""}, {"old|name=db-2", "ef"},
		{"zone=a", "wf"}, {"zone=b", "xd"}, {"zone=", "e"}, {"zone=|state=left", "e"}, {"zone=*", "wxdef"},
		{"zone=a|zone=b", "wxdf"}, {"zone=a,b", "wxdf"}, {"zone is empty", "e"},
		{"state=failed", "d"}, {"state=failed,left", "de"}, {"state=failed|state=alive", "wd"},
		{"state=alive,restarting,suspect,failed,left", "wxdef"},
		{"tag:role=web", "wx"}, {"tag:role=*", "wxd"}, {"tag:role", "wxd"}, {"tag:dc", "wd"},
		{"tag:dc=eu|tag:role=web", "w"}, {"tag:dc=eu|tag:dc=us", "wd"}, {"tag:none=", ""},
		{"tags.role == web", "wx"}, {"tags[\"role\"] != web", "def"}, {"dc in tags", "wd"},
		{"id=0001*", "w"}, {"id=00*", "wxdef"}, {"id=1*", ""}, {"id=00010101010101010101010101010101", "w"},
		{"version=0.1.*", "wxdf"}, {"version=0.2.0", "e"}, {"version > 0.1.9", "e"}, {"version < 0.10", "wxdef"},
		{"addr=10.0.0.1", "w"}, {"addr=10.0.0.1:5484", "w"}, {"addr=10.0.0.*", "wxdef"},
		{"addr=[fd00::1]:99", "f"}, {"addr=fd00::1", "f"},
		{"rtt < 1ms", "w"}, {"rtt < 2ms", "wx"}, {"rtt > 1ms", "x"}, {"not|rtt < 2ms", "def"},
		{"epoch >= 0", "wxdef"}, {"epoch < 0", ""},
		{"not|web-*", "def"}, {"not web-*", "def"}, {"not|not|web-*", "wx"}, {"not not web-1", "w"},
		{"not|zone=b|web-*", "w"}, {"zone=b|not|state=failed", "x"}, {"not|tag:dc", "xef"},
		{"web-*|zone=b", "x"}, {"not|web-1|not|web-2", "def"}, {"web-*|or|zone=b", "wxd"},
		{"(|web-1|or|zone=b|)|and|not|state|==|failed", "wx"},
	};
	struct kith_expr e;
	struct kith_member m;
	char chosen[8];

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		uint32_t cursor = 0;
		size_t count = 0;

		read_words(&e, &kith_filter_members, rows[i].words);
		while (kith_node_members(node, &cursor, &m))
			if (kith_filter_selects(&e, &app, &m))
				chosen[count++] = letters[cursor - 1];
		chosen[count] = '\0';
		if (strcmp(chosen, rows[i].chosen) != 0)
			fail_msg("'%s' chooses '%s', not '%s'", rows[i].words, chosen, rows[i].chosen);
	}
}

/* web of web-1 with all that can be said, and a bare one of web-2. */
static void words_choose_services(void **state)
{
	static const struct {
		const char *words;
		bool rich, bare;
	} rows[] = {
		{"", true, true}, {"web", true, false}, {"w*", true, false}, {"web|bare", true, true},
		{"id=web", true, false}, {"node=web-1", true, false}, {"node_id=0001*", true, false}, {"node=web-*", true, true},
		{"zone=b", false, true}, {"state=alive", true, false}, {"state=suspect", false, true},
		{"health=passing", false, true}, {"health != passing", true, false}, {"drained=true", true, false},
		{"drained == false", false, true}, {"note=disk*", true, false}, {"note is empty", false, true},
		{"tag=v1", true, false}, {"v1 in tags", true, false}, {"tags is empty", false, true},
		{"meta.env=prod", true, false}, {"meta:env", true, false}, {"meta.env != prod", false, true},
		{"port=80", true, false}, {"port < 80", false, false}, {"port is empty", false, true},
		{"weight > 1", true, false}, {"addr=192.0.2.*", true, false}, {"addr=10.0.0.2", false, true},
		{"rtt < 1ms", true, false}, {"rtt >= 1ms", false, true}, {"version=0.1.*", true, true},
		/* 10^64 is 0 in 64 bits: no divisor. */
		{"rtt >= 0.0000000000000000000000000000000000000000000000000000000000000001s", true, true},
		{"epoch >= 0", true, true},
	};
	struct kith_offer rich, bare;
	const struct kith_filter_offer objects[] = {{node, &rich}, {node, &bare}};
	struct kith_expr e;

	(void)state;
	rich = (struct kith_offer){
		.service = *fake_node_offer(node, &node->members[0], "web", 80),
		.member = &node->members[0]};
	rich.service.health = KITH_SERVICE_CRITICAL;
	rich.service.maintenance = true;
	rich.service.weight = 3;
	rich.service.note = (struct kith_bytes){(const uint8_t *)"disk full", 9};
	rich.service.tags = (struct kith_bytes){(const uint8_t *)"\x92\xA2v0\xA2v1", 7};
	rich.service.meta = (struct kith_bytes){(const uint8_t *)"\x81\xA3" "env\xA4prod", 10};
	rich.service.addrs = (struct kith_bytes){(const uint8_t *)"\x91\xA9" "192.0.2.1", 11};
	bare = (struct kith_offer){
		.service = *fake_node_offer(node, &node->members[1], "bare", 0),
		.member = &node->members[1]};
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		read_words(&e, &kith_filter_services, rows[i].words);
		if (kith_expr_matches(&e, &objects[0]) != rows[i].rich ||
		    kith_expr_matches(&e, &objects[1]) != rows[i].bare)
			fail_msg("'%s'", rows[i].words);
	}
}

static void only_marked_fields_are_cached(void **state)
{
	static const struct kith_expr_field row = {"new", KITH_EXPR_TEXT, .id = 0};
	static const struct kith_expr_fields added = {.rows = &row, .count = 1};
	const struct kith_expr_fields *tables[] = {&kith_filter_members, &kith_filter_services};
	const char *uncached[] = {"zone=b and rtt<2ms", "not version=1.0.0", "web* or epoch>1"};
	struct kith_expr e;

	(void)state;
	for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
		read_words(&e, tables[i], "web* and zone=b and not state=failed");
		assert_true(kith_expr_is_cacheable(&e));
		for (size_t j = 0; j < sizeof(uncached) / sizeof(uncached[0]); j++) {
			read_words(&e, tables[i], uncached[j]);
			assert_false(kith_expr_is_cacheable(&e));
		}
	}
	read_words(&e, &kith_filter_members, "state=failed,asleep");
	assert_false(kith_expr_is_cacheable(&e));
	read_words(&e, &added, "new=x");
	assert_false(kith_expr_is_cacheable(&e));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(words_choose_members),
		cmocka_unit_test(the_quarantined_are_nothing_else),
		cmocka_unit_test(a_member_behind_a_lost_hub_is_unknown_and_still_alive),
		cmocka_unit_test(words_choose_services),
		cmocka_unit_test(only_marked_fields_are_cached),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
