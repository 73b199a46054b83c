/* SPDX-License-Identifier: ISC */
/*
 * kith/types.h: the words that every room of kith shares - time, addresses, member ids,
 * statuses, error codes. Types and constants only, no function.
 */
#ifndef KITH_TYPES_H
#define KITH_TYPES_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Only kith's own build takes the attribute of C23, because that must begin a declaration. */
#if defined(KITH_IN_TREE)
#define KITH_MUST_USE [[nodiscard]]
#elif defined(__GNUC__)
#define KITH_MUST_USE __attribute__((warn_unused_result))
#else
#define KITH_MUST_USE
#endif

#if defined(__GNUC__)
#define KITH_API __attribute__((visibility("default")))
#else
#define KITH_API
#endif

/* Microseconds of a monotonic clock that counts sleep too (CLOCK_BOOTTIME); differences matter,
 * never the origin. A wall clock is always called unix_ms and is never compared with one of these. */
typedef int64_t kith_us;
#define KITH_NEVER INT64_MAX
#define KITH_MS ((kith_us)1000)
#define KITH_SECOND ((kith_us)1000000)

/* One UDP or TCP endpoint. An IPv4 address uses ip[0..3] and keeps the rest zero; a v4-mapped
 * IPv6 address is normalised to family 4 before it enters, so equality is memcmp. */
struct kith_addr {
	uint8_t ip[16];
	uint16_t port; /* host byte order; 0 = not set */
	uint8_t family; /* 4, 6, or 0 = none */
	uint8_t zero; /* always 0: no padding byte may differ */
};

/* Member id: BLAKE2b-128 of the identity's public key (kith-protocol(7)). The ring's order.
 * Compare ids with memcmp(). */
struct kith_mid {
	uint8_t b[16];
};

/* Borrowed bytes, which do not end in NUL. */
struct kith_bytes {
	const uint8_t *p;
	size_t len;
};

/* What this host concludes of a member; see kith-protocol(7) for the transitions. */
#define KITH_STATUSES(X) \
	X(ALIVE, alive, "answers probes, or is not suspected") \
	X(RESTARTING, restarting, "announced a restart and is not probed until it is due back") \
	X(SUSPECT, suspect, "two pieces of evidence show that it does not answer") \
	X(FAILED, failed, "enough evidence, and the final direct probe failed too") \
	X(LEFT, left, "left the cluster gracefully")
enum kith_status {
#define KITH_ROW_(upper, lower, help) KITH_STATUS_##upper,
	KITH_STATUSES(KITH_ROW_)
#undef KITH_ROW_
	KITH_STATUS_COUNT
};

/* What its host says of a service. Only passing and warning ones are to be used. */
#define KITH_SERVICE_HEALTHS(X) \
	X(PASSING, passing, "its checks pass, or it has none") \
	X(WARNING, warning, "it works, but a check warns") \
	X(CRITICAL, critical, "it does not work")
enum kith_service_health {
#define KITH_ROW_(upper, lower, help) KITH_SERVICE_##upper,
	KITH_SERVICE_HEALTHS(KITH_ROW_)
#undef KITH_ROW_
	KITH_SERVICE_HEALTH_COUNT
};

/* Error codes: 0 is success, all others negative. Columns: name, value, fatal for the object?,
 * sentence. */
#define KITH_ERRORS(X) \
	X(NOMEM, -1, 0, "out of memory") \
	X(INVAL, -2, 0, "an argument is out of range") \
	X(KEY, -3, 0, "the key is not usable: wrong length, checksum or curve point") \
	X(CERT, -4, 0, "the certificate is malformed or not signed by a trusted authority") \
	X(EXPIRED, -5, 0, "the certificate or record has expired; renew it or set the clock") \
	X(STATE, -6, 0, "the call is not valid in the node's current state") \
	X(FULL, -7, 0, "a table is full") \
	X(NOTFOUND, -8, 0, "no such member") \
	X(TOOBIG, -9, 0, "the value is too large") \
	X(MALFORMED, -10, 0, "the data is malformed") \
	X(REPLAY, -11, 0, "the packet was seen before") \
	X(AUTH, -12, 0, "the data fails authentication: wrong key, or corrupted") \
	X(CRYPTO, -13, 1, "libsodium could not be initialised") \
	X(EPOCH, -14, 1, "the epoch counter is exhausted; create a new identity with kith admit") \
	X(REVOKED, -15, 0, "the certificate is revoked; admit the host again") \
	X(RIGHT, -16, 0, "the certificate does not grant this right; admit the host with it") \
	X(UNREACHABLE, -17, 0, "the local kithd is not running, or access is denied") \
	X(TIMEOUT, -18, 0, "no answer in time: the outcome is unknown") \
	X(REFUSED, -19, 0, "the local kithd refused the request") \
	X(SCOPE, -20, 0, "the certificate is outside its authority's scope") \
	X(SYSTEM, -21, 0, "the system refused a file, socket or thread")
enum kith_error {
	KITH_OK = 0,
#define KITH_ROW_(name, value, fatal, text) KITH_E##name = value,
	KITH_ERRORS(KITH_ROW_)
#undef KITH_ROW_
};

/* Memory hook. realloc follows C's: p == NULL allocates, size 0 never occurs; free(NULL) is fine. */
struct kith_alloc {
	void *(*realloc)(void *ctx, void *p, size_t size);
	void (*free)(void *ctx, void *p);
	void *ctx; /* borrowed as long as the node lives */
};

/* What it means when a member stops answering; see node.absence in kith.conf(5). */
enum kith_absence_mode {
	KITH_ABSENCE_MODE_AUTO,    /* a failure; the host of a ticket or a pool is soon forgotten */
	KITH_ABSENCE_MODE_FAILURE, /* a failure, and the member stays listed like an admitted one */
	KITH_ABSENCE_MODE_SLEEP,   /* no fault; the member stays listed too */
	KITH_ABSENCE_MODE_COUNT
};

/* Sizes that the formats fix (kith-protocol(7)). */
enum {
	KITH_KEY_LEN = 32,          /* cluster key, identity seed, Ed25519 and X25519 public keys */
	KITH_NAME_MAX = 63,         /* member name: [a-z0-9.-] */
	KITH_ZONE_MAX = 31,
	KITH_ROLES_MAX = 127,       /* roles and service patterns, blank-separated */
	KITH_CERTIFICATE_MAX = 350,
	KITH_RECORD_MAX = 1024,     /* any signed record, signature included */
	KITH_TAGS_MAX = 512,        /* a member's tags as msgpack */
	KITH_SERVICE_NAME_MAX = 63, /* as a label of DNS has */
	KITH_SERVICE_ID_MAX = 127,
	KITH_SERVICE_NOTE_MAX = 80, /* of its health */
	KITH_SERVICE_ADDRS_MAX = 4,
	KITH_SERVICE_PORTS_MAX = 16,
	KITH_SERVICE_WORDS_MAX = 8192, /* its tags and meta together, as msgpack */
	KITH_ADDRS_MAX = 4,         /* addresses in a member record */
	KITH_DATAGRAM_MAX = 1232,   /* IPv6's 1280 less 40 and 8: never fragmented */
	KITH_CLUSTER_NAME_MAX = 63,
	KITH_CLUSTER_KEYS_MAX = 4,
	KITH_AUTHORITIES_MAX = 4    /* configured anchors */
};

#ifdef __cplusplus
}
#endif
#endif
