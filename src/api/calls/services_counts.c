/* SPDX-License-Identifier: ISC */
/* The call kith.counts: how many instances of each service are usable. */
#include "api/calls/services.h"
#include "api/state/absence.h"
#include "base/ascii.h"
#include "base/check.h"
#include "base/cur.h"
#include "base/glob.h"
#include "base/mem.h"
#include "directory/directory_in.h"
#include "directory/grade.h"

/* The order of the reply, so that its limit cuts off the healthy services first. */
enum share { ALL_LOST, SOME_LOST, ALL_EXCUSED, SOME_EXCUSED, SOME_WARNING, ALL_PASSING, SHARES };

/* The absences found for one reply, by a hash of the member's id: each takes a diagnosis. */
struct absences {
	const struct kith_app *app;
	struct absence_slot {
		const struct kith_member *member;
		enum kith_absence absence;
	} *slots; /* owned; more than there are members */
	uint32_t room;
};

static enum kith_absence absence_of(const struct absences *a, const struct kith_member *m)
{
	uint32_t i = kith_get_u32(m->mid.b) % a->room;

	if (m->status != KITH_STATUS_FAILED)
		return KITH_ABSENCE_NONE;
	while (a->slots[i].member != NULL && a->slots[i].member != m)
		i = (i + 1) % a->room;
	if (a->slots[i].member == NULL)
		a->slots[i] = (struct absence_slot){m, kith_absence_of(a->app, m)};
	return a->slots[i].absence;
}

/* A host that is offline or replaced is missed only by a service without any usable instance. */
static bool is_retired(const struct absences *a, const struct kith_offer *o, struct kith_counts c)
{
	const enum kith_absence absence =
		c.usable > 0 ? absence_of(a, o->member) : KITH_ABSENCE_NONE;

	return absence == KITH_ABSENCE_OFFLINE || absence == KITH_ABSENCE_REPLACED ||
	       kith_absence_ends(a->app, o);
}

/* A host that has shut down without a drain marks its services too. */
static bool is_drained(const struct absences *a, const struct kith_offer *o)
{
	return kith_offer_cause(o) == KITH_REASON_DRAINED ||
	       (absence_of(a, o->member) == KITH_ABSENCE_OFFLINE &&
		(!o->member->shutdown || kith_member_is_drained(a->app, o->member)));
}

struct excuses {
	uint32_t retired, unreachable, elsewhere, drained;
};

static struct excuses count_excuses(const struct absences *a, const struct kith_offer_range *range,
				    struct kith_counts c)
{
	struct excuses e = {};

	for (uint32_t i = 0; c.usable < c.instances && i < range->count; i++) {
		const struct kith_offer *o = kith_range_offer(range, i);

		e.unreachable += kith_offer_reason(o) == KITH_REASON_UNREACHABLE;
		if (o->route.is_duplicate || kith_offer_is_usable(o))
			continue;
		if (is_retired(a, o, c))
			e.retired++;
		else if (kith_absence_is_elsewhere(a->app, o))
			e.elsewhere++;
		else
			e.drained += is_drained(a, o);
	}
	return e;
}

static void write_excuses(struct kith_writer *w, const struct absences *a,
			  const struct kith_offer_range *range, struct kith_counts c)
{
	const struct excuses e = count_excuses(a, range, c);

	if (e.drained > 0)
		kith_write_key_u64(w, "drained", e.drained);
	kith_write_key_u64(w, "retired", e.retired);
	if (kith_node_mesh(a->app->host.node) == KITH_MESH_FULL)
		return;
	kith_write_key_u64(w, "unreachable", e.unreachable);
	kith_write_key_u64(w, "elsewhere", e.elsewhere);
}

/* The instances that answers include although they are not preferred. */
struct held {
	uint32_t stale, doubtful;
	bool fails_open;
};

static struct held count_held(const struct kith_offer_range *range, struct kith_counts c)
{
	struct held h = {};

	if (range->group != NULL && !range->group->is_decided)
		return h;
	for (uint32_t i = 0; c.usable > 0 && i < range->count; i++) {
		const struct kith_offer *o = kith_range_offer(range, i);

		if (!kith_offer_is_usable(o))
			continue;
		h.stale += kith_offer_is_stale(o);
		h.doubtful += kith_offer_grade(o) == KITH_GRADE_DOUBTFUL;
		h.fails_open |= kith_offer_reason(o) == KITH_REASON_CRITICAL;
	}
	return h;
}

static void write_held(struct kith_writer *w, const struct kith_offer_range *range,
		       struct kith_counts c)
{
	const struct held h = count_held(range, c);

	if (h.stale > 0)
		kith_write_key_u64(w, "stale", h.stale);
	if (h.doubtful > 0)
		kith_write_key_u64(w, "doubtful", h.doubtful);
	if (h.fails_open)
		kith_write_key_bool(w, "fails_open", true);
}

static enum share share_of(const struct absences *a, const struct kith_offer_range *range,
			   struct kith_counts c)
{
	const struct excuses e = count_excuses(a, range, c);

	if (count_held(range, c).fails_open)
		return ALL_LOST;
	if (c.usable + e.retired + e.elsewhere + e.drained < c.instances)
		return c.usable == 0 ? ALL_LOST : SOME_LOST;
	if (c.usable < c.instances)
		return c.usable == 0 ? ALL_EXCUSED : SOME_EXCUSED;
	return c.warning > 0 ? SOME_WARNING : ALL_PASSING;
}

static struct kith_bytes lower_case(struct kith_bytes name, uint8_t out[KITH_SERVICE_NAME_MAX])
{
	KITH_ASSERT(name.len <= KITH_SERVICE_NAME_MAX);
	for (size_t i = 0; i < name.len; i++)
		out[i] = kith_ascii_lower(name.p[i]);
	return (struct kith_bytes){out, name.len};
}

static void write_share(struct kith_request *r, const struct absences *a, enum share share,
			uint32_t *total)
{
	const struct kith_directory *d = r->s->host.directory;
	const struct kith_bytes glob = kith_arg_text(r, "name");
	const bool is_lower = kith_arg_flag(r, "lower_case");
	uint8_t lower[KITH_SERVICE_NAME_MAX];

	for (struct kith_offer_range range = {0}; kith_directory_next_name(d, &range);) {
		const struct kith_bytes name = kith_range_offer(&range, 0)->service.name;
		struct kith_counts c;

		if (glob.len > 0 &&
		    !kith_glob_matches(glob, is_lower ? lower_case(name, lower) : name))
			continue;
		c = kith_range_counts(&range);
		if (share_of(a, &range, c) != share || ++*total > KITH_PAGE_MAX)
			continue;
		kith_write_map(&r->w);
		kith_write_key(&r->w, "name");
		kith_write_textn(&r->w, (const char *)name.p, name.len);
		kith_write_key_u64(&r->w, "instances", c.instances);
		kith_write_key_u64(&r->w, "usable", c.usable);
		if (c.warning > 0)
			kith_write_key_u64(&r->w, "warning", c.warning);
		write_excuses(&r->w, a, &range, c);
		write_held(&r->w, &range, c);
		kith_write_end(&r->w);
	}
}

void kith_services_counts(struct kith_request *r)
{
	struct kith_directory *d = r->s->host.directory;
	struct absences a = {.app = r->s};
	uint32_t total = 0;

	if (kith_directory_update(d) == 0) {
		a.room = 2 * d->member_count + 1;
		a.slots = kith_mem_new(d->alloc, a.room, sizeof(*a.slots));
	}
	if (a.slots == NULL) {
		kith_reply_no_memory(r);
		return;
	}
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "counts");
	for (enum share share = 0; share < SHARES; share++)
		write_share(r, &a, share, &total);
	kith_write_end(&r->w);
	kith_write_key_u64(&r->w, "total", total);
	kith_reply_end(r);
	kith_mem_free(d->alloc, a.slots);
}
