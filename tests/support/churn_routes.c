/* SPDX-License-Identifier: ISC */
/* The routes that a client can watch, and the churn under which their cost is measured. */
#include "support/churn_world.h"

#include "api/state/feed.h"
#include "base/bytes.h"
#include "base/text.h"
#include "directory/review.h"
#include "front/consul/consul_shape.h"

#include <stdio.h>

enum { PER_MEMBER = 10, FEW = 10, TEXT_BYTES = 256 };
static const kith_us gap_us = 60 * KITH_MS; /* 1 % of 100,000 instances in a minute */

#define FIXED(target) {target, NULL, NULL}
#define REPORT(fields) {"/kith/v1/report/big", "{\"outcome\":\"ok\"," fields "}", NULL}

const struct churn_route churn_routes[] = {
	FIXED("/v1/catalog/services"),
	FIXED("/v1/catalog/services?stale=&dc=x"),
	FIXED("/v1/catalog/services?node-meta=rack:a"),
	FIXED("/v1/catalog/services?filter=ServiceTags+contains+http"),
	FIXED("/v1/catalog/service/few"),
	FIXED("/v1/catalog/service/big?tag=canary"),
	FIXED("/v1/catalog/connect/big"),
	FIXED("/v1/catalog/node/p1"),
	FIXED("/v1/catalog/node-services/@"),
	{"/v1/catalog/nodes", NULL, "the answer"},
	FIXED("/v1/catalog/nodes?filter=Meta.rack==a"),
	FIXED("/v1/health/service/few?tag=traefik.enable%3Dtrue"),
	{"/v1/health/service/big?passing", NULL, "the answer"},
	FIXED("/v1/health/service/big?tag=canary&node-meta=rack:a"),
	FIXED("/v1/health/service/big?filter=Node.Meta.rack==a"),
	FIXED("/v1/health/checks/few"),
	FIXED("/v1/health/connect/big"),
	FIXED("/v1/health/ingress/big"),
	FIXED("/v1/health/node/p1"),
	FIXED("/v1/health/state/critical"),
	FIXED("/v1/health/state/any?filter=ServiceName==few"),
	{"/v1/health/state/any", NULL, "the answer"},
	FIXED("/v1/query/list/execute"),
	FIXED("/v1/coordinate/nodes?node-meta=rack:a"),
	FIXED("/v1/agent/services"),
	FIXED("/kith/v1/services?name=few"),
	FIXED("/kith/v1/services?name=few&near=true"),
	FIXED("/kith/v1/services?name=f*"),
	FIXED("/kith/v1/services?filter=tag=canary"),
	FIXED("/kith/v1/services?filter=health=critical"),
	FIXED("/kith/v1/services?limit=10"),
	FIXED("/kith/v1/failover/list"),
	FIXED("/kith/v1/changes"),
	FIXED("/kith/v1/members/@"),
	FIXED("/kith/v1/members/p1"),
	FIXED("/kith/v1/members?filter=tag.rack=a"),
	FIXED("/kith/v1/watch/members?filter=tag.rack=a"),
	FIXED("/kith/v1/watch/services?name=big"),
	FIXED("/kith/v1/watch/services?filter=tag=canary"),
	FIXED("/kith/v1/watch/services"),
	REPORT("\"instance\":\"p2:80\""),
	REPORT("\"instance\":\"i10\""),
	REPORT("\"instance\":\"@\",\"id\":\"i0\""),
	FIXED(NULL),
};

static void offer(struct churn_world *w, uint32_t number, const char *name, uint16_t port)
{
	static const char usual[] = "\225\263traefik.enable=true\244http\244prod\242v1\246stable",
			  canary[] = "\225\263traefik.enable=true\244http\244prod\242v2\246canary";
	const bool is_canary = number < FEW * PER_MEMBER && number % PER_MEMBER == 0;
	char id[16];

	snprintf(id, sizeof(id), "i%u", number);
	churn_offer(w, &w->people[number / PER_MEMBER],
		    (struct kith_service_body){.name = kith_bytes_of(name),
					       .id = kith_bytes_of(id),
					       .port = port,
					       .health = number == 2 ? KITH_SERVICE_CRITICAL
								     : KITH_SERVICE_PASSING,
					       .tags = kith_bytes_of(is_canary ? canary : usual)});
}

void churn_fill(struct churn_world *w, uint32_t names)
{
	char name[16];

	for (struct person *p = w->people; p < w->people + FEW; p++) {
		p->body.tags = kith_bytes_of("\201\244rack\241a");
		p->seq++;
		assert_non_null(person_known(&w->fix, p));
	}
	for (uint32_t i = 0; i < w->people_count * PER_MEMBER; i++) {
		const bool is_few = i < FEW * PER_MEMBER && i % PER_MEMBER == 1;

		snprintf(name, sizeof(name), "s%u", (i - i / PER_MEMBER) % names);
		offer(w, i, i % PER_MEMBER == 0 ? "big" : is_few ? "few" : name, 80);
		fix_forget(&w->fix);
	}
	churn_turn(w, gap_us);
	assert_int_equal(w->directory.offer_count, w->people_count * PER_MEMBER);
	/* An open breaker makes the instances of one service depend on each other. */
	for (int i = 0; i < 5; i++) {
		struct kith_http_call *c = churn_ask(w, "/kith/v1/report/few",
						     "{\"outcome\":\"fail\",\"instance\":\"p2\"}");

		assert_int_equal(c->status, 200);
		kith_http_close(&c);
	}
}

static const char *with_id(const struct churn_world *w, const char *text, char out[TEXT_BYTES])
{
	const struct kith_mid *mid = &w->people[0].id.mid;
	const char *at = text != NULL ? strchr(text, '@') : NULL;
	char id[KITH_CONSUL_ID_SIZE];

	if (at == NULL)
		return text;
	kith_hex_write(mid->b, sizeof(mid->b), id);
	snprintf(out, TEXT_BYTES, "%.*s%s%s", (int)(at - text), text,
		 strncmp(text, "/v1/", 4) == 0 ? kith_consul_id(mid, id) : id, at + 1);
	return out;
}

/* Reads the whole answer, or all that a stream has. Leaves only a stream open. */
static size_t read_answer(struct churn_world *w, const struct churn_route *route,
			  struct kith_http_call **stream)
{
	char target[TEXT_BYTES], body[TEXT_BYTES];
	struct kith_http_call *c = *stream != NULL ? kith_http_ready(w->http)
						   : churn_ask(w, with_id(w, route->target, target),
							       with_id(w, route->body, body));
	size_t bytes = 0;

	for (; c != NULL; c = kith_http_ready(w->http)) {
		if (c->status != 200)
			fail_msg("%s: %.*s", route->target, (int)c->body.len,
				 (const char *)c->body.p);
		bytes += c->body.len;
		if (kith_http_is_stream(c)) {
			*stream = c;
			kith_http_continue(c, w->t.now);
			kith_feeds_tick(&w->app);
			kith_http_tick(w->http, w->t);
		} else {
			kith_http_close(&c);
		}
	}
	return bytes;
}

uint64_t churn_cost(struct churn_world *w, const struct churn_route *route, uint32_t changes,
		    uint64_t (*meter)(void), size_t *answer_bytes)
{
	struct kith_http_call *stream = NULL;
	uint64_t sum = 0;

	churn_turn(w, 5 * KITH_SECOND);
	(void)read_answer(w, route, &stream);
	churn_turn(w, gap_us); /* the first query makes this host rely on the owners */
	while (kith_review_is_due(&w->directory))
		churn_turn(w, 0);
	for (uint32_t i = 0; i < changes; i++) {
		const uint32_t is_few = i % 4 < 2;
		uint64_t before;

		offer(w, (FEW - 1) * PER_MEMBER + is_few, is_few ? "few" : "big",
		      i % 2 == 0 ? 0 : 80);
		before = meter();
		churn_turn(w, gap_us);
		*answer_bytes = read_answer(w, route, &stream);
		sum += meter() - before;
	}
	kith_http_close(&stream);
	return changes > 0 ? sum / changes : 0;
}
