/* SPDX-License-Identifier: ISC */
/*
 * wire/framing.h: datagrams on a TCP connection.
 *
 * A frame is a type byte, the length of one datagram in 16 bits, and that datagram. The type differs
 * from the first byte of a handshake, so one port serves both.
 */
#ifndef KITH_WIRE_FRAMING_H
#define KITH_WIRE_FRAMING_H

#include <kith/types.h>

enum {
	KITH_FRAMING_TYPE = 0x1d,
	KITH_FRAMING_HEAD_BYTES = 3,
	KITH_FRAMING_MAX_BYTES = KITH_FRAMING_HEAD_BYTES + KITH_DATAGRAM_MAX
};

/* The incomplete frame of one connection. It starts as zeros. */
struct kith_framing {
	uint16_t len;
	uint8_t bytes[KITH_FRAMING_MAX_BYTES];
};

/* Frames a datagram of 1 to KITH_DATAGRAM_MAX bytes, and returns the length of the frame. */
size_t kith_framing_write(uint8_t out[KITH_FRAMING_MAX_BYTES], struct kith_bytes datagram);
/* Takes bytes from the front of *input. Returns 1 and the next datagram, which is borrowed until the
 * next call, or 0 when the input is used up. KITH_EMALFORMED: a head has another type or an impossible
 * length, so the connection must end. */
int kith_framing_next(struct kith_framing *f, struct kith_bytes *input,
		      struct kith_bytes *datagram);

#endif
