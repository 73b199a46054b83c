/* SPDX-License-Identifier: ISC */
/* Traffic is unreadable without the secret of one of its ends. tests/FOES.md has the claims. */
#include "unit/seal/seal_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const uint8_t text[] = "the password of db-1";
static struct seal_world w;

static int set_up(void **state)
{
	(void)state;
	seal_world_make(&w);
	return 0;
}

static void assert_hides(const uint8_t *wire, size_t len, struct kith_bytes plain)
{
	assert_true(len > plain.len);
	for (size_t at = 0; at + plain.len <= len; at++)
		assert_true(memcmp(wire + at, plain.p, plain.len) != 0);
}

static void datagrams_hide_their_content(void **state)
{
	const struct kith_intro in = {.certificate = party_certificate(&w.a),
				      .record = {text, sizeof(text)}};
	uint8_t wire[KITH_DATAGRAM_MAX];
	const size_t len =
		kith_data_seal(&w.a.session, &w.ab, w.b.session.sid, text, sizeof(text), wire);

	(void)state;
	assert_hides(wire, len, in.record);
	assert_int_equal(kith_intro_seal(&w.gate, &w.a.session, &in, wire), 0);
	assert_hides(wire, sizeof(wire), in.record);
	assert_hides(wire, sizeof(wire), in.certificate);
}

static void streams_hide_their_content(void **state)
{
	uint8_t wire[sizeof(text) + KITH_FRAME_OVERHEAD];
	struct kith_channel initiator, responder;
	struct seal_talk t;

	(void)state;
	seal_talk_channels(&w, &t, &initiator, &responder);
	assert_hides(t.m2, t.m2_len, party_certificate(&w.b));
	assert_hides(t.m3, t.m3_len, party_certificate(&w.a));
	assert_hides(wire, kith_channel_push(&initiator, text, sizeof(text), false, wire),
		     seal_bytes(text, sizeof(text)));
}

/* The outsider has everything of the receiver, even its identity, except the session key. */
static void a_datagram_needs_the_session_key(void **state)
{
	uint8_t wire[KITH_DATAGRAM_MAX], plain[KITH_DATA_PLAIN_MAX];
	size_t len = kith_data_seal(&w.a.session, &w.ab, w.b.session.sid, text, sizeof(text), wire);
	struct party outsider = w.b;
	struct kith_pair guess;

	(void)state;
	outsider.session.sk[1] ^= 1;
	seal_pair(&w, &outsider, &w.a, &guess);
	assert_int_equal(kith_data_open(&w.ba, wire, len, plain), 0);
	assert_int_equal(kith_data_open(&guess, wire, len, plain), KITH_EAUTH);
	len = kith_data_seal(&outsider.session, &guess, w.a.session.sid, text, sizeof(text), wire);
	assert_int_equal(kith_data_open(&w.ab, wire, len, plain), KITH_EAUTH);
}

/* The outsider has the cluster key, the initiator's session and the recorded handshake. */
static void a_stream_needs_its_own_secret(void **state)
{
	struct kith_handshake guess;
	uint8_t m1[KITH_M1_LEN];
	struct party outsider;
	struct seal_talk t;

	(void)state;
	party_make(&outsider, &w, 90, "c");
	seal_talk_m2(&w, &t);
	kith_hs_start(&guess, &w.cid, &w.gate, &outsider.secret, w.a.session.siv_key, m1);
	memcpy(guess.m1, t.m1, sizeof(guess.m1));
	assert_int_equal(kith_hs_m2_open(&guess, t.m2, t.m2_len, &t.certificate), KITH_EAUTH);
	assert_int_equal(kith_hs_m2_open(&t.i, t.m2, t.m2_len, &t.certificate), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(datagrams_hide_their_content),
		cmocka_unit_test(streams_hide_their_content),
		cmocka_unit_test(a_datagram_needs_the_session_key),
		cmocka_unit_test(a_stream_needs_its_own_secret),
	};

	return cmocka_run_group_tests(tests, set_up, NULL);
}
