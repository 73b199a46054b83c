/* SPDX-License-Identifier: ISC */
#include "api/state/proxies.h"
#include "base/mem.h"

#include <inttypes.h>

#define ROW_US (15 * KITH_SECOND) /* three reports */
#define NOTE_US (600 * KITH_SECOND)

enum { ROWS_MAX = 512, USER_ROWS_MAX = 256 };

static void read_text(char *out, size_t size, struct kith_value map, const char *key)
{
	struct kith_bytes text = {};
	struct kith_text t;

	kith_text_init(&t, out, size);
	if (kith_value_text(kith_value_get(map, key), &text) && kith_text_is_line(text.p, text.len))
		kith_text_mem(&t, (const char *)text.p, text.len);
	if (!kith_text_is_line(out, t.len)) /* it was cut inside a character */
		out[0] = '\0';
}

static uint64_t read_number(struct kith_value map, const char *key)
{
	uint64_t number = 0;

	return kith_value_u64(kith_value_get(map, key), &number) ? number : 0;
}

/* Returns the row of the mapping, or an empty one. NULL: another user has it, or there is no room. */
static struct kith_proxy_row *row_for(struct kith_app *s, const char *mapping, uint32_t uid)
{
	struct kith_proxy_row *unused = NULL;
	uint32_t own = 0;
	void *rows = s->proxies.rows;

	for (uint32_t i = 0; i < s->proxies.count; i++) {
		struct kith_proxy_row *row = &s->proxies.rows[i];

		if (row->until <= s->t.now)
			unused = row;
		else if (strcmp(row->mapping, mapping) == 0)
			return row->uid == uid ? row : NULL;
		else
			own += row->uid == uid;
	}
	if (own >= USER_ROWS_MAX)
		return NULL;
	if (unused != NULL)
		return memset(unused, 0, sizeof(*unused));
	if (s->proxies.count == ROWS_MAX || !kith_mem_grow(&s->host.alloc, &rows, &s->proxies.room,
							   s->proxies.count + 1, sizeof(*unused)))
		return NULL;
	s->proxies.rows = rows;
	return &s->proxies.rows[s->proxies.count++];
}

/* The first report after a restart of kithd may count failures of long ago, so it causes no note. */
static void take_row(struct kith_proxy_row *row, struct kith_value from, kith_us now)
{
	const bool is_known = row->until > now;

	if (is_known && read_number(from, "failed") > row->counted[KITH_PROXY_FAILED])
		row->failed_until = now + NOTE_US;
	if (is_known && read_number(from, "denied") > row->counted[KITH_PROXY_DENIED])
		row->denied_until = now + NOTE_US;
#define X(upper, word, help) row->counted[KITH_PROXY_##upper] = read_number(from, word);
	KITH_PROXY_RESULTS(X)
#undef X
	row->port = (uint16_t)read_number(from, "port");
	row->open = read_number(from, "open");
	row->avoided = read_number(from, "avoided");
	read_text(row->mapping, sizeof(row->mapping), from, "mapping");
	read_text(row->last_avoided, sizeof(row->last_avoided), from, "last_avoided");
	read_text(row->last_denied, sizeof(row->last_denied), from, "last_denied");
	read_text(row->problem, sizeof(row->problem), from, "problem");
	row->until = now + ROW_US;
}

void kith_proxies_take(struct kith_app *s, struct kith_value args, uint32_t uid, uint32_t pid)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(args, "mappings"));
	char mapping[KITH_PROXY_MAPPING_SIZE];
	struct kith_value item;
	bool is_full = false;

	if (walk.left == 0) /* only a question */
		return;
	(void)kith_value_bool(kith_value_get(args, "full"), &is_full);
	s->proxies.reports++;
	while (kith_value_next(&walk, &item)) {
		struct kith_proxy_row *row;

		read_text(mapping, sizeof(mapping), item, "mapping");
		row = mapping[0] != '\0' ? row_for(s, mapping, uid) : NULL;
		if (row == NULL)
			continue;
		take_row(row, item, s->t.now);
		read_text(row->version, sizeof(row->version), args, "version");
		row->uid = uid;
		row->pid = pid;
		row->report = s->proxies.reports;
		row->full_until = is_full ? s->t.now + NOTE_US : row->full_until;
	}
	/* A reload has removed the others. The pid of another namespace is 0, so those rows expire. */
	for (uint32_t i = 0; pid != 0 && i < s->proxies.count; i++)
		if (s->proxies.rows[i].pid == pid &&
		    s->proxies.rows[i].report != s->proxies.reports)
			s->proxies.rows[i].until = 0;
}

const struct kith_proxy_row *kith_proxies_next(const struct kith_app *s, uint32_t *at)
{
	while (*at < s->proxies.count)
		if (s->proxies.rows[(*at)++].until > s->t.now)
			return &s->proxies.rows[*at - 1];
	return NULL;
}

static bool is_failing(const struct kith_proxy_row *row, const struct kith_app *s)
{
	return row->problem[0] != '\0' || row->failed_until > s->t.now;
}

static bool is_denying(const struct kith_proxy_row *row, const struct kith_app *s)
{
	return row->denied_until > s->t.now;
}

static bool is_avoiding(const struct kith_proxy_row *row, const struct kith_app *)
{
	return row->avoided > 0;
}

static bool is_full(const struct kith_proxy_row *row, const struct kith_app *s)
{
	return row->full_until > s->t.now;
}

static bool is_of_other_version(const struct kith_proxy_row *row, const struct kith_app *s)
{
	return strcmp(row->version, s->host.version) != 0;
}

/* Each kind of note names one mapping. kith.proxy lists all. */
static const struct kith_proxy_row *first(const struct kith_app *s,
					  bool (*has_it)(const struct kith_proxy_row *,
							 const struct kith_app *))
{
	const struct kith_proxy_row *row;

	for (uint32_t at = 0; (row = kith_proxies_next(s, &at)) != NULL && !has_it(row, s);)
		continue;
	return row;
}

void kith_problems_of_proxies(struct kith_condition *s)
{
	const struct kith_proxy_row *row;

	if ((row = first(s->app, is_failing)) != NULL && row->problem[0] != '\0')
		kith_problem(s, KITH_PROBLEM(PROXY_FAILING),
			     "the proxy's mapping %.100s has a problem: %s", row->mapping,
			     row->problem);
	else if (row != NULL)
		kith_problem(s, KITH_PROBLEM(PROXY_FAILING),
			     "clients of the proxy's mapping %.100s found no instance in the last "
			     "ten minutes",
			     row->mapping);
	if ((row = first(s->app, is_denying)) != NULL)
		kith_problem(s, KITH_PROBLEM(PROXY_DENIES),
			     "the proxy's mapping %.100s has denied %s", row->mapping,
			     row->last_denied);
	if ((row = first(s->app, is_avoiding)) != NULL)
		kith_problem(s, KITH_PROBLEM(PROXY_AVOIDS),
			     "the proxy's mapping %.100s avoids %" PRIu64 " address%s %s",
			     row->mapping, row->avoided, row->avoided == 1 ? ":" : "es, such as",
			     row->last_avoided);
	if (first(s->app, is_full) != NULL)
		kith_problem(s, KITH_PROBLEM(PROXY_FULL),
			     "the proxy has run out of descriptors, so clients had to wait");
	if ((row = first(s->app, is_of_other_version)) != NULL)
		kith_problem(s, KITH_PROBLEM(PROXY_OUTDATED),
			     "the proxy still runs version %s, and kithd %s", row->version,
			     s->app->host.version);
}
