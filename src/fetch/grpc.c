/* SPDX-License-Identifier: ISC */
#include "fetch/grpc.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { FRAME_HEAD = 5, VARINT_MORE = 0x80, VARINT_BITS = 7 };
/* A field's tag is its number, shifted by three bits, and one of these wire types. */
enum { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, WIRE_FIXED32 = 5, WIRE_MASK = 7 };
enum { TAG_SERVICE = 1 << 3 | WIRE_BYTES, TAG_STATUS = 1 << 3 | WIRE_VARINT };

struct cursor {
	const uint8_t *p;
	size_t left;
};

size_t kith_grpc_write_request(const char *service, uint8_t *out)
{
	const size_t service_len = strlen(service);
	size_t len = FRAME_HEAD;

	if (service_len > 0)
		out[len++] = TAG_SERVICE;
	for (size_t v = service_len; v > 0; v >>= VARINT_BITS)
		out[len++] = (uint8_t)(v >= VARINT_MORE ? v | VARINT_MORE : v);
	for (size_t i = 0; i < service_len; i++)
		out[len++] = (uint8_t)service[i];
	out[0] = 0;
	for (size_t i = 1; i < FRAME_HEAD; i++)
		out[i] = (uint8_t)((len - FRAME_HEAD) >> 8 * (FRAME_HEAD - 1 - i));
	return len;
}

static bool read_varint(struct cursor *c, uint64_t *out)
{
	*out = 0;
	for (unsigned shift = 0; shift < 64 && c->left > 0; shift += VARINT_BITS) {
		const uint8_t byte = *c->p++;

		c->left--;
		*out |= (uint64_t)(byte % VARINT_MORE) << shift;
		if (byte < VARINT_MORE)
			return true;
	}
	return false;
}

static bool skip(struct cursor *c, uint64_t len)
{
	if (len > c->left)
		return false;
	c->p += len;
	c->left -= (size_t)len;
	return true;
}

/* Reads one field. Its value counts only for the wire type varint. */
static bool read_field(struct cursor *c, uint64_t *tag, uint64_t *value)
{
	if (!read_varint(c, tag))
		return false;
	switch (*tag & WIRE_MASK) {
	case WIRE_VARINT:
		return read_varint(c, value);
	case WIRE_BYTES:
		return read_varint(c, value) && skip(c, *value);
	case WIRE_FIXED64:
		return skip(c, sizeof(uint64_t));
	case WIRE_FIXED32:
		return skip(c, sizeof(uint32_t));
	default:
		return false;
	}
}

enum kith_grpc_health kith_grpc_read_response(const uint8_t *p, size_t len)
{
	uint64_t status = KITH_GRPC_UNKNOWN, tag = 0, value = 0;
	struct cursor c = {p, len};
	size_t message_len = 0;

	if (!skip(&c, FRAME_HEAD) || p[0] != 0)
		return KITH_GRPC_MALFORMED;
	for (size_t i = 1; i < FRAME_HEAD; i++)
		message_len = message_len << 8 | p[i];
	if (message_len != c.left)
		return KITH_GRPC_MALFORMED;
	while (c.left > 0) {
		if (!read_field(&c, &tag, &value))
			return KITH_GRPC_MALFORMED;
		if (tag == TAG_STATUS)
			status = value;
	}
	return status < KITH_GRPC_MALFORMED ? (enum kith_grpc_health)status : KITH_GRPC_UNKNOWN;
}

const char *kith_grpc_health_name(enum kith_grpc_health health)
{
	static const char *const names[] = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN",
					    "the response is malformed"};

	return names[health];
}

const char *kith_grpc_status_name(long status)
{
	static const char *const names[] = {"OK",
					    "CANCELLED",
					    "UNKNOWN",
					    "INVALID_ARGUMENT",
					    "DEADLINE_EXCEEDED",
					    "NOT_FOUND",
					    "ALREADY_EXISTS",
					    "PERMISSION_DENIED",
					    "RESOURCE_EXHAUSTED",
					    "FAILED_PRECONDITION",
					    "ABORTED",
					    "OUT_OF_RANGE",
					    "UNIMPLEMENTED",
					    "INTERNAL",
					    "UNAVAILABLE",
					    "DATA_LOSS",
					    "UNAUTHENTICATED"};

	return (unsigned long)status < sizeof names / sizeof names[0] ? names[status] : "UNKNOWN";
}

void kith_grpc_decode_message(const char *message, char *out, size_t size)
{
	size_t len = 0;

	for (const unsigned char *p = (const unsigned char *)message; *p != '\0' && len + 1 < size;
	     p++) {
		int byte = *p;

		if (byte == '%' && isxdigit(p[1]) && isxdigit(p[2])) {
			byte = (int)strtol((char[]){(char)p[1], (char)p[2], '\0'}, NULL, 16);
			p += 2;
		}
		out[len++] = (char)(iscntrl(byte) ? ' ' : byte);
	}
	out[len] = '\0';
}
