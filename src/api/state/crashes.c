/* SPDX-License-Identifier: ISC */
#include "api/state/crashes.h"

#include "api/state/absence.h"
#include "api/state/tags.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/time.h"

#include <stdlib.h>
#include <string.h>

/* A supervisor usually restarts the program sooner, and the member's record then stays as it is. */
#define QUIET_US (10 * KITH_SECOND)
#define LIFE_US (86400 * KITH_SECOND)
#define LOOK_GAP_US (2 * KITH_SECOND)

typedef char service_name[KITH_SERVICE_NAME_MAX + 1];

void kith_crashes_add(struct kith_app *s, const struct kith_definition *d)
{
	const struct kith_node *node = s->host.node;
	struct kith_service published;
	struct kith_member self;
	struct kith_crash *crash;
	struct kith_text name;

	kith_node_self(node, &self);
	if (kith_node_mesh(node) != KITH_MESH_PARTIAL || kith_node_is_hub(node, NULL) ||
	    kith_member_may_sleep(&self) || s->crashes.count == KITH_CRASHES_MAX)
		return;
	if (kith_node_service(node, &self.mid, kith_bytes_of(d->id), &published) == 0 &&
	    published.maintenance)
		return;
	crash = &s->crashes.all[s->crashes.count++];
	kith_text_init(&name, crash->service, sizeof(crash->service));
	kith_text_str(&name, d->name);
	crash->at = s->t.now;
}

static bool has_ended(const struct kith_app *s, const struct kith_crash *crash)
{
	const struct kith_definition *d;

	for (uint32_t i = 0; (d = kith_offers_at(s->host.offers, i)) != NULL; i++)
		if (strcmp(d->name, crash->service) == 0)
			return true;
	return kith_us_elapsed(crash->at, s->t.now) >= LIFE_US;
}

/* Returns false if the member has no such tag, or if its value cannot be a service's name. */
static bool read_tag(const struct kith_member *m, service_name out)
{
	struct kith_bytes key, value;

	for (size_t at = 0; kith_tag_next(m->tags, &at, &key, &value);) {
		if (!kith_bytes_are(key, KITH_TAG_CRASHED) || value.len == 0 ||
		    value.len > KITH_SERVICE_NAME_MAX || !kith_text_is_line(value.p, value.len))
			continue;
		memcpy(out, value.p, value.len);
		out[value.len] = '\0';
		return true;
	}
	return false;
}

static void update_tag(struct kith_app *s)
{
	const struct kith_crash *oldest = &s->crashes.all[0];
	const bool is_due =
		s->crashes.count > 0 && kith_us_elapsed(oldest->at, s->t.now) >= QUIET_US;
	struct kith_member self;
	service_name tagged;

	kith_node_self(s->host.node, &self);
	s->crashes.is_tagged = read_tag(&self, tagged);
	if (is_due ? s->crashes.is_tagged && strcmp(tagged, oldest->service) == 0
		   : !s->crashes.is_tagged)
		return;
	if (kith_tags_set_transient(s, KITH_TAG_CRASHED, is_due ? oldest->service : NULL) == 0)
		s->crashes.is_tagged = is_due;
}

/* The repeated look restores a tag that a reload dropped, and removes one that a restart kept. */
void kith_crashes_tick(struct kith_app *s)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < s->crashes.count; i++)
		if (!has_ended(s, &s->crashes.all[i]))
			s->crashes.all[kept++] = s->crashes.all[i];
	s->crashes.count = kept;
	if (s->t.now < s->crashes.look_at)
		return;
	s->crashes.look_at = kith_us_add(s->t.now, LOOK_GAP_US);
	update_tag(s);
}

kith_us kith_crashes_deadline(const struct kith_app *s)
{
	return s->crashes.count > 0 || s->crashes.is_tagged ? s->crashes.look_at : KITH_NEVER;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

void kith_crashes_count(const struct kith_app *s, kith_crashes_fn *each, void *ctx)
{
	const struct kith_directory *d = s->host.directory;
	service_name *names = kith_mem_new(&s->host.alloc, d->member_count + 1, sizeof(*names));
	uint32_t count = 0;

	if (names == NULL)
		return;
	for (uint32_t i = 0; i < d->member_count; i++) {
		const struct kith_member *m = kith_directory_by_id(d, i);

		if (m->status != KITH_STATUS_FAILED && m->status != KITH_STATUS_LEFT &&
		    read_tag(m, names[count]) &&
		    kith_node_reach(s->host.node, &m->mid) != KITH_REACH_DIRECT)
			count++;
	}
	qsort(names, count, sizeof(*names), by_name);
	for (uint32_t first = 0, end = 0; first < count; first = end) {
		while (end < count && strcmp(names[end], names[first]) == 0)
			end++;
		each(ctx, names[first], end - first);
	}
	kith_mem_free(&s->host.alloc, names);
}
