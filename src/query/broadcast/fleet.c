/* SPDX-License-Identifier: ISC */
#include "query/broadcast/fleet.h"

#include "base/mem.h"
#include "base/time.h"
#include "query/broadcast/sending.h"
#include "query/codec/summary.h"
#include "query/request/wait.h"
#include "query/state/members.h"
#include "query/state/problems.h"

#include <stdlib.h>

enum { TIMEOUT_MS = 3000, TIMEOUT_MS_PER_MEMBER = 1 };
#define PAUSE_US KITH_SECOND

/* What a member means for the verdict of the fleet, the worst first. */
enum rank { DEGRADED, SILENT, EXCUSED, HEALTHY };

struct row {
	struct kith_mid mid, issuer;
	char name[KITH_NAME_MAX + 1];
	uint32_t not_after;
	uint8_t version[3];
	enum rank rank;
	uint8_t *answer; /* owned; the fields borrow from it */
	struct kith_bytes fields[KITH_SUMMARY_FIELDS];
};

struct kith_survey {
	uint32_t token, count;
	struct row rows[]; /* the query's targets come first */
};

static const struct kith_wait_kind wait_kind = {.step = NULL}; /* the query's deadline ends it */

/* --- the reply ------------------------------------------------------------------------------- */

static int compare_groups(const struct row *a, const struct row *b)
{
	int order = (int)a->rank - (int)b->rank;

	for (int i = 0; order == 0 && i < KITH_SUMMARY_FIELDS; i++)
		order = kith_fold_compare(a->fields[i], b->fields[i]);
	if (order == 0)
		order = memcmp(a->version, b->version, sizeof(a->version));
	return order != 0 ? order : memcmp(&a->issuer, &b->issuer, sizeof(a->issuer));
}

static int compare_rows(const void *left, const void *right)
{
	const struct row *a = left, *b = right;
	const int order = compare_groups(a, b);

	return order != 0 ? order : strcmp(a->name, b->name);
}

static void write_words(struct kith_writer *w, struct kith_bytes line)
{
	kith_write_array(w);
	for (size_t start = 0, i = 0; start < line.len; i++) {
		if (i < line.len && line.p[i] != ' ')
			continue;
		kith_write_textn(w, (const char *)line.p + start, i - start);
		start = i + 1;
	}
	kith_write_end(w);
}

/* Writes the rows that equal the first, and returns the row after them. */
static const struct row *write_group(struct kith_request *r, const struct row *first,
				     const struct row *end)
{
	static const char *const keys[KITH_SUMMARY_FIELDS] = {
		"state", "build", "profile", "problems", "notes", "pending_settings"};
	struct kith_writer *w = &r->w;
	uint32_t not_after = UINT32_MAX;
	const struct row *row;

	kith_write_map(w);
	for (int i = 0; i < KITH_SUMMARY_FIELDS; i++) {
		kith_write_key(w, keys[i]);
		if (i >= KITH_SUMMARY_PROBLEMS)
			write_words(w, first->fields[i]);
		else
			kith_write_textn(w, (const char *)first->fields[i].p, first->fields[i].len);
	}
	kith_write_key_version(w, "version", first->version);
	kith_write_key_id(w, "issuer", &first->issuer);
	kith_write_key_array(w, "members");
	for (row = first; row < end && compare_groups(first, row) == 0; row++) {
		kith_write_map(w);
		kith_write_key_text(w, "name", row->name);
		kith_write_key_id(w, "id", &row->mid);
		kith_write_key_unix(w, "certificate_not_after", row->not_after);
		kith_write_end(w);
		not_after = row->not_after < not_after ? row->not_after : not_after;
	}
	kith_write_end(w);
	kith_write_key(w, "certificate_left_s");
	kith_write_i64(w, not_after - r->t.unix_ms / 1000);
	kith_write_end(w);
	return row;
}

static void reply(struct kith_request *r, const struct kith_survey *v)
{
	static const char *const verdicts[] = {"degraded", "incomplete", "healthy", "healthy"};
	const struct row *end = v->rows + v->count;
	struct kith_bytes profile = {0};
	bool profiles_differ = false;
	uint32_t healthy = 0;

	for (const struct row *row = v->rows; row < end; row++) {
		healthy += row->rank == HEALTHY;
		if (row->answer == NULL)
			continue;
		profiles_differ |=
			profile.p != NULL &&
			kith_fold_compare(profile, row->fields[KITH_SUMMARY_PROFILE]) != 0;
		profile = row->fields[KITH_SUMMARY_PROFILE];
	}
	kith_reply_ok(r);
	kith_write_key_text(&r->w, "state", verdicts[v->count > 0 ? v->rows[0].rank : SILENT]);
	kith_write_key_u64(&r->w, "total", v->count);
	kith_write_key_u64(&r->w, "healthy", healthy);
	kith_write_key_bool(&r->w, "profiles_differ", profiles_differ);
	kith_write_key_array(&r->w, "groups");
	for (const struct row *row = v->rows; row < end;)
		row = write_group(r, row, end);
	kith_write_end(&r->w);
	kith_reply_end(r);
}

/* --- the survey ------------------------------------------------------------------------------ */

static void set_unanswered(struct row *row, const char *state, enum rank rank)
{
	for (int i = 0; i < KITH_SUMMARY_FIELDS; i++)
		row->fields[i] = kith_bytes_of(i == KITH_SUMMARY_STATE ? state : "");
	row->rank = rank;
}

static void add_row(struct kith_survey *v, const struct kith_member *m, const char *state,
		    enum rank rank)
{
	struct row *row = &v->rows[v->count++];

	*row = (struct row){.mid = m->mid, .not_after = m->certificate_not_after};
	memcpy(row->version, m->version, sizeof(row->version));
	memcpy(row->issuer.b, m->issuer, sizeof(row->issuer.b));
	memcpy(row->name, m->name, strnlen(m->name, KITH_NAME_MAX));
	set_unanswered(row, state, rank);
}

static int ask(struct kith_app *s, struct kith_survey *v, struct kith_mid *targets)
{
	struct kith_query query = {.content.name = kith_bytes_of(KITH_SUMMARY_QUERY),
				   .targets = targets};
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);) {
		if (m.status != KITH_STATUS_ALIVE && m.status != KITH_STATUS_SUSPECT)
			continue;
		targets[query.target_count++] = m.mid;
		add_row(v, &m, "silent", SILENT);
	}
	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);) {
		if (m.status == KITH_STATUS_RESTARTING)
			add_row(v, &m, "restarting", EXCUSED);
		else if (kith_is_absence_expected(s, &m))
			add_row(v, &m, "offline", EXCUSED);
		else if (m.status == KITH_STATUS_FAILED)
			add_row(v, &m, "failed", DEGRADED);
	}
	query.timeout_ms = TIMEOUT_MS + TIMEOUT_MS_PER_MEMBER * query.target_count;
	return kith_node_query(s->host.node, s->t.now, &query, &v->token);
}

static int start(struct kith_app *s)
{
	struct kith_mid *targets;
	struct kith_member m;
	size_t count = 0;
	int rc = KITH_ENOMEM;

	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);)
		count++;
	targets = kith_mem_new(&s->host.alloc, count + 1, sizeof(*targets));
	s->survey =
		kith_mem_new(&s->host.alloc, 1, sizeof(*s->survey) + count * sizeof(struct row));
	if (targets != NULL && s->survey != NULL)
		rc = ask(s, s->survey, targets);
	kith_mem_free(&s->host.alloc, targets);
	return rc;
}

/* Without memory, the member stays silent. */
static void take_answer(struct kith_app *s, struct row *row, const struct kith_query_result *result)
{
	struct kith_bytes fields[KITH_SUMMARY_FIELDS], state;

	if (result->outcome != KITH_OUTCOME_ANSWERED ||
	    !kith_summary_read(result->payload, fields)) {
		set_unanswered(row, "unsupported", EXCUSED);
		return;
	}
	row->answer = kith_mem_new(&s->host.alloc, 1, result->payload.len);
	if (row->answer == NULL)
		return;
	memcpy(row->answer, result->payload.p, result->payload.len);
	kith_summary_read((struct kith_bytes){row->answer, result->payload.len}, row->fields);
	state = row->fields[KITH_SUMMARY_STATE];
	row->rank = kith_bytes_are(state, "healthy") || kith_bytes_are(state, "alone") ? HEALTHY
										       : DEGRADED;
}

static void finish(struct kith_app *s, int error)
{
	for (struct kith_request *r = kith_wait_next(s, NULL, &wait_kind), *next; r != NULL;
	     r = next) {
		next = kith_wait_next(s, r, &wait_kind);
		r->t = s->t;
		if (error == 0)
			reply(r, s->survey);
		else
			kith_sending_refuse(r, true, error);
	}
	kith_fleet_fini(s);
	s->next_survey_at = s->t.now + PAUSE_US;
}

void kith_fleet_call(struct kith_request *r)
{
	struct kith_member self;

	kith_node_self(r->s->host.node, &self);
	if ((self.rights & KITH_RIGHT_QUERY) == 0)
		kith_reply_refuse(r, KITH_CALL_REFUSED,
				  "this host's certificate does not allow queries",
				  "ask on a host that was admitted without --no-queries");
	else
		kith_wait(r, &wait_kind, KITH_QUERY_TIMEOUT_MS_MAX * KITH_MS);
}

void kith_fleet_tick(struct kith_app *s)
{
	const int error = kith_fleet_deadline(s) <= s->t.now ? start(s) : 0;
	struct kith_query_result result;

	if (error != 0)
		finish(s, error);
	while (s->survey != NULL &&
	       kith_node_query_result_next(s->host.node, s->survey->token, &result)) {
		if (result.outcome == KITH_OUTCOME_END) {
			qsort(s->survey->rows, s->survey->count, sizeof(struct row), compare_rows);
			finish(s, 0);
		} else if (result.outcome != KITH_OUTCOME_ACK) {
			take_answer(s, &s->survey->rows[result.target], &result);
		}
	}
}

kith_us kith_fleet_deadline(const struct kith_app *s)
{
	if (s->survey != NULL || kith_wait_next(s, NULL, &wait_kind) == NULL)
		return KITH_NEVER;
	return kith_us_max(s->next_survey_at, s->t.now);
}

void kith_fleet_fini(struct kith_app *s)
{
	for (uint32_t i = 0; s->survey != NULL && i < s->survey->count; i++)
		kith_mem_free(&s->host.alloc, s->survey->rows[i].answer);
	kith_mem_free(&s->host.alloc, s->survey);
	s->survey = NULL;
}
