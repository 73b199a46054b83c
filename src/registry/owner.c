/* SPDX-License-Identifier: ISC */
#include "registry/owner.h"
#include "base/text.h"
#include "directory/address.h"
#include "directory/directory.h"
#include "directory/meta.h"
#include "codec/calls.h"

#include <string.h>

enum { VALUE_SHOWN_BYTES = KITH_CHECK_ID_MAX, PART_BYTES = 880, WHOLE_BYTES = 700 };

static const char operator_hint[] = "change it, or register it as root or in kith.conf";

static bool refuse(struct kith_owner_refusal *no, struct kith_bytes value, const char *problem,
		   const char *hint)
{
	const bool fits = value.len <= VALUE_SHOWN_BYTES;
	struct kith_text t;

	kith_text_init(&t, no->message, sizeof(no->message));
	kith_text_str(&t, "'");
	kith_text_mem(&t, fits ? (const char *)value.p : "...", fits ? value.len : 3);
	kith_text_str(&t, "' ");
	kith_text_str(&t, problem);
	no->hint = hint;
	return false;
}

/* --- names --- */

static bool is_alike(const char *a, const char *b)
{
	return kith_fold_compare(kith_bytes_of(a), kith_bytes_of(b)) == 0;
}

/* Returns true for ":2" to ":99", which number the checks of a service. */
static bool is_check_number(const char *suffix)
{
	const size_t len = suffix != NULL ? strlen(suffix) : 0;

	return (len == 2 || len == 3) && *suffix == ':' &&
	       strspn(suffix + 1, "0123456789") == len - 1;
}

static bool is_tag_suffix(const char *suffix, const struct kith_check *check)
{
	const size_t len = strlen(KITH_CHECK_TAG_INFIX);

	return kith_check_sets_tag(check) && strncmp(suffix, KITH_CHECK_TAG_INFIX, len) == 0 &&
	       strcmp(suffix + len, check->tag) == 0;
}

static bool has_default_id(const struct kith_definition *d, const struct kith_check *check)
{
	static const char prefix[] = "service:";
	const char *id = check->id + strlen(prefix);
	const size_t len = strlen(d->id);

	return strncmp(check->id, prefix, strlen(prefix)) == 0 && strncmp(id, d->id, len) == 0 &&
	       (id[len] == '\0' || is_check_number(id + len) || is_tag_suffix(id + len, check));
}

/* That is how kith containers names its check, also for a rootless engine. */
static bool has_container_id(const struct kith_definition *d, const struct kith_check *check)
{
	const size_t len = strlen(KITH_CONTAINER_CHECK);

	return strncmp(check->id, KITH_CONTAINER_CHECK, len) == 0 &&
	       strcmp(check->id + len, d->id) == 0;
}

/* An id that starts with @ is that of an external node in Consul's catalog. */
static bool has_own_names(const struct kith_offers *o, const struct kith_definition *d,
			  struct kith_owner_refusal *no)
{
	const struct kith_definition *other;

	if (d->id[0] == '@' || is_check_number(strrchr(d->id, ':')))
		return refuse(no, kith_bytes_of(d->id), "is a reserved id",
			      "use one that neither starts with @ nor ends like :2");
	for (uint32_t i = 0; (other = kith_offers_at(o, i)) != NULL; i++) {
		const char *taken = is_alike(other->name, d->name) ? d->name
				    : is_alike(other->id, d->id)   ? d->id
								   : NULL;

		if (taken != NULL && !kith_owner_eq(other->owner, d->owner))
			return refuse(
				no, kith_bytes_of(taken), "belongs to another user on this host",
				"choose another name and id, or have root deregister that service");
	}
	for (uint32_t i = 0; i < d->check_count; i++) {
		const struct kith_check *check = &d->checks[i];
		const struct kith_checked *known =
			kith_checks_find(kith_offers_checks(o), check->id);

		if (!(has_default_id(d, check) || has_container_id(d, check)) ||
		    (known != NULL && strcmp(known->service, d->id) != 0) ||
		    kith_offers_find(o, check->id) != NULL)
			return refuse(no, kith_bytes_of(check->id),
				      "is not available as the id of a check",
				      "omit the check's id, or give the service another id");
	}
	return true;
}

/* --- addresses --- */

/* The other kith- keys mark external services and carry further addresses. */
static bool is_reserved(struct kith_bytes key)
{
	return key.len >= 5 && memcmp(key.p, "kith-", 5) == 0 &&
	       !kith_meta_key_is(key, KITH_META_FOR_APPS);
}

static bool is_on_host(const struct kith_offers *o, const struct kith_definition *d,
		       struct kith_owner_refusal *no)
{
	struct kith_service_def def;
	struct kith_bytes text, value;

	kith_definition_def(d, &def);
	for (size_t at = 0; kith_text_next(def.addrs, &at, &text);)
		if (!kith_offers_is_own(o, text))
			return refuse(no, text,
				      "is not this host, and an application registers no other",
				      operator_hint);
	for (size_t at = 0; def.meta.len > 0 && kith_tag_next(def.meta, &at, &text, &value);)
		if (is_reserved(text))
			return refuse(no, text, "is a meta key that an application may not set",
				      operator_hint);
	return true;
}

/* --- checks --- */

/* Takes only localhost and literals: DNS could resolve any other name to another host. A target
 * that is not plainly HOST[:PORT] is its own "host" here, and so is refused. */
static bool is_local_target(const struct kith_offers *o, const struct kith_check *check)
{
	struct kith_bytes host = kith_address_host(kith_bytes_of(check->target));
	struct kith_addr addr;

	if (host.len == strlen(check->target))
		return false;
	if (host.p[0] == '[')
		host = (struct kith_bytes){host.p + 1, host.len - 2};
	return kith_address_is_loopback(host) ||
	       (kith_address_scan(host, &addr) && kith_offers_is_own(o, host));
}

static bool is_harmless(const struct kith_offers *o, const struct kith_check *check,
			struct kith_owner_refusal *no)
{
	const struct kith_bytes target = kith_bytes_of(check->target);

	if (check->kind == KITH_CHECK_TTL)
		return true;
	if (check->kind == KITH_CHECK_EXEC || !is_local_target(o, check))
		return refuse(no, target, "is not a target that an application may check",
			      "use localhost or an IP address of this host, a numeric port, and no "
			      "user name");
	if (check->body[0] != '\0' ||
	    (check->method[0] != '\0' && strcmp(check->method, "HEAD") != 0))
		return refuse(no, target,
			      "may be checked only with GET or HEAD, and without a body",
			      operator_hint);
	/* One result after another would spell out a page that the application cannot fetch. */
	if (check->contains[0] != '\0')
		return refuse(no, target, "may not be searched for a text by an application",
			      operator_hint);
	if (check->interval_ms < KITH_APP_INTERVAL_MS_MIN)
		return refuse(no, target, "may be checked at most once a second", operator_hint);
	if (check->timeout_ms > KITH_APP_TIMEOUT_MS_MAX)
		return refuse(no, target, "may have a timeout of at most 30s", operator_hint);
	return true;
}

/* --- quotas --- */

uint32_t kith_owner_records(const struct kith_definition *d)
{
	const size_t words = (size_t)d->tags_len + d->meta_len;

	if (words + strlen(d->name) + strlen(d->id) + d->addrs_len + d->ports_len <= WHOLE_BYTES)
		return 1;
	return 2 + (uint32_t)(words / PART_BYTES);
}

static bool fits_quota(const struct kith_offers *o, const struct kith_definition *d,
		       struct kith_owner_refusal *no)
{
	uint32_t all = kith_owner_records(d), own = all;
	const struct kith_definition *other;

	if (d->check_count > KITH_APP_CHECKS_MAX)
		return refuse(no, kith_bytes_of(d->id), "has more than an application's 4 checks",
			      operator_hint);
	for (uint32_t i = 0; (other = kith_offers_at(o, i)) != NULL; i++) {
		if (!other->owner.is_app || strcmp(other->id, d->id) == 0)
			continue;
		all += kith_owner_records(other);
		own += kith_owner_eq(other->owner, d->owner) ? kith_owner_records(other) : 0;
	}
	return (own <= KITH_APP_USER_RECORDS_MAX && all <= KITH_APP_RECORDS_MAX) ||
	       refuse(no, kith_bytes_of(d->id),
		      own > KITH_APP_USER_RECORDS_MAX
			      ? "exceeds the limit of 32 services for one user"
			      : "exceeds the limit of 128 services for applications",
		      "remove one: kith deregister ID");
}

bool kith_owner_confine(const struct kith_offers *o, struct kith_definition *d,
			struct kith_owner_refusal *no)
{
	const struct kith_definition *old = kith_offers_find(o, d->id);

	if (!d->owner.is_app)
		return true;
	for (uint32_t i = 0; i < d->check_count; i++)
		d->checks[i].ignores_redirects |= d->checks[i].kind == KITH_CHECK_HTTP;
	/* A program that reconnects repeats its registration, also while its address is away. */
	if (old != NULL && old->obstacle != 0 && kith_owner_eq(old->owner, d->owner) &&
	    kith_definition_is_same(old, d))
		return true;
	for (uint32_t i = 0; i < d->check_count; i++)
		if (!is_harmless(o, &d->checks[i], no))
			return false;
	return has_own_names(o, d, no) && is_on_host(o, d, no) && fits_quota(o, d, no);
}
