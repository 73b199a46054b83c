/* SPDX-License-Identifier: ISC */
#include "base/listening.h"
#include "base/cur.h"

#include <string.h>

/* A server may open UDP some time after TCP, so a recent look must not spare the listing of UDP. */
#define SETTLED_AFTER (30 * KITH_SECOND)
/* A UDP client rarely gets a service's port, and seldom keeps it for longer than this. */
#define CLIENT_LIFE (10 * KITH_SECOND)

struct kith_listening kith_listening_former(const struct kith_listening_history *h, kith_us now)
{
	struct kith_listening former = {};

	if (kith_us_elapsed(h->changed_at, now) >= SETTLED_AFTER)
		former = h->last;
	former.udp_id = kith_us_elapsed(h->udp_since, now) >= CLIENT_LIFE ? h->last.udp_id : 0;
	return former;
}

bool kith_listening_follow(struct kith_listening_history *h, struct kith_listening found,
			   kith_us now)
{
	const bool differs = found.place != h->last.place || found.protocols != h->last.protocols ||
			     found.families != h->last.families;

	if (found.udp_id != h->last.udp_id)
		h->udp_since = now;
	h->last = found;
	if (differs)
		h->changed_at = now;
	if (found.protocols != 0)
		h->protocols = found.protocols;
	h->has_served |= found.place >= KITH_SOCKET_BEHIND;
	h->was_here |= found.place == KITH_SOCKET_HERE;
	return differs;
}

void kith_listening_forget(struct kith_listening_history *h)
{
	h->protocols = h->last.protocols;
	h->has_served = h->last.place >= KITH_SOCKET_BEHIND;
	h->was_here = h->last.place == KITH_SOCKET_HERE;
}

/* --- the verdict --- */

/* A firewall rule can forward a port that has no socket, so a missing socket is only a guess. */
static struct kith_listening_verdict guess(const char *note, bool fails_open)
{
	return (struct kith_listening_verdict){
		.is_critical = true, .is_guess = true, .fails_open = fails_open, .note = note};
}

/* pgrep, ping, test and grep all exit with 1 for a dead server, so such a warning needs support. */
static struct kith_listening_verdict judge(const struct kith_listening_history *h,
					   struct kith_listening_facts f)
{
	static const char loopback[] =
		"it listens only on loopback, where other hosts cannot reach it";
	static const char dead[] = "its check warns, and nothing listens on its port";
	const enum kith_socket_place place = h->last.place;
	struct kith_listening_verdict v = {};

	if (place == KITH_SOCKET_UNKNOWN || place >= KITH_SOCKET_BEHIND)
		return v;
	if (place == KITH_SOCKET_SILENT && f.has_command_warning)
		return guess("its check warns, and its address does not reply", true);
	if (place == KITH_SOCKET_LOOPBACK)
		return (struct kith_listening_verdict){.is_critical = true,
						       .is_guess = f.is_addr_written,
						       .is_local = f.is_addr_written,
						       .note = loopback};
	if (place == KITH_SOCKET_NOWHERE && f.has_command_warning)
		return h->has_served
			       ? (struct kith_listening_verdict){.is_critical = true, .note = dead}
			       : guess(dead, false);
	if ((place == KITH_SOCKET_ELSEWHERE ? h->was_here : h->has_served) && !f.is_checked)
		return guess("nothing listens on its port any more", true);
	if (place == KITH_SOCKET_ELSEWHERE)
		v.note = "it listens only at addresses that its host does not advertise";
	return v;
}

struct kith_listening_verdict kith_listening_judge(const struct kith_listening_history *h,
						   struct kith_listening_facts facts)
{
	static const char *const words[] = {
		[KITH_ON_TCP] = "tcp", [KITH_ON_UDP] = "udp", [KITH_ON_TCP | KITH_ON_UDP] = "both"};
	struct kith_listening_verdict v = judge(h, facts);

	/* No asking host may overrule another fault. */
	if (v.is_guess && facts.is_critical)
		v = (struct kith_listening_verdict){};
	v.is_awaited = !facts.is_checked && (h->last.place == KITH_SOCKET_NOWHERE || v.fails_open);
	v.word = v.is_guess ? "none" : words[h->protocols];
	return v;
}

/* --- the meta, in msgpack --- */

enum { FIXMAP = 0x80, FIXMAP_MAX = 15, FIXSTR = 0xA0, MAP16 = 0xDE, MAP16_BYTES = 3 };
enum { KEYS_MAX = 127 }; /* kith-at-host may follow as the 128th */

static void put_short_text(struct kith_wr *w, const char *text)
{
	kith_wr_u8(w, (uint8_t)(FIXSTR | strlen(text)));
	kith_wr_bytes(w, text, strlen(text));
}

bool kith_listening_mark(struct kith_bytes *meta, uint8_t *room, size_t size, const char *word,
			 bool adds_fail_open)
{
	const uint8_t type = meta->len > 0 ? meta->p[0] : FIXMAP;
	const size_t old_head = type == MAP16 ? MAP16_BYTES : meta->len > 0;
	const size_t body = meta->len - old_head;
	const unsigned keys =
		(type == MAP16 ? meta->p[1] * 256u + meta->p[2] : type - 0u - FIXMAP) + 1 +
		adds_fail_open;
	const size_t head = keys > FIXMAP_MAX ? MAP16_BYTES : 1;
	uint8_t added[64];
	struct kith_wr w;

	kith_wr_init(&w, added, sizeof(added));
	put_short_text(&w, KITH_SOCKET_KEY);
	put_short_text(&w, word);
	if (adds_fail_open) {
		put_short_text(&w, "kith-fail-open");
		put_short_text(&w, "true");
	}
	if (type > MAP16 || keys > KEYS_MAX || head + body + kith_wr_len(&w) > size)
		return false;
	if (body > 0)
		memmove(room + head, meta->p + old_head, body);
	memcpy(room + head + body, added, kith_wr_len(&w));
	if (head == 1)
		room[0] = (uint8_t)(FIXMAP | keys);
	else
		memcpy(room, (uint8_t[]){MAP16, 0, (uint8_t)keys}, head);
	*meta = (struct kith_bytes){room, head + body + kith_wr_len(&w)};
	return true;
}
