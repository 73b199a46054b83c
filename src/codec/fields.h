/* SPDX-License-Identifier: ISC */
/*
 * codec/fields.h: the fields of a service. Each row defines an argument of kith.register, a
 * setting of [service.NAME], and a flag of `kith register` and `kith run`.
 *
 *	settings or flags -> kith_fields_write() -> arguments -> registry/definition.h
 *
 * Columns:
 *	name, argument, type   the type is one of enum kith_field_type
 *	least, greatest        of a number, of microseconds, or of a text's length
 *	setting, most, preset  "": none. A final dot starts a key that the user completes.
 *	                       `most` counts its values.
 *	label                  LABEL: a container's owner may set it, so it must not run a command
 *	                       or name another machine; else NO_LABEL
 *	use, flag, value       SHARED by both verbs, OWN: `kith register` declares it, or NONE
 *	kinds                  the kinds of check that take it; "": all
 *	help
 */
#ifndef KITH_QUERY_FIELDS_H
#define KITH_QUERY_FIELDS_H

#include "codec/limits.h"
#include "codec/out.h"
#include <kith/types.h>

enum { KITH_FIELD_TEXT_MAX = 4096, KITH_FIELD_VALUES_MAX = 64 }; /* in kith.conf */

#define KITH_FIELD_INTERVAL_MAX_US (KITH_CHECK_INTERVAL_S_MAX * KITH_SECOND)

/* clang-format off */
#define KITH_SERVICE_FIELDS(X) \
	X(ID, "id", TEXT, 1, KITH_SERVICE_ID_MAX, "id", 1, "", \
	  NO_LABEL, SHARED, "id", "ID", "", "instance id, unique on this host (default: the name)") \
	X(PORT, "port", NUMBER, 1, UINT16_MAX, "port", 1, "", \
	  LABEL, OWN, "port", "N", "", "the service's port") \
	X(PORT_OF, "ports", PORTS, 1, UINT16_MAX, "port.", KITH_SERVICE_PORTS_MAX, "", \
	  LABEL, OWN, "port", "NAME=N", "", "an additional named port") \
	X(ADDRESS, "addrs", HOSTS, 0, 0, "address", KITH_SERVICE_ADDRS_MAX, "", \
	  NO_LABEL, SHARED, "addr", "ADDR", "", "service address; repeatable (default: the host's)") \
	X(TAG, "tags", TEXTS, 1, KITH_FIELD_TEXT_MAX, "tag", KITH_FIELD_VALUES_MAX, "", \
	  LABEL, SHARED, "tag", "TAG", "", "tag to select it by; repeatable") \
	X(META, "meta", PAIRS, 0, KITH_FIELD_TEXT_MAX, "meta.", KITH_FIELD_VALUES_MAX, "", \
	  LABEL, SHARED, "meta", "KEY=VALUE", "", "metadata; repeatable") \
	X(WEIGHT, "weight", NUMBER, 0, UINT16_MAX, "weight", 1, "1", \
	  LABEL, SHARED, "weight", "N", "", "relative share of the traffic (default 1)") \
	X(WARNING_WEIGHT, "warning_weight", NUMBER, 0, UINT16_MAX, "warning-weight", 1, "", \
	  LABEL, SHARED, "warning-weight", "N", "", "the weight during a warning (default: the same)") \
	X(WARM_UP, "warm_up_ms", DURATION, 0, 86400 * KITH_SECOND, "warm-up", 1, "", \
	  LABEL, SHARED, "warm-up", "DUR", "", "raise the weight gradually over this time") \
	X(SHARE, "share", TEXT, 1, KITH_FIELD_TEXT_MAX, "share", 1, "", \
	  LABEL, SHARED, "share", "N%", "", "get this part of the traffic, instead of a weight") \
	X(SOLE_TAG, "sole_tag", TEXT, 1, KITH_FIELD_TEXT_MAX, "sole-tag", 1, "", \
	  LABEL, SHARED, "sole-tag", "TAG", "", "the checked tag that only one instance may have") \
	X(EXTERNAL, "external", SWITCH, 0, 0, "external", 1, "", \
	  NO_LABEL, OWN, "external", NULL, "", "it runs no kithd; the hosts that check it vote") \
	X(FAIL_OPEN, "fail_open", SWITCH, 0, 0, "fail-open", 1, "", \
	  LABEL, SHARED, "fail-open", NULL, "", "stay in the answers while all instances are critical") \
	X(DEREGISTER_AFTER, "deregister_after_ms", DURATION, 0, 0, "", 1, "", \
	  NO_LABEL, SHARED, "deregister-after", "DUR", "", \
	  "deregister after being critical this long (1m or more)")

/* Each adds a check. The argument is its kind, and the value its target, or its TTL. The order
 * decides the default ids of the checks, so a new row goes last. CHECK_TAG adds checks that decide
 * a tag instead of the health; see kith_field_kind_of(). */
#define KITH_KIND_FIELDS(X) \
	X(CHECK_TCP, "tcp", TEXT, 1, KITH_CHECK_TARGET_MAX, "check.tcp", 1, "", \
	  NO_LABEL, SHARED, "check-tcp", "[HOST:]PORT", "", "check that the port accepts a connection") \
	X(CHECK_HTTP, "http", TEXT, 1, KITH_CHECK_TARGET_MAX, "check.http", 1, "", \
	  LABEL, SHARED, "check-http", "URL", "", "check that the URL answers with 2xx") \
	X(CHECK_EXEC, "exec", TEXT, 1, KITH_FIELD_TEXT_MAX, "check.exec", 1, "", \
	  NO_LABEL, NONE, NULL, NULL, "", "check that a shell command exits with 0") \
	X(CHECK_TTL, "ttl", DURATION, 100 * KITH_MS, KITH_FIELD_INTERVAL_MAX_US, "check.ttl", 1, "", \
	  NO_LABEL, SHARED, "check-ttl", "DUR", "", "require a report by kith check at least this often") \
	X(CHECK_GRPC, "grpc", TEXT, 1, KITH_CHECK_TARGET_MAX, "check.grpc", 1, "", \
	  NO_LABEL, SHARED, "check-grpc", "TARGET", "", "check the gRPC health of [HOST:]PORT[/SERVICE]") \
	X(CHECK_TAG, "tag", PAIRS, 1, KITH_FIELD_TEXT_MAX, "check.tag.", KITH_CHECKS_MAX, "", \
	  LABEL, SHARED, "check-tag", "TAG=URL", "", "have the tag while the URL answers with 2xx") \
	X(CHECK_UDP, "udp", TEXT, 1, KITH_CHECK_TARGET_MAX, "check.udp", 1, "", \
	  NO_LABEL, SHARED, "check-udp", "[HOST:]PORT", "", "check that the UDP port refuses no datagram")

/* Arguments of each check. */
#define KITH_CHECK_FIELDS(X) \
	X(CHECK_INTERVAL, "interval_ms", DURATION, 100 * KITH_MS, KITH_FIELD_INTERVAL_MAX_US, \
	  "check.interval", 1, "10s", \
	  LABEL, SHARED, "check-interval", "DUR", "", "time between checks (default 10s)") \
	X(CHECK_TIMEOUT, "timeout_ms", DURATION, 100 * KITH_MS, KITH_CHECK_TIMEOUT_S_MAX * KITH_SECOND, \
	  "check.timeout", 1, "10s", \
	  LABEL, SHARED, "check-timeout", "DUR", "", "time limit of one check (default 10s)") \
	X(CHECK_PASSES, "passes", NUMBER, 1, 1000, "check.passes", 1, "1", \
	  LABEL, SHARED, "check-passes", "N", "", "consecutive successes needed to pass (default 1)") \
	X(CHECK_FAILURES, "failures", NUMBER, 1, 1000, "check.failures", 1, "1", \
	  LABEL, SHARED, "check-failures", "N", "", "consecutive failures needed to fail (default 1)") \
	X(CHECK_WARN_AFTER, "warn_after", NUMBER, 1, 1000, "check.warn-after", 1, "", \
	  LABEL, SHARED, "check-warn-after", "N", "", \
	  "consecutive failures that cause a warning before that") \
	X(CHECK_INITIAL, "initial", HEALTH, 0, 0, "check.initial", 1, "critical", \
	  NO_LABEL, SHARED, "check-initial", "HEALTH", "", \
	  "health before the first result (default critical)") \
	X(CHECK_METHOD, "method", TEXT, 1, KITH_FIELD_TEXT_MAX, "check.method", 1, "", \
	  NO_LABEL, SHARED, "check-method", "WORD", "http", "HTTP method (default GET)") \
	X(CHECK_HEADER, "headers", TEXTS, 1, KITH_FIELD_TEXT_MAX, "check.header", KITH_FIELD_VALUES_MAX, "", \
	  NO_LABEL, SHARED, "check-header", "'NAME: VALUE'", "http", "additional HTTP header; repeatable") \
	X(CHECK_BODY, "body", TEXT, 1, KITH_CHECK_BODY_MAX, "check.body", 1, "", \
	  NO_LABEL, SHARED, "check-body", "TEXT", "http", "body of the HTTP request") \
	X(CHECK_CODES, "codes", TEXT, 1, KITH_CHECK_CODES_MAX, "check.codes", 1, "", \
	  LABEL, SHARED, "check-codes", "LIST", "http, not a role check", \
	  "HTTP codes that pass, as in 200-299,401 (default 2xx)") \
	X(CHECK_CONTAINS, "contains", TEXT, 1, KITH_CHECK_CONTAINS_MAX, "check.contains", 1, "", \
	  LABEL, SHARED, "check-contains", "TEXT", "http, not a role check", \
	  "text that the HTTP response's body must contain") \
	X(CHECK_NO_REDIRECTS, "no_redirects", SWITCH, 0, 0, "check.no-redirects", 1, "", \
	  NO_LABEL, SHARED, "check-no-redirects", NULL, "http", "an HTTP redirect is a failure") \
	X(CHECK_TLS, "tls", SWITCH, 0, 0, "check.tls", 1, "", \
	  NO_LABEL, SHARED, "check-tls", NULL, "tcp or grpc", "use TLS for the TCP or gRPC check") \
	X(CHECK_TLS_NAME, "tls_name", TEXT, 1, KITH_CHECK_HOST_MAX, "check.tls-name", 1, "", \
	  NO_LABEL, SHARED, "check-tls-name", "NAME", "http, or tcp or grpc with TLS", \
	  "server name to send and verify with TLS") \
	X(CHECK_INSECURE, "insecure", SWITCH, 0, 0, "check.insecure", 1, "no", \
	  NO_LABEL, SHARED, "check-insecure", NULL, "", "do not verify the TLS certificate")
/* clang-format on */

#define KITH_FIELDS(X) KITH_SERVICE_FIELDS(X) KITH_KIND_FIELDS(X) KITH_CHECK_FIELDS(X)

enum kith_field_id {
#define X(name, ...) KITH_FIELD_##name,
	KITH_FIELDS(X)
#undef X
		KITH_FIELD_COUNT
};

enum kith_field_type {
	KITH_VALUE_TEXT,
	KITH_VALUE_HEALTH,
	KITH_VALUE_NUMBER,
	KITH_VALUE_DURATION, /* the argument is in milliseconds */
	KITH_VALUE_SWITCH,
	KITH_VALUE_TEXTS,
	KITH_VALUE_HOSTS,
	KITH_VALUE_PAIRS, /* each is KEY=VALUE */
	KITH_VALUE_PORTS, /* each is NAME=NUMBER */
};

enum kith_field_place { KITH_PLACE_SERVICE, KITH_PLACE_KIND, KITH_PLACE_CHECK };

struct kith_field {
	enum kith_field_place place;
	enum kith_field_type type;
	int64_t least, greatest;
	const char *arg, *setting, *flag, *kinds;
	bool is_label;
};

extern const struct kith_field kith_fields[KITH_FIELD_COUNT];

/* `number` is microseconds for a duration, and 0 or 1 for a switch. */
struct kith_field_value {
	const char *text;
	int64_t number;
};

/* Validated settings or flags. `get` stores a field's i-th value, or returns false. */
struct kith_field_source {
	bool (*get)(const void *ctx, enum kith_field_id id, size_t i, struct kith_field_value *out);
	const void *ctx;
};

/* Writes the arguments into an open map. */
void kith_fields_write(struct kith_writer *w, struct kith_field_source source);
/* Its two halves, for a caller that adds a check of its own. The second writes into an open array. */
void kith_fields_write_service(struct kith_writer *w, struct kith_field_source source);
void kith_fields_write_checks(struct kith_writer *w, struct kith_field_source source);
/* Returns the kind of the check that a value of a KITH_PLACE_KIND field adds. That is the field itself,
 * except for CHECK_TAG, whose TAG=TARGET is an HTTP check if it has a URL, and otherwise a command. */
enum kith_field_id kith_field_kind_of(enum kith_field_id id, const char *text);
bool kith_field_is_url(const char *target);
bool kith_fields_have_check(struct kith_field_source source);
/* Returns a field that is given although none of its `kinds` is, or NULL. */
const struct kith_field *kith_fields_unused(struct kith_field_source source);
/* Returns true if the value may hold a secret, which neither the log nor the process list may show. */
bool kith_field_is_secret(enum kith_field_id id);
/* Returns the argument that carries the field's value. */
const char *kith_field_argument(const struct kith_field *f);
/* If the error `message` begins by naming `argument`, returns the rest, otherwise NULL. */
const char *kith_argument_problem(const char *message, const char *argument);

#endif
