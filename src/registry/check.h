/* SPDX-License-Identifier: ISC */
/*
 * registry/check.h: what is said of one check of a service, without pointers, as
 * registry/definition.h, whose part it is: how it is made, how often, and how many results in a
 * row change its state. What comes of it is registry/checks.h's.
 */
#ifndef KITH_QUERY_CHECK_H
#define KITH_QUERY_CHECK_H

#include "codec/limits.h"
#include "codec/out.h"
#include "codec/tree.h"
#include <kith/kith.h>

/* Columns: name, word, meaning. */
#define KITH_CHECK_KINDS(X) \
	X(TCP, tcp, "target, HOST:PORT, accepts a connection") \
	X(HTTP, http, "target, a URL, returns 2xx; 429 is a warning") \
	X(EXEC, exec, "target, a shell command, exits with 0; 1 is a warning") \
	X(TTL, ttl, "the service reports its health within each interval") \
	X(GRPC, grpc, "target, HOST:PORT[/SERVICE], answers gRPC's health check with SERVING") \
	X(UDP, udp, "target, HOST:PORT, answers an empty datagram or stays silent")
/* A command may fill a line of kith.conf; other targets end at KITH_CHECK_TARGET_MAX. */
enum { KITH_CHECK_COMMAND_MAX = 4096 };
enum { KITH_CHECK_TAG_MAX = 63 }; /* a label of DNS */
#define KITH_CHECK_TAG_INFIX ":tag:" /* in the default id of a check with a tag */

enum kith_check_kind {
#define X(upper, lower, help) KITH_CHECK_##upper,
	KITH_CHECK_KINDS(X)
#undef X
	KITH_CHECK_KIND_COUNT
};

struct kith_check {
	char id[KITH_CHECK_ID_MAX + 1];   /* of all checks of the host; "service:ID", as Consul's */
	char name[KITH_CHECK_NAME_MAX + 1];
	char notes[KITH_CHECK_NOTES_MAX + 1]; /* for people */
	char ignored[KITH_IGNORED_MAX + 1];   /* registry/ignored.h */
	char target[KITH_CHECK_COMMAND_MAX + 1]; /* TTL: "" */
	char method[KITH_CHECK_METHOD_MAX + 1]; /* of HTTP; "": GET */
	char headers[KITH_CHECK_HEADERS_MAX + 1]; /* "NAME: VALUE", each with a newline behind it */
	char body[KITH_CHECK_BODY_MAX + 1];       /* of HTTP */
	char codes[KITH_CHECK_CODES_MAX + 1];     /* of HTTP; see check_codes.h */
	char contains[KITH_CHECK_CONTAINS_MAX + 1]; /* of HTTP; the response's body must have it */
	char tls_name[KITH_CHECK_HOST_MAX + 1];   /* sent and verified; "": the target's host */
	char tag[KITH_CHECK_TAG_MAX + 1];         /* it decides this tag instead of the health; or "" */
	enum kith_check_kind kind;
	enum kith_service_health initial; /* until there are results */
	uint32_t interval_ms, timeout_ms;
	uint32_t deregister_after_ms;     /* critical for so long, it removes its service; 0: never */
	uint16_t passes, failures;        /* so many results in a row that are better, or worse, count */
	uint16_t warn_after;              /* so many worse results in a row cause a warning; 0: never */
	bool is_insecure;                 /* TLS: whatever certificate */
	bool uses_tls;                    /* of TCP and gRPC */
	bool ignores_redirects;           /* of HTTP */
	bool is_configured;               /* set by kith_offers_configure(); not stored or compared */
	bool is_restored;                 /* likewise: not registered since kithd started */
};

static inline bool kith_check_sets_tag(const struct kith_check *check)
{
	return check->tag[0] != '\0';
}

const char *kith_check_kind_name(enum kith_check_kind kind);
/* false, and *out as it was: it is no text, or none of the words. */
bool kith_value_health(struct kith_value v, enum kith_service_health *out);

/* From a map with the keys of "checks" in kith.register (codec/calls.h); others are skipped. Without
 * an id it is "". KITH_EINVAL with a sentence (size >= 160); *out is written on success only. */
[[nodiscard]] int kith_check_read(struct kith_value map, struct kith_check *out, char *why, size_t size);
/* As a map. */
void kith_check_write(struct kith_writer *w, const struct kith_check *check);
/* Its keys and values into a map that is open. Secrets: a URL, a command, headers, texts and notes. */
void kith_check_write_keys(struct kith_writer *w, const struct kith_check *check, bool shows_secrets);
/* Returns true if the target is a URL or a command. */
bool kith_check_target_is_secret(const struct kith_check *check);
bool kith_check_is_same(const struct kith_check *a, const struct kith_check *b);
/* Returns the bytes that count against KITH_CHECKS_BYTES_MAX. */
size_t kith_check_text_bytes(const struct kith_check *check);
/* Copies the whole characters of the output's first useful line that fit into a service's note. Each URL
 * loses its user, password and query. Output must pass through here before it leaves the host. */
void kith_check_note(char note[KITH_SERVICE_NOTE_MAX + 1], const char *output);

#endif
