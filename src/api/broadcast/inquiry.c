/* SPDX-License-Identifier: ISC */
#include "api/broadcast/inquiry.h"

#include "api/broadcast/sending.h"
#include "directory/signers.h"

enum { WITNESSES_MAX = 16, FIRST_TIMEOUT_MS = 1000, TIMEOUT_MS_MAX = 4000 };
#define PATIENCE_US (30 * KITH_SECOND) /* outlasts the detection of a dead witness */
#define UNKNOWN_US (2 * KITH_SECOND)   /* lets the waiting events pass */
#define FINDING_US (600 * KITH_SECOND)

enum kith_name_verdict kith_inquiry_judge(struct kith_inquiry *q, struct kith_app *s,
					  const struct kith_broadcast *b, bool may_ask)
{
	const struct kith_admitted *admitted = &s->host.directory->admitted;
	const char *name = b->certificate->name;
	const struct kith_mid *owner = kith_admitted_find(admitted, kith_bytes_of(name));
	struct kith_name_finding *f;

	if (!kith_signer_is_ticket(s->host.node, b->certificate->issuer))
		return KITH_NAME_OWN;
	if (owner != NULL)
		return memcmp(owner, &b->origin, sizeof(*owner)) == 0 ? KITH_NAME_OWN
								      : KITH_NAME_FOREIGN;
	if (!may_ask)
		return KITH_NAME_OWN;
	if (admitted->is_incomplete)
		return KITH_NAME_UNKNOWN;
	for (f = q->findings; f < q->findings + KITH_FINDINGS_MAX; f++)
		if (s->t.now < f->until && strcmp(f->name, name) == 0 &&
		    memcmp(&f->sender, &b->origin, sizeof(f->sender)) == 0)
			return f->verdict;
	if (!kith_inquiry_is_running(q)) {
		q->latest = (q->latest + 1) % KITH_FINDINGS_MAX;
		f = &q->findings[q->latest];
		*f = (struct kith_name_finding){.sender = b->origin,
						.verdict = KITH_NAME_PENDING,
						.until = s->t.now + PATIENCE_US};
		memcpy(f->name, name, sizeof(f->name));
		q->retry_at = s->t.now;
		q->timeout_ms = FIRST_TIMEOUT_MS;
	}
	return KITH_NAME_PENDING;
}

void kith_inquiry_prepare(struct kith_inquiry *q, struct kith_app *s, const struct kith_member *m)
{
	struct kith_certificate c = {0};

	memcpy(c.name, m->name, strlen(m->name));
	memcpy(c.issuer, m->issuer, sizeof(c.issuer));
	kith_inquiry_judge(q, s, &(struct kith_broadcast){.origin = m->mid, .certificate = &c},
			   true);
}

struct kith_bytes kith_inquiry_answer(struct kith_app *s, struct kith_bytes name)
{
	static const struct kith_mid anybody = {{0}};
	const struct kith_admitted *admitted = &s->host.directory->admitted;
	const struct kith_mid *owner = kith_admitted_find(admitted, name);

	if (owner == NULL && admitted->is_incomplete)
		owner = &anybody;
	return owner != NULL ? (struct kith_bytes){owner->b, sizeof(owner->b)}
			     : (struct kith_bytes){0};
}

/* Starts at a rank that follows the clock, so that hosts and rounds differ in their choice. */
static void pick_witnesses(struct kith_inquiry *q, const struct kith_app *s,
			   struct kith_mid witnesses[WITNESSES_MAX])
{
	const struct kith_directory *d = s->host.directory;
	bool is_admitted = false;

	for (uint32_t i = 0; i < d->member_count; i++) {
		const struct kith_member *m = kith_directory_by_id(
			d, (uint32_t)(((uint64_t)s->t.now + i) % d->member_count));

		if (m->status == KITH_STATUS_LEFT || kith_signer_is_ticket(s->host.node, m->issuer))
			continue;
		if (m->self)
			is_admitted = true;
		else if (m->status == KITH_STATUS_FAILED || m->status == KITH_STATUS_RESTARTING)
			q->round.absent++;
		else if (q->round.silent < WITNESSES_MAX)
			witnesses[q->round.silent++] = m->mid;
		else
			return;
	}
	/* Every running witness is asked, so another round would find no better one. */
	q->round.has_basis = is_admitted || q->round.absent == 0;
}

/* Silence never frees a name, because the sender might have caused it. */
static void end_round(struct kith_inquiry *q, kith_us now)
{
	struct kith_name_finding *f = &q->findings[q->latest];

	q->round.token = 0;
	if (q->round.has_objection) {
		f->verdict = KITH_NAME_FOREIGN;
		f->until = now + FINDING_US;
	} else if (q->round.silent == 0 && q->round.has_basis) {
		f->verdict = KITH_NAME_OWN;
		f->until = q->round.absent == 0 ? KITH_NEVER : now + FINDING_US;
	} else if (now >= f->until) {
		f->verdict = KITH_NAME_UNKNOWN;
		f->until = now + UNKNOWN_US;
	} else if (q->timeout_ms < TIMEOUT_MS_MAX) {
		q->timeout_ms *= 2;
	}
}

static void begin_round(struct kith_inquiry *q, struct kith_app *s)
{
	struct kith_directory *d = s->host.directory;
	struct kith_mid witnesses[WITNESSES_MAX];
	struct kith_query query = {
		.content = {.name = kith_bytes_of(KITH_QUERY_ADMITTED),
			    .payload = kith_bytes_of(q->findings[q->latest].name)},
		.targets = witnesses,
		.timeout_ms = q->timeout_ms,
	};

	memset(&q->round, 0, sizeof(q->round));
	q->retry_at = s->t.now + q->timeout_ms * KITH_MS;
	if (kith_is_ready(d) && kith_directory_update(d) == 0)
		pick_witnesses(q, s, witnesses);
	query.target_count = q->round.silent;
	if (query.target_count == 0 ||
	    kith_node_query(s->host.node, s->t.now, &query, &q->round.token) != 0)
		end_round(q, s->t.now);
}

void kith_inquiry_tick(struct kith_inquiry *q, struct kith_app *s)
{
	const struct kith_bytes sender = {q->findings[q->latest].sender.b, sizeof(struct kith_mid)};
	struct kith_query_result r;

	if (kith_inquiry_deadline(q) <= s->t.now)
		begin_round(q, s);
	while (q->round.token != 0 &&
	       kith_node_query_result_next(s->host.node, q->round.token, &r)) {
		if (r.outcome == KITH_OUTCOME_END)
			end_round(q, s->t.now);
		else if (r.outcome != KITH_OUTCOME_ACK)
			q->round.silent--;
		if (r.outcome == KITH_OUTCOME_ANSWERED) { /* an embedded member's reply is EMPTY */
			q->round.has_basis = true;
			q->round.has_objection |=
				r.payload.len > 0 && !kith_bytes_equal(r.payload, sender);
		}
	}
}

kith_us kith_inquiry_deadline(const struct kith_inquiry *q)
{
	return kith_inquiry_is_running(q) && q->round.token == 0 ? q->retry_at : KITH_NEVER;
}
