/* SPDX-License-Identifier: ISC */
#include "api/broadcast/fleet.h"

#include "api/broadcast/fleet_report.h"
#include "api/broadcast/sending.h"
#include "api/request/wait.h"
#include "base/mem.h"
#include "base/time.h"

enum { TIMEOUT_MS = 3000, TIMEOUT_MS_PER_MEMBER = 1 };
#define PAUSE_US KITH_SECOND
/* Readers get the last result for this long, so they cause at most 200 queries a second. */
#define REUSED_US (10 * KITH_SECOND)
#define REUSED_US_PER_MEMBER (10 * KITH_MS)

static const struct kith_wait_kind wait_kind = {.step = NULL}; /* the query's deadline ends it */

static bool is_running(const struct kith_survey *v)
{
	return v != NULL && v->ended == KITH_NEVER;
}

static bool is_reusable(const struct kith_survey *v, kith_us now)
{
	return v != NULL && !is_running(v) &&
	       now - v->ended < kith_us_max(REUSED_US, v->count * REUSED_US_PER_MEMBER);
}

static bool is_asked(const struct kith_member *m)
{
	return m->status == KITH_STATUS_ALIVE || m->status == KITH_STATUS_SUSPECT;
}

static void set_unanswered(struct kith_fleet_row *row, const char *state, enum kith_fleet_rank rank)
{
	for (int i = 0; i < KITH_SUMMARY_FIELDS; i++)
		row->fields[i] = kith_bytes_of(i == KITH_SUMMARY_STATE ? state : "");
	row->rank = rank;
}

/* Describes a member without an answer by what this host knows of it. */
static void set_known(const struct kith_app *s, struct kith_fleet_row *row,
		      const struct kith_member *m)
{
	const enum kith_absence absence = kith_absence_of(s, m);

	if (is_asked(m)) /* a sleeper is silent for some seconds before it is declared failed */
		set_unanswered(row, "silent",
			       kith_member_may_sleep(m) ? KITH_FLEET_EXCUSED : KITH_FLEET_SILENT);
	else if (m->status == KITH_STATUS_RESTARTING)
		set_unanswered(row, "restarting", KITH_FLEET_EXCUSED);
	else if (m->status == KITH_STATUS_LEFT || absence == KITH_ABSENCE_DEPARTED)
		set_unanswered(row, "", KITH_FLEET_GONE);
	else if (absence == KITH_ABSENCE_FAILED)
		set_unanswered(row, "failed", KITH_FLEET_FAILED);
	else if (absence == KITH_ABSENCE_OVERDUE)
		set_unanswered(row, "overdue", KITH_FLEET_OVERDUE);
	else
		set_unanswered(row, "offline", KITH_FLEET_EXCUSED);
}

static void add_row(const struct kith_app *s, struct kith_survey *v, const struct kith_member *m)
{
	struct kith_fleet_row *row = &v->rows[v->count++];

	*row = (struct kith_fleet_row){.mid = m->mid, .not_after = m->certificate_not_after};
	memcpy(row->version, m->version, sizeof(row->version));
	memcpy(row->issuer.b, m->issuer, sizeof(row->issuer.b));
	memcpy(row->name, m->name, strnlen(m->name, KITH_NAME_MAX));
	set_known(s, row, m);
}

static int ask(struct kith_app *s, struct kith_survey *v, struct kith_mid *targets)
{
	struct kith_query query = {.content.name = kith_bytes_of(KITH_SUMMARY_QUERY),
				   .targets = targets};
	struct kith_member m;
	int error;

	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);) {
		if (!is_asked(&m))
			continue;
		targets[query.target_count++] = m.mid;
		add_row(s, v, &m);
	}
	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);)
		if (!is_asked(&m))
			add_row(s, v, &m);
	v->ended = KITH_NEVER;
	query.timeout_ms = TIMEOUT_MS + TIMEOUT_MS_PER_MEMBER * query.target_count;
	error = kith_node_query(s->host.node, s->t.now, &query, &v->token);
	query.content.name = kith_bytes_of(KITH_QUERY_KEYS); /* embedded members answer this too */
	return error != 0 ? error : kith_node_query(s->host.node, s->t.now, &query, &v->keys_token);
}

static int start(struct kith_app *s)
{
	struct kith_mid *targets;
	struct kith_member m;
	size_t count = 0;
	int rc = KITH_ENOMEM;

	kith_fleet_fini(s);
	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);)
		count++;
	targets = kith_mem_new(&s->host.alloc, count + 1, sizeof(*targets));
	s->survey = kith_mem_new(&s->host.alloc, 1,
				 sizeof(*s->survey) + count * sizeof(struct kith_fleet_row));
	if (targets != NULL && s->survey != NULL && kith_directory_update(s->host.directory) == 0)
		rc = ask(s, s->survey, targets);
	kith_mem_free(&s->host.alloc, targets);
	return rc;
}

/* Without memory, the member stays silent. */
static void take_answer(struct kith_app *s, struct kith_fleet_row *row,
			const struct kith_query_result *result)
{
	struct kith_bytes fields[KITH_SUMMARY_FIELDS];

	if (result->outcome != KITH_OUTCOME_ANSWERED ||
	    !kith_summary_read(result->payload, fields)) {
		set_unanswered(row, "unsupported", KITH_FLEET_EXCUSED);
		return;
	}
	row->answer = kith_mem_new(&s->host.alloc, 1, result->payload.len);
	if (row->answer == NULL)
		return;
	memcpy(row->answer, result->payload.p, result->payload.len);
	kith_summary_read((struct kith_bytes){row->answer, result->payload.len}, row->fields);
}

/* Returns true when both queries have ended. */
static bool take_results(struct kith_app *s, struct kith_survey *v)
{
	struct kith_query_result r;

	while (v->token != 0 && kith_node_query_result_next(s->host.node, v->token, &r)) {
		if (r.outcome == KITH_OUTCOME_END)
			v->token = 0;
		else if (r.outcome != KITH_OUTCOME_ACK)
			take_answer(s, &v->rows[r.target], &r);
	}
	while (v->keys_token != 0 && kith_node_query_result_next(s->host.node, v->keys_token, &r)) {
		if (r.outcome == KITH_OUTCOME_END) {
			v->keys_token = 0;
		} else if (r.outcome == KITH_OUTCOME_ANSWERED && r.payload.len > 0 &&
			   r.payload.len <= sizeof(v->rows->keys.ids)) {
			v->rows[r.target].keys.count = (uint8_t)(r.payload.len / KITH_KEY_ID_LEN);
			memcpy(v->rows[r.target].keys.ids, r.payload.p, r.payload.len);
		}
	}
	return v->token == 0 && v->keys_token == 0;
}

/* A member may have stopped or failed while the survey waited for its answer. */
static void conclude(struct kith_app *s, struct kith_survey *v)
{
	struct kith_member m;

	(void)kith_directory_update(s->host.directory); /* without memory, it stays usable */
	for (struct kith_fleet_row *row = v->rows; row < v->rows + v->count; row++)
		if (row->answer == NULL && kith_node_member(s->host.node, &row->mid, &m) == 0 &&
		    !is_asked(&m))
			set_known(s, row, &m);
	v->ended = s->t.now;
	kith_fleet_judge(s, v);
}

static void finish(struct kith_app *s, int error)
{
	for (struct kith_request *r = kith_wait_next(s, NULL, &wait_kind), *next; r != NULL;
	     r = next) {
		next = kith_wait_next(s, r, &wait_kind);
		r->t = s->t;
		if (error == 0)
			kith_fleet_reply(r, s->survey);
		else
			kith_sending_refuse(r, true, error);
	}
	if (error != 0)
		kith_fleet_fini(s);
	s->next_survey_at = s->t.now + PAUSE_US;
}

void kith_fleet_call(struct kith_request *r)
{
	struct kith_member self;

	kith_node_self(r->s->host.node, &self);
	if ((self.rights & KITH_RIGHT_QUERY) == 0)
		kith_sending_refuse(r, true, KITH_ERIGHT);
	else if (r->access != KITH_ACCESS_FULL && is_reusable(r->s->survey, r->t.now))
		kith_fleet_reply(r, r->s->survey);
	else
		kith_wait(r, &wait_kind, KITH_QUERY_TIMEOUT_MS_MAX * KITH_MS);
}

void kith_fleet_tick(struct kith_app *s)
{
	const int error = kith_fleet_deadline(s) <= s->t.now ? start(s) : 0;

	if (error != 0)
		finish(s, error);
	if (!is_running(s->survey) && !is_reusable(s->survey, s->t.now))
		kith_fleet_fini(s);
	if (is_running(s->survey) && take_results(s, s->survey)) {
		conclude(s, s->survey);
		finish(s, 0);
	}
}

kith_us kith_fleet_deadline(const struct kith_app *s)
{
	if (is_running(s->survey) || kith_wait_next(s, NULL, &wait_kind) == NULL)
		return KITH_NEVER;
	return kith_us_max(s->next_survey_at, s->t.now);
}

void kith_fleet_fini(struct kith_app *s)
{
	if (s->survey == NULL)
		return;
	for (uint32_t i = 0; i < s->survey->count; i++)
		kith_mem_free(&s->host.alloc, s->survey->rows[i].answer);
	kith_mem_free(&s->host.alloc, s->survey->causes);
	kith_mem_free(&s->host.alloc, s->survey);
	s->survey = NULL;
}
