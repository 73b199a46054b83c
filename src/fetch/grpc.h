/* SPDX-License-Identifier: ISC */
/*
 * fetch/grpc.h: the two messages of grpc.health.v1.Health/Check. Each travels in a frame: a byte
 * that marks compression, the length in four bytes, and the protocol buffer.
 */
#ifndef KITH_FETCH_GRPC_H
#define KITH_FETCH_GRPC_H

#include <stddef.h>
#include <stdint.h>

#define KITH_GRPC_PATH "/grpc.health.v1.Health/Check"

enum { KITH_GRPC_OVERHEAD = 9 }; /* of a request, beyond the name of the service */

enum kith_grpc_health {
	KITH_GRPC_UNKNOWN,
	KITH_GRPC_SERVING,
	KITH_GRPC_NOT_SERVING,
	KITH_GRPC_SERVICE_UNKNOWN,
	KITH_GRPC_MALFORMED
};

/* Writes the request for a service of less than 2 MiB, "" for the server. Returns its length. */
size_t kith_grpc_write_request(const char *service, uint8_t *out);
enum kith_grpc_health kith_grpc_read_response(const uint8_t *p, size_t len);
const char *kith_grpc_health_name(enum kith_grpc_health health);
/* Returns the name of a code in the header grpc-status. */
const char *kith_grpc_status_name(long status);
/* Decodes the percent-encoded header grpc-message into one line, which is cut to fit. */
void kith_grpc_decode_message(const char *message, char *out, size_t size);

#endif
