/* SPDX-License-Identifier: ISC */
/*
 * Datagrams of all kinds, most of them bent, and the node does not grow. Members say whatever they like
 * under good seals and signatures; of ten datagrams nine are damaged on their way: before they are sealed,
 * or after. Time passes, and who is pinged answers. contrib/check.d/noise.sh makes it ten million, by
 * KITH_NOISE.
 */
#include "unit/core/core_services.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum {
	USUALLY = 100000,
	PEOPLE = 8,
	MEMBERS_MAX = 64,
	PAUSE = 256,               /* datagrams, and then 10 ms pass */
	MEMORY_MAX = 4 * 1024 * 1024 /* all services and suspicions that eight can have take less */
};

struct play {
	struct fix f;
	struct kith_rng rng;
	struct person people[PEOPLE], newcomer;
	uint32_t newcomers, services;
	uint8_t sid[KITH_SID_LEN]; /* of the node's session, for which the people have keys */
	uint8_t last[KITH_DATAGRAM_MAX];
	size_t last_len;
};

static uint32_t below(struct play *p, uint32_t n)
{
	return kith_rng_below(&p->rng, n);
}

static void fill(struct play *p, uint8_t *b, size_t len)
{
	while (len > 0)
		b[--len] = (uint8_t)kith_rng_next(&p->rng);
}

static void bend(struct play *p, uint8_t *b, size_t len)
{
	uint32_t i;

	for (i = 1 + below(p, 4); i > 0 && len > 0; i--)
		b[below(p, (uint32_t)len)] ^= (uint8_t)(1 + below(p, 255));
}

/* --- what is said ---------------------------------------------------------------------------- */

static struct kith_bytes service(struct play *p, struct person *who, uint8_t *out)
{
	char id[16];

	snprintf(id, sizeof(id), "s%u", below(p, 2000));
	return (struct kith_bytes){out, person_service(&p->f, who, id, ++p->services,
						       (uint16_t)below(p, 3), out)};
}

static struct kith_bytes suspicion(struct play *p, struct person *who, uint8_t *out)
{
	const struct kith_peer *target = person_peer(&p->f, &p->people[below(p, PEOPLE)]);

	if (target == NULL || below(p, 2) == 0)
		target = p->f.n->own->peer;
	return (struct kith_bytes){out, person_suspicion(&p->f, who, target, (uint8_t)below(p, 2), out)};
}

static struct kith_bytes record(struct play *p, struct person *who, uint8_t *out)
{
	uint8_t body[64], kind;

	switch (below(p, 4)) {
	case 0:
		return service(p, who, out);
	case 1:
		return suspicion(p, who, out);
	case 2:
		who->seq++;
		return (struct kith_bytes){out, person_record(&p->f, who, out)};
	default:
		fill(p, body, sizeof(body));
		kind = (uint8_t)below(p, 10);
		return (struct kith_bytes){out, person_sign(&p->f, who, kind, who->epoch, below(p, 1000),
							    (struct kith_bytes){body, below(p, 64)}, out)};
	}
}

/* One message with some fields of it; what does not belong to its kind is not written. */
static size_t message(struct play *p, struct person *who, uint8_t *plain)
{
	static const uint8_t kinds[] = {KITH_MSG_PING, KITH_MSG_ACK,  KITH_MSG_RELAY, KITH_MSG_RELAYED,
					KITH_MSG_NACK, KITH_MSG_WANT, KITH_MSG_GOT,   KITH_MSG_NAMES,
					KITH_MSG_PUT,  KITH_MSG_BACK, KITH_MSG_RECORD, KITH_MSG_RECORD,
					KITH_MSG_RECORD};
	uint8_t out[KITH_RECORD_MAX];
	const struct kith_bytes blob = record(p, who, out);
	const struct kith_msg m = {
		.kind = (enum kith_msg_kind)kinds[below(p, sizeof(kinds))],
		.n = below(p, 5000),
		.e = below(p, 3), .q = below(p, 5), .k = below(p, 100), .h = below(p, 9),
		.mid = p->people[below(p, PEOPLE)].id.mid.b, .root = fix_root, .blob = blob,
		.items = {blob}, .item_count = 1};
	size_t len = 0;

	assert_true(kith_msg_write(&m, plain, KITH_DATA_PLAIN_MAX, &len));
	return len;
}

static size_t datagram(struct play *p, struct person **who, uint8_t *out)
{
	uint8_t plain[KITH_DATA_PLAIN_MAX];
	size_t len;

	*who = &p->people[below(p, PEOPLE)];
	if (below(p, 50) == 0) { /* somebody new, more than the table has room for */
		*who = &p->newcomer;
		person_init(&p->f, *who, 100 + p->newcomers++ % 50000);
	}
	if (*who == &p->newcomer || below(p, 50) == 0) {
		person_intro(&p->f, *who, (uint8_t)below(p, 2), NULL, out);
		return KITH_DATAGRAM_MAX;
	}
	len = message(p, *who, plain);
	/* Forgers are convicted, and not listened to: the others sign all that they say. */
	if (*who >= &p->people[PEOPLE / 2] && below(p, 3) == 0)
		bend(p, plain, len);
	return person_seal(&p->f, *who, plain, len, out);
}

/* --- on its way ------------------------------------------------------------------------------ */

static size_t damage(struct play *p, uint8_t *b, size_t len)
{
	const uint32_t at = below(p, KITH_DATAGRAM_MAX);

	switch (below(p, 5)) {
	case 0: /* cut, or longer */
		if (at > len)
			fill(p, b + len, at - len);
		return at;
	case 1: /* one that came before, or the end of it */
		memcpy(b + at, p->last + at, KITH_DATAGRAM_MAX - at);
		return p->last_len;
	case 2:
		memcpy(b, p->last, p->last_len);
		return p->last_len;
	default:
		bend(p, b, len);
		return len;
	}
}

static void send_one(struct play *p)
{
	uint8_t b[KITH_DATAGRAM_MAX] = {0};
	struct person *who;
	size_t len;

	if (below(p, 4) == 0) { /* signatures take most of the time */
		len = datagram(p, &who, b);
	} else {
		who = &p->people[below(p, PEOPLE)];
		memcpy(b, p->last, sizeof(b));
		len = p->last_len;
	}
	memcpy(p->last, b, sizeof(b));
	p->last_len = len;
	if (below(p, 10) != 0)
		len = damage(p, b, len);
	kith_node_datagram(p->f.n, p->f.now, &who->addr, b, len);
}

/* All who were pinged answer. */
static void time_passes(struct play *p)
{
	const struct kith_session *session = &p->f.n->own->secrets->session;
	struct kith_msg ack[PEOPLE], ping;
	bool is_pinged[PEOPLE];
	uint32_t i;

	fix_run(&p->f, 10 * KITH_MS);
	for (i = 0; i < PEOPLE; i++) {
		is_pinged[i] = person_heard(&p->f, &p->people[i], KITH_MSG_PING, &ping) > 0;
		ack[i] = (struct kith_msg){.kind = KITH_MSG_ACK, .n = ping.n, .root = fix_root};
	}
	fix_forget(&p->f);
	for (i = 0; i < PEOPLE; i++) {
		if (memcmp(p->sid, session->sid, sizeof(p->sid)) != 0)
			person_pair(&p->f, &p->people[i]);
		if (is_pinged[i])
			person_say(&p->f, &p->people[i], &ack[i]);
	}
	memcpy(p->sid, session->sid, sizeof(p->sid));
}

static void is_bounded(const struct play *p)
{
	const struct kith_node *n = p->f.n;

	fix_check(&p->f);
	assert_in_range(p->f.heap.bytes, 0, MEMORY_MAX);
	assert_in_range(n->peers->count, 1, MEMBERS_MAX);
	assert_in_range(n->gossip->count, 0, KITH_GOSSIP_MAX);
	assert_in_range(n->catalogue->count, 0, PEOPLE * (KITH_SERVICES_PER_OWNER + KITH_SERVICES_DELETED));
	assert_in_range(n->tombs->count, 0, KITH_TOMBS_MAX);
	assert_int_equal(n->words->count, 0);
}

static void it_does_not_grow(void **state)
{
	const char *given = getenv("KITH_NOISE");
	const uint64_t count = given != NULL ? strtoull(given, NULL, 10) : USUALLY;
	const clock_t began = clock();
	uint8_t seed[16] = "noise";
	static struct play p;
	uint64_t i;

	(void)state;
	fix_init(&p.f);
	p.f.config.max_members = MEMBERS_MAX;
	fix_start(&p.f);
	kith_rng_init(&p.rng, seed);
	for (i = 0; i < PEOPLE; i++)
		person_joins(&p.f, &p.people[i], (uint32_t)i + 1);
	for (i = 1; i <= count; i++) {
		send_one(&p);
		if (i % PAUSE == 0)
			time_passes(&p);
		if (i % (100 * PAUSE) == 0)
			is_bounded(&p);
		if (i % (count / 10) == 0)
			printf("# %10llu datagrams: %zu bytes, at most %zu; %u members, %u services, %llu records "
			       "taken, %.0f s\n", (unsigned long long)i, p.f.heap.bytes, p.f.heap.bytes_peak,
			       p.f.n->peers->count, p.f.n->catalogue->count,
			       (unsigned long long)p.f.n->stats.records_accepted,
			       (double)(clock() - began) / CLOCKS_PER_SEC);
	}
	is_bounded(&p);
	fix_end(&p.f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_does_not_grow),
	};

	return cmocka_run_group_tests_name("core/noise", tests, NULL, NULL);
}
