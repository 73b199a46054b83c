/* SPDX-License-Identifier: ISC */
#include "api/broadcast/fleet_report.h"

#include "api/request/reply.h"
#include "api/state/absence.h"
#include "api/state/diagnosis.h"
#include "api/state/members.h"
#include "base/mem.h"

#include <stdio.h>
#include <stdlib.h>

enum { MESSAGE_BYTES = 512 };

struct kith_fleet_cause {
	enum kith_problem_id id;
	bool is_note;
	char member[KITH_NAME_MAX + 1], message[MESSAGE_BYTES], hint[KITH_HINT_TEXT];
};

/* --- judging --------------------------------------------------------------------------------- */

/* Without memory, the problem stays with each member that reports it. */
static void add_cause(struct kith_condition *s, const struct kith_problem *p, void *survey)
{
	struct kith_survey *v = survey;
	struct kith_fleet_cause *c;
	void *all = v->causes;

	if ((!kith_problem_is_shared(p->id) && p->id != KITH_PROBLEM_KEYS_DIFFER) ||
	    !kith_mem_grow(&s->app->host.alloc, &all, &v->cause_room, v->cause_count + 1,
			   sizeof(*c)))
		return;
	v->causes = all;
	c = &v->causes[v->cause_count++];
	*c = (struct kith_fleet_cause){.id = p->id, .is_note = p->is_note};
	snprintf(c->member, sizeof(c->member), "%s", p->member != NULL ? p->member : "");
	snprintf(c->message, sizeof(c->message), "%s", p->message);
	snprintf(c->hint, sizeof(c->hint), "%s", p->hint);
	kith_problem_count(s, p, &v->shared);
	if (kith_problem_is_member_fault(
		    p->id)) /* the branches of other sites report it as a note */
		v->shared.notes[p->id]++;
}

/* Finds the keys of the majority, if there is one, by Boyer and Moore's vote. */
static struct kith_fleet_keys usual_keys(const struct kith_survey *v)
{
	struct kith_fleet_keys usual = {.count = 0};
	int lead = 0;

	for (const struct kith_fleet_row *row = v->rows; row < v->rows + v->count; row++) {
		if (row->keys.count == 0)
			continue;
		if (lead == 0)
			usual = row->keys;
		lead += memcmp(&usual, &row->keys, sizeof(usual)) == 0 ? 1 : -1;
	}
	return usual;
}

static bool accepts(const struct kith_fleet_keys *receiver, const struct kith_fleet_keys *sender)
{
	for (int i = 0; i < receiver->count; i++)
		if (memcmp(receiver->ids[i], sender->ids[0], KITH_KEY_ID_LEN) == 0)
			return true;
	return false;
}

/* Every member accepts each key in `senders`, so that list cannot overflow. */
static bool do_all_keys_fit(const struct kith_survey *v)
{
	const struct kith_fleet_row *end = v->rows + v->count;
	struct kith_fleet_keys senders = {.count = 0};

	for (const struct kith_fleet_row *from = v->rows; from < end; from++) {
		if (from->keys.count == 0 || accepts(&senders, &from->keys))
			continue;
		for (const struct kith_fleet_row *to = v->rows; to < end; to++)
			if (to->keys.count > 0 && !accepts(&to->keys, &from->keys))
				return false;
		memcpy(senders.ids[senders.count++], from->keys.ids[0], KITH_KEY_ID_LEN);
	}
	return true;
}

static void append_keys(struct kith_text *t, const char *label, const struct kith_fleet_keys *keys)
{
	kith_text_str(t, label);
	for (int i = 0; i < keys->count; i++) {
		kith_text_str(t, " ");
		kith_text_hex(t, keys->ids[i], KITH_KEY_ID_LEN);
	}
}

/* Sessions outlast a change of keys, so a member with the wrong key notices nothing until it
 * restarts. */
static void add_key_causes(struct kith_condition *s, struct kith_survey *v)
{
	const struct kith_fleet_keys usual = usual_keys(v);
	char message[MESSAGE_BYTES];
	struct kith_problem p = {.id = KITH_PROBLEM_KEYS_DIFFER,
				 .is_note = do_all_keys_fit(v),
				 .message = message,
				 .hint = "finish the change of the cluster key on every host; see "
					 "kith-admission(7)"};
	struct kith_text t;

	for (const struct kith_fleet_row *row = v->rows; row < v->rows + v->count; row++) {
		if (row->keys.count == 0 || memcmp(&usual, &row->keys, sizeof(usual)) == 0)
			continue;
		kith_text_init(&t, message, sizeof(message));
		append_keys(&t, "other cluster keys:", &row->keys);
		append_keys(&t, " instead of", &usual);
		p.member = row->name;
		add_cause(s, &p, v);
	}
}

static bool is_counted(const uint32_t *counts, struct kith_bytes code)
{
	for (enum kith_problem_id id = 0; counts != NULL && id < KITH_PROBLEM_COUNT; id++)
		if (counts[id] > 0 && kith_bytes_are(code, kith_problem_code(id)))
			return true;
	return false;
}

/* Takes the next word off the line. Skips the codes that are counted in `omit`, which may be NULL. */
static bool take_word(struct kith_bytes *line, const uint32_t *omit, struct kith_bytes *word)
{
	while (line->len > 0) {
		const uint8_t *space = memchr(line->p, ' ', line->len);
		const size_t len = space != NULL ? (size_t)(space - line->p) : line->len;
		const size_t taken = len + (space != NULL);

		*word = (struct kith_bytes){line->p, len};
		*line = (struct kith_bytes){line->p + taken, line->len - taken};
		if (!is_counted(omit, *word))
			return true;
	}
	return false;
}

static enum kith_fleet_rank rank_answer(const struct kith_survey *v,
					const struct kith_fleet_row *row)
{
	const struct kith_bytes state = row->fields[KITH_SUMMARY_STATE];
	struct kith_bytes faults = row->fields[KITH_SUMMARY_PROBLEMS], own;

	if (kith_bytes_are(state, "healthy") || kith_bytes_are(state, "alone"))
		return KITH_FLEET_HEALTHY;
	if (kith_bytes_are(state, "degraded") && faults.len > 0 &&
	    !take_word(&faults, v->shared.faults, &own))
		return KITH_FLEET_WITNESS;
	return KITH_FLEET_DEGRADED;
}

static int compare_groups(const struct kith_fleet_row *a, const struct kith_fleet_row *b)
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
	const struct kith_fleet_row *a = left, *b = right;
	const int order = compare_groups(a, b);

	return order != 0 ? order : strcmp(a->name, b->name);
}

void kith_fleet_judge(struct kith_app *s, struct kith_survey *v)
{
	struct kith_condition condition;

	kith_condition_look_at_all_sites(&condition, s);
	kith_problems(&condition, add_cause, v);
	add_key_causes(&condition, v);
	for (struct kith_fleet_row *row = v->rows; row < v->rows + v->count; row++) {
		if (row->answer != NULL)
			row->rank = rank_answer(v, row);
		v->ranked[row->rank]++;
	}
	qsort(v->rows, v->count, sizeof(*v->rows), compare_rows);
	v->count -= v->ranked[KITH_FLEET_GONE];
}

/* "db-1 and 2 more failed to restart": the members of the worst rank. */
static void name_culprits(const struct kith_survey *v, struct kith_text *t)
{
	static const char *const verbs[KITH_FLEET_RANKS] = {
		[KITH_FLEET_FAILED] = " failed",
		[KITH_FLEET_OVERDUE] = " failed to restart",
		[KITH_FLEET_DEGRADED] = " reported a problem",
		[KITH_FLEET_SILENT] = " did not answer"};
	const struct kith_fleet_row *first = v->rows;

	kith_text_str(t, first->name);
	if (v->ranked[first->rank] > 1) {
		kith_text_str(t, " and ");
		kith_text_u64(t, v->ranked[first->rank] - 1);
		kith_text_str(t, " more");
	}
	kith_text_str(t, verbs[first->rank]);
}

/* Returns the first word of kith status --all, and appends the reason. */
static const char *verdict(const struct kith_survey *v, struct kith_text *t)
{
	if (v->count == 0)
		return "incomplete";
	if (v->rows[0].rank <= KITH_FLEET_DEGRADED) {
		name_culprits(v, t);
		return "degraded";
	}
	for (uint32_t i = 0; i < v->cause_count; i++) {
		if (v->causes[i].is_note)
			continue;
		kith_text_str(t, v->causes[i].member);
		kith_text_str(t, t->len > 0 ? ": " : "");
		kith_text_str(t, v->causes[i].message);
		return "degraded";
	}
	if (v->rows[0].rank != KITH_FLEET_SILENT)
		return "healthy";
	name_culprits(v, t);
	return "incomplete";
}

/* --- the reply ------------------------------------------------------------------------------- */

static void write_words(struct kith_writer *w, struct kith_bytes line, const uint32_t *omit)
{
	struct kith_bytes word;

	kith_write_array(w);
	while (take_word(&line, omit, &word))
		kith_write_textn(w, (const char *)word.p, word.len);
	kith_write_end(w);
}

static void write_own(struct kith_writer *w, const struct kith_survey *v,
		      const struct kith_fleet_row *row)
{
	const struct kith_bytes state = row->rank == KITH_FLEET_WITNESS
						? kith_bytes_of("healthy")
						: row->fields[KITH_SUMMARY_STATE];

	kith_write_key(w, "own_state");
	kith_write_textn(w, (const char *)state.p, state.len);
	kith_write_key(w, "own_problems");
	write_words(w, row->fields[KITH_SUMMARY_PROBLEMS], v->shared.faults);
	kith_write_key(w, "own_notes");
	write_words(w, row->fields[KITH_SUMMARY_NOTES], v->shared.notes);
}

/* Merges neighbours that differ only in their member. */
static void write_causes(struct kith_writer *w, const struct kith_survey *v, bool is_note)
{
	for (uint32_t i = 0, end; i < v->cause_count; i = end) {
		const struct kith_fleet_cause *c = &v->causes[i];

		end = i + 1;
		if (c->is_note != is_note)
			continue;
		while (end < v->cause_count && v->causes[end].id == c->id &&
		       strcmp(v->causes[end].message, c->message) == 0)
			end++;
		kith_write_map(w);
		kith_write_key_text(w, "code", kith_problem_code(c->id));
		kith_write_key_bool(w, "note", is_note);
		kith_write_key_text(w, "message", c->message);
		kith_write_key_text(w, "hint", c->hint);
		kith_write_key_array(w, "members");
		for (; c < v->causes + end && c->member[0] != '\0'; c++)
			kith_write_text(w, c->member);
		kith_write_end(w);
		kith_write_end(w);
	}
}

static void write_shown_failure(struct kith_request *r, const struct kith_mid *mid)
{
	struct kith_member m;
	const char *word = kith_node_member(r->s->host.node, mid, &m) == 0
				   ? kith_shown_failure(r->s, &m)
				   : NULL;

	if (word != NULL)
		kith_write_key_text(&r->w, "shown_state", word);
}

/* Writes the rows that equal the first, and returns the row after them. */
static const struct kith_fleet_row *write_group(struct kith_request *r, const struct kith_survey *v,
						const struct kith_fleet_row *first)
{
	static const char *const keys[KITH_SUMMARY_FIELDS] = {
		"state", "build", "profile", "problems", "notes", "pending_settings"};
	struct kith_writer *w = &r->w;
	uint32_t not_after = UINT32_MAX;
	const struct kith_fleet_row *row, *end = v->rows + v->count;

	kith_write_map(w);
	for (int i = 0; i < KITH_SUMMARY_FIELDS; i++) {
		kith_write_key(w, keys[i]);
		if (i >= KITH_SUMMARY_PROBLEMS)
			write_words(w, first->fields[i], NULL);
		else
			kith_write_textn(w, (const char *)first->fields[i].p, first->fields[i].len);
	}
	write_own(w, v, first);
	kith_write_key_version(w, "version", first->version);
	kith_write_key_id(w, "issuer", &first->issuer);
	kith_write_key_array(w, "members");
	for (row = first; row < end && compare_groups(first, row) == 0; row++) {
		kith_write_map(w);
		kith_write_key_text(w, "name", row->name);
		kith_write_key_id(w, "id", &row->mid);
		kith_write_key_unix(w, "certificate_not_after", row->not_after);
		write_shown_failure(r, &row->mid);
		kith_write_end(w);
		not_after = row->not_after < not_after ? row->not_after : not_after;
	}
	kith_write_end(w);
	kith_write_key(w, "certificate_left_s");
	kith_write_i64(w, not_after - r->t.unix_ms / 1000);
	kith_write_end(w);
	return row;
}

void kith_fleet_reply(struct kith_request *r, const struct kith_survey *v)
{
	const struct kith_fleet_row *end = v->rows + v->count;
	struct kith_bytes profile = {0};
	bool profiles_differ = false;
	const uint32_t healthy = v->ranked[KITH_FLEET_HEALTHY];
	char message[MESSAGE_BYTES];
	struct kith_text t;

	for (const struct kith_fleet_row *row = v->rows; row < end; row++) {
		if (row->answer == NULL)
			continue;
		profiles_differ |=
			profile.p != NULL &&
			kith_fold_compare(profile, row->fields[KITH_SUMMARY_PROFILE]) != 0;
		profile = row->fields[KITH_SUMMARY_PROFILE];
	}
	kith_text_init(&t, message, sizeof(message));
	kith_reply_ok(r);
	kith_write_key_text(&r->w, "state", verdict(v, &t));
	kith_write_key_text(&r->w, "message", message);
	kith_write_key_age_ms(r, "survey_age_ms", v->ended);
	kith_write_key_u64(&r->w, "total", v->count);
	kith_write_key_u64(&r->w, "healthy", healthy);
	kith_write_key_u64(&r->w, "own_healthy", healthy + v->ranked[KITH_FLEET_WITNESS]);
	kith_write_key_bool(&r->w, "profiles_differ", profiles_differ);
	kith_write_key_array(&r->w, "causes");
	write_causes(&r->w, v, false);
	write_causes(&r->w, v, true);
	kith_write_end(&r->w);
	kith_write_key_array(&r->w, "groups");
	for (const struct kith_fleet_row *row = v->rows; row < end;)
		row = write_group(r, v, row);
	kith_write_end(&r->w);
	kith_reply_end(r);
}
