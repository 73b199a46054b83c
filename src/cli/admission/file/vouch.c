/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/vouch.h"

#include "base/glob.h"
#include "base/shell.h"
#include "base/text.h"
#include "seal/scope.h"
#include "wire/vouching.h"

#include <string.h>
#include <time.h>

/* Whether a name may match: names are all of these letters, and no other sign stands for something. */
static bool is_pattern_of_names(const char *pattern)
{
	return *pattern != '.' && *pattern != '-' &&
	       pattern[strspn(pattern, "abcdefghijklmnopqrstuvwxyz0123456789.-*?")] == '\0';
}

/* The patterns of a repeatable flag; USAGE if they are none or too long. */
static enum kith_exit read_patterns(struct kith_cli *c, const struct kith_args *a, const char *flag,
				    char *out, size_t size)
{
	struct kith_text t;
	const char *pattern;
	unsigned at = 0;

	kith_text_init(&t, out, size);
	while ((pattern = kith_args_next(a, flag, &at)) != NULL) {
		if (*pattern == '\0' || strchr(pattern, ' ') != NULL)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "repeat the flag for each pattern",
					     "--%s: '%s' is not a valid name pattern", flag, pattern);
		if (strcmp(flag, "name") == 0 && !is_pattern_of_names(pattern))
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "use a-z, 0-9, '.' and '-'; '*' matches any text, '?' one character",
					     "--%s: '%s' cannot match any valid name", flag, pattern);
		kith_text_str(&t, t.len > 0 ? " " : "");
		kith_text_str(&t, pattern);
	}
	if (!t.cut)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use fewer or shorter patterns; '*' matches any text",
			     "--%s: the patterns together are longer than %zu bytes", flag, size - 1);
}

/* A sentence's end: "names web-*, zone b, services *". */
enum { SCOPE_TEXT_MAX = KITH_SCOPE_NAME_MAX + KITH_ZONE_MAX + KITH_SCOPE_SERVICES_MAX + 96 };

static const char *tell_scope(const struct kith_vouching *v, char text[SCOPE_TEXT_MAX])
{
	snprintf(text, SCOPE_TEXT_MAX, "its scope: names %s%s%s, services %s%s%s%s", v->name,
		 *v->zone != '\0' ? ", zone " : "", v->zone, *v->services != '\0' ? v->services : "none",
		 (v->rights & KITH_RIGHT_EXTERNAL) != 0 ? "" : " at the host's own addresses",
		 (v->rights & KITH_RIGHT_EVENT) != 0 ? "" : ", no events",
		 (v->rights & KITH_RIGHT_QUERY) != 0 ? "" : ", no queries");
	return text;
}

struct kith_vouching kith_vouch_own_scope(const struct kith_authority_file *authority)
{
	struct kith_vouching all = {.rights = KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_SERVICE |
					      KITH_RIGHT_EXTERNAL,
				    .flags = KITH_VOUCH_VOUCHES, .until = UINT32_MAX, .name = "*", .services = "*"};

	if (authority->vouching_count > 0)
		(void)kith_vouch_read(&authority->vouchings[authority->vouching_count - 1], &all);
	return all;
}

uint8_t kith_vouch_withheld(const struct kith_args *a)
{
	return (kith_args_has(a, "no-events") ? KITH_RIGHT_EVENT : 0) |
	       (kith_args_has(a, "no-queries") ? KITH_RIGHT_QUERY : 0) |
	       (kith_args_has(a, "no-services") ? KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL : 0);
}

uint8_t kith_vouch_granted(const struct kith_args *a)
{
	return (kith_args_has(a, "events") ? KITH_RIGHT_EVENT : 0) |
	       (kith_args_has(a, "queries") ? KITH_RIGHT_QUERY : 0);
}

void kith_vouch_limit_sending(const struct kith_args *a, uint8_t inherited, struct kith_vouching *v)
{
	v->rights &= inherited | kith_vouch_granted(a) | (uint8_t) ~(KITH_RIGHT_EVENT | KITH_RIGHT_QUERY);
}

enum kith_exit kith_vouch_check_flags(struct kith_cli *c, const struct kith_args *a)
{
	static const char *const pairs[][2] = {{"no-services", "service"},
					       {"no-services", "only-service"},
					       {"no-services", "external"},
					       {"only-service", "service"},
					       {"no-external", "external"},
					       {"no-events", "events"},
					       {"no-queries", "queries"},
					       {"from-log", "trust-renewer"}};

	for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++)
		if (kith_args_has(a, pairs[i][0]) && kith_args_has(a, pairs[i][1]))
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "omit one of them",
					     "--%s contradicts --%s", pairs[i][0], pairs[i][1]);
	return KITH_EXIT_YES;
}

bool kith_vouch_is_renewer_file(const struct kith_authority_file *authority)
{
	return kith_vouch_own_scope(authority).flags == 0;
}

bool kith_vouch_is_pool_file(const struct kith_authority_file *authority)
{
	return kith_vouch_own_scope(authority).flags == KITH_VOUCH_POOL;
}

bool kith_vouch_is_of_ticket(const struct kith_idfile *f)
{
	struct kith_vouching v;

	return f->vouching_count > 0 && kith_vouch_read(&f->vouchings[f->vouching_count - 1], &v) &&
	       (v.flags & KITH_VOUCH_TICKET) != 0;
}

const char *kith_vouch_excess(const struct kith_vouching *own, const struct kith_vouching *v)
{
	if (!kith_globs_cover(own->name, v->name))
		return "--name";
	if (*own->zone != '\0' && strcmp(own->zone, v->zone) != 0)
		return "--zone";
	if (!kith_globs_cover(own->services, v->services))
		return "--service";
	if ((v->rights & ~own->rights & KITH_RIGHT_EXTERNAL) != 0)
		return "--external";
	if ((v->rights & ~own->rights & KITH_RIGHT_EVENT) != 0)
		return "--events";
	if ((v->rights & ~own->rights & KITH_RIGHT_QUERY) != 0)
		return "--queries";
	return (v->rights & ~own->rights) != 0 ? "a withheld right" : NULL;
}

static enum kith_exit judge_scope(struct kith_cli *c, const struct kith_vouching *own,
				  const struct kith_vouching *v)
{
	const char *what = kith_vouch_excess(own, v);
	char scope[SCOPE_TEXT_MAX];

	if (what == NULL)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "outside_scope", tell_scope(own, scope),
			     "%s exceeds the scope of this authority", what);
}

enum kith_exit kith_vouch_scope(struct kith_cli *c, const struct kith_args *a,
				const struct kith_authority_file *authority, int64_t seconds,
				struct kith_vouching *v)
{
	const struct kith_vouching own = kith_vouch_own_scope(authority);
	const char *zone = kith_args_get(a, "zone");
	const int64_t until = (int64_t)time(NULL) + seconds;
	enum kith_exit got = kith_vouch_check_flags(c, a);

	memset(v, 0, sizeof(*v));
	if (got != KITH_EXIT_YES)
		return got;
	if ((own.flags & KITH_VOUCH_VOUCHES) == 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "outside_scope",
				     "its parent authority can allow it: kith "
				     "authority vouch NAME --vouches",
				     "this authority may admit hosts, but may not delegate or create tickets");
	v->rights = (own.rights & ~KITH_RIGHT_EXTERNAL & ~kith_vouch_withheld(a)) | kith_vouch_granted(a);
	if (kith_args_has(a, "external"))
		v->rights |= KITH_RIGHT_EXTERNAL;
	v->until = until < own.until ? (uint32_t)until : own.until;
	memcpy(v->name, own.name, sizeof(v->name));
	memcpy(v->zone, own.zone, sizeof(v->zone));
	if (!kith_args_has(a, "no-services"))
		memcpy(v->services, own.services, sizeof(v->services));
	if (zone != NULL && !kith_name_is_valid(zone, KITH_ZONE_MAX))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "'%s' is not a valid zone name: use up to %d of a-z, 0-9, '.' and '-'",
				     zone,
				     KITH_ZONE_MAX);
	if (zone != NULL)
		memcpy(v->zone, zone, strlen(zone) + 1);
	if (kith_args_has(a, "name"))
		got = read_patterns(c, a, "name", v->name, sizeof(v->name));
	if (got == KITH_EXIT_YES && kith_args_has(a, "service"))
		got = read_patterns(c, a, "service", v->services, sizeof(v->services));
	return got == KITH_EXIT_YES ? judge_scope(c, &own, v) : got;
}

/* Of two words by one authority for one key that which lasts longer counts (core/trust/words.h). */
enum kith_exit kith_vouch_check_end(struct kith_cli *c, const struct kith_authority_file *authority,
				    struct kith_vouching *v, uint32_t former_until_s)
{
	char target[2 * 16 + 1], word[KITH_SHELL_WORD_MAX], hint[KITH_SHELL_WORD_MAX + 80];
	struct kith_mid id;

	/* An heir takes over delegations that outlast its own, although no certificate can. */
	if (v->until < former_until_s && v->until == kith_vouch_own_scope(authority).until)
		v->until = former_until_s;
	if (v->until >= former_until_s)
		return KITH_EXIT_YES;
	kith_authority_id(id.b, v->key);
	kith_hex_write(id.b, sizeof(id.b), target);
	snprintf(hint, sizeof(hint), "kith authority retire %s --authority %s", target,
		 kith_shell_word("", authority->path, word));
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "too_short", hint,
			     "the existing delegation lasts longer and cannot be shortened: raise --days, "
			     "or retire it and delegate to a new authority");
}

/* --- judging --------------------------------------------------------------------------------- */

bool kith_vouch_read(const struct kith_vouching_line *line, struct kith_vouching *v)
{
	struct kith_record_head h;

	if (kith_record_read(line->bytes, line->len, &h) != 0 || h.kind != KITH_RECORD_VOUCH)
		return false;
	v->until = h.expires;
	return kith_vouching_body_read(kith_record_body(line->bytes, &h), v) == 0;
}

int64_t kith_vouch_end_s(const struct kith_vouching *v)
{
	const int64_t by_hours_s = (int64_t)time(NULL) + v->hours * INT64_C(3600);

	return v->hours != 0 && by_hours_s < v->until ? by_hours_s : v->until;
}

void kith_vouch_shorten(struct kith_certificate *cert, uint32_t until, uint16_t hours)
{
	const uint64_t now_s = (uint64_t)time(NULL);
	const uint64_t from_s = cert->serial / 1000 < now_s ? cert->serial / 1000 : now_s;
	uint64_t longest = hours > 0 ? from_s + hours * UINT64_C(3600) : until;

	longest = longest < until ? longest : until;
	cert->not_after = cert->not_after < longest ? cert->not_after : (uint32_t)longest;
}

enum kith_exit kith_vouch_narrow(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_certificate *cert)
{
	for (unsigned i = 0; i < authority->vouching_count; i++) {
		char scope[SCOPE_TEXT_MAX];
		enum kith_scope_fault fault;
		struct kith_vouching v;

		if (!kith_vouch_read(&authority->vouchings[i], &v))
			return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", "copy the file again",
					     "a delegation in the authority file is malformed");
		kith_vouch_shorten(cert, v.until, v.hours);
		fault = kith_scope_judge(&v, cert);
		if (fault != KITH_SCOPE_NONE)
			return kith_cli_fail(c, KITH_EXIT_CONFIG, "outside_scope", tell_scope(&v, scope),
					     "this authority may not admit %s: %s is outside its scope",
					     cert->name, kith_scope_fault_text(fault));
	}
	return KITH_EXIT_YES;
}

void kith_vouch_warn_leaves_ticket(struct kith_cli *c, const char *name,
				   const uint8_t identity[KITH_KEY_LEN], const char *ticket)
{
	char id[2 * 16 + 1];
	struct kith_mid mid;

	kith_mid_make(&mid, identity);
	kith_hex_write(mid.b, sizeof(mid.b), id);
	fprintf(c->err,
		"kith: warning: the new certificate takes %s out of ticket %s\n"
		"      The ticket's expiry, scope, --max and revocation no longer apply to this host.\n"
		"      To expel it, run on the host with the authority file: kith revoke %s\n",
		name, ticket, id);
}
