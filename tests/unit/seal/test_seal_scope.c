/* SPDX-License-Identifier: ISC */
/* Which certificates lie inside a scope: the rules of seal/scope.h, a row each, and just outside. */
#include "seal/scope.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { NOW_S = 1800000000, HOUR_S = 3600, ANY = 0xff };

struct row {
	/* the scope */
	const char *name, *zone, *services;
	uint8_t rights;
	uint16_t hours;
	/* the certificate */
	const char *is, *in, *roles;
	uint8_t gives;
	uint32_t lasts_s;
	enum kith_scope_fault fault;
};

static const struct row rows[] = {
	{"*", "", "*", ANY, 0, "web-1", "a", "web db-*", ANY, 99, KITH_SCOPE_NONE},
	{"web-*", "", "*", ANY, 0, "web-1", "", "", 0, 99, KITH_SCOPE_NONE},
	{"web-*", "", "*", ANY, 0, "db-1", "", "", 0, 99, KITH_SCOPE_NAME},
	{"web-* db-?", "", "*", ANY, 0, "db-1", "", "", 0, 99, KITH_SCOPE_NONE},
	{"web-* db-?", "", "*", ANY, 0, "db-10", "", "", 0, 99, KITH_SCOPE_NAME},
	{"*", "a", "*", ANY, 0, "x", "a", "", 0, 99, KITH_SCOPE_NONE},
	{"*", "a", "*", ANY, 0, "x", "ab", "", 0, 99, KITH_SCOPE_ZONE},
	{"*", "a", "*", ANY, 0, "x", "", "", 0, 99, KITH_SCOPE_ZONE},
	{"*", "", "*", KITH_RIGHT_SERVICE, 0, "x", "", "", KITH_RIGHT_SERVICE, 99, KITH_SCOPE_NONE},
	{"*", "", "*", KITH_RIGHT_SERVICE, 0, "x", "", "", KITH_RIGHT_EXTERNAL, 99, KITH_SCOPE_RIGHTS},
	/* The two highest bits are a class: 1 is no part of 2, but less. */
	{"*", "", "*", 2 << 6, 0, "x", "", "", 1 << 6, 99, KITH_SCOPE_NONE},
	{"*", "", "*", 2 << 6, 0, "x", "", "", 3 << 6, 99, KITH_SCOPE_RIGHTS},
	{"*", "", "", ANY, 0, "x", "", "", 0, 99, KITH_SCOPE_NONE},
	{"*", "", "", ANY, 0, "x", "", "web", 0, 99, KITH_SCOPE_SERVICES},
	{"*", "", "web", ANY, 0, "x", "", "web", 0, 99, KITH_SCOPE_NONE},
	{"*", "", "web", ANY, 0, "x", "", "web db", 0, 99, KITH_SCOPE_SERVICES},
	{"*", "", "web-* db", ANY, 0, "x", "", "db web-a* web-?", 0, 99, KITH_SCOPE_NONE},
	/* A pattern that is wider in any way. */
	{"*", "", "web-*", ANY, 0, "x", "", "web*", 0, 99, KITH_SCOPE_SERVICES},
	{"*", "", "web-*", ANY, 0, "x", "", "*", 0, 99, KITH_SCOPE_SERVICES},
	{"*", "", "web-?", ANY, 0, "x", "", "web-*", 0, 99, KITH_SCOPE_SERVICES},
	{"*", "", "web-1", ANY, 0, "x", "", "web-?", 0, 99, KITH_SCOPE_SERVICES},
	{"*", "", "*", ANY, 1, "x", "", "", 0, HOUR_S, KITH_SCOPE_NONE},
	{"*", "", "*", ANY, 1, "x", "", "", 0, HOUR_S + 1, KITH_SCOPE_LIFETIME},
	{"*", "", "*", ANY, 0, "x", "", "", 0, 24 * HOUR_S, KITH_SCOPE_NONE},
	{"*", "", "*", ANY, 0, "x", "", "", 0, 24 * HOUR_S + 1, KITH_SCOPE_LIFETIME},
};

static void each_rule_has_its_border(void **state)
{
	size_t i;

	(void)state;
	for (i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct row *r = &rows[i];
		struct kith_vouching scope = {.rights = r->rights, .hours = r->hours,
					      .until = NOW_S + 24 * HOUR_S};
		struct kith_certificate c = {.rights = r->gives, .serial = NOW_S * UINT64_C(1000),
					     .not_after = NOW_S + r->lasts_s};

		memcpy(scope.name, r->name, strlen(r->name) + 1);
		memcpy(scope.zone, r->zone, strlen(r->zone) + 1);
		memcpy(scope.services, r->services, strlen(r->services) + 1);
		memcpy(c.name, r->is, strlen(r->is) + 1);
		memcpy(c.zone, r->in, strlen(r->in) + 1);
		memcpy(c.roles, r->roles, strlen(r->roles) + 1);
		if (kith_scope_judge(&scope, &c) != r->fault)
			fail_msg("row %zu, %s: %s is %s", i, r->name, r->is,
				 kith_scope_fault_text(kith_scope_judge(&scope, &c)));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_rule_has_its_border),
	};

	return cmocka_run_group_tests_name("seal/scope", tests, NULL, NULL);
}
