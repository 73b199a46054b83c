/* SPDX-License-Identifier: ISC */
/* codec/floor.h: the oldest release that this one works with. A member below it is reported,
 * but never refused, because a refusal would split the cluster. */
#ifndef KITH_QUERY_CODEC_FLOOR_H
#define KITH_QUERY_CODEC_FLOOR_H

#define KITH_FLOOR_RELEASE "2.1.0"
enum { KITH_FLOOR_PROTOCOL = 5 }; /* the KITH_PROTOCOL_MAX of that release */

#define KITH_FLOOR_CURE                                                                            \
	"upgrade it through " KITH_FLOOR_RELEASE ", or stop all members and upgrade them together"

#endif
