/* SPDX-License-Identifier: ISC */
#include "containers/instances.h"
#include "base/bytes.h"
#include "base/glob.h"
#include "client/exchange.h"
#include "program/say.h"

#include <stdlib.h>

/* More looks in one turn would delay the news of a stop. */
enum { LOOKS_PER_TURN = 2 };
/* While the number of sockets stays, the listener probably does, so only one look in so many searches. */
enum { LOOKS_PER_SEARCH = 5 };

struct kith_instance *kith_instances_next(const struct kith_instances *t,
					  const struct kith_instance *i)
{
	struct kith_link *next = i != NULL ? i->link.next : t->all.next;

	return next != &t->all ? KITH_CONTAINER(next, struct kith_instance, link) : NULL;
}

struct kith_instance *kith_instances_get(struct kith_instances *t, const char *id)
{
	struct kith_instance *added;

	KITH_EACH_INSTANCE(i, t)
	if (strcmp(i->id, id) == 0)
		return i;
	added = kith_new_or_exit(sizeof(*added) + strlen(id) + 1);
	memcpy(added->id, id, strlen(id) + 1);
	kith_list_append(&t->all, &added->link);
	return added;
}

static void clear_labelled(struct kith_instance *i)
{
	if (i->labelled.full.alloc != NULL)
		kith_labelled_clear(&i->labelled);
	i->note = NULL;
}

void kith_instance_free(struct kith_instance *i)
{
	clear_labelled(i);
	kith_list_remove(&i->link);
	free(i);
}

static void release(struct kith_instance *i)
{
	i->owner = NULL;
	i->was_released = true;
	clear_labelled(i);
}

void kith_instances_release(struct kith_instances *t, const struct kith_owner_facts *owner)
{
	KITH_EACH_INSTANCE(i, t)
	if (i->owner == owner)
		release(i);
}

static bool is_allowed(const struct kith_instances *t, const char *name)
{
	for (char *const *p = t->patterns; *p != NULL; p++)
		if (kith_glob_matches(kith_bytes_of(*p), kith_bytes_of(name)))
			return true;
	return t->patterns[0] == NULL;
}

static void define(struct kith_instances *t, const struct kith_owner_facts *owner,
		   const struct kith_section *section, bool is_new_run)
{
	struct kith_instance *i = kith_instances_get(t, section->id);
	const struct kith_buf *old = &i->labelled.full;
	struct kith_labelled fresh;

	/* A late inspection of a replaced container must not take the name from its successor. */
	if (i->owner != NULL && i->owner != owner && owner->run.has_exited)
		return;
	kith_labelled_make(&fresh, section, &owner->container, &t->host, t->engine);
	if (!kith_bytes_equal((struct kith_bytes){old->p, old->len},
			      (struct kith_bytes){fresh.full.p, fresh.full.len})) {
		kith_registration_redefine(&i->registration);
		i->has_looked = false;
	}
	i->has_looked &= !is_new_run;
	clear_labelled(i);
	i->labelled = fresh;
	i->owner = owner;
}

static bool has_section(const struct kith_sections *s, const char *id)
{
	for (size_t k = 0; k < s->count; k++)
		if (strcmp(s->all[k].id, id) == 0)
			return true;
	return false;
}

void kith_instances_define(struct kith_instances *t, struct kith_owner_facts *owner,
			   bool is_new_run)
{
	const char *name = owner->container.name, *refused = NULL;
	struct kith_sections s;

	if (owner->image_labels == NULL) {
		kith_say_once(
			&owner->said_notice,
			"%s: its image cannot be inspected, so its labels cannot be told from the "
			"image's; create the container again",
			name);
		return;
	}
	kith_sections_read(&s, &owner->container, owner->image_labels);
	if (s.notice[0] != '\0')
		kith_say_once(&owner->said_notice, "%s: %s", name, s.notice);
	for (size_t k = 0; k < s.count; k++) {
		if (is_allowed(t, s.all[k].name))
			define(t, owner, &s.all[k], is_new_run);
		else
			refused = s.all[k].name;
	}
	if (refused != NULL)
		kith_say_once(&owner->said_pattern,
			      "%s: no --service allows the name '%s'; add one", name, refused);
	KITH_EACH_INSTANCE(i, t)
	if (i->owner == owner && !has_section(&s, i->id))
		release(i);
	kith_sections_clear(&s);
}

static bool is_waiting(const struct kith_instance *i)
{
	return i->listener_note[0] != '\0';
}

/* Sockets that cannot be read prove nothing. If the cause is an exit, the pidfd shows it next. */
static void search(struct kith_instance *i)
{
	const int pid = i->owner->container.pid;
	const struct kith_socket_counts counts =
		kith_process_count_sockets(pid, i->labelled.port.is_udp);
	enum kith_listener found;

	if (i->has_looked && !is_waiting(i) && ++i->looks % LOOKS_PER_SEARCH != 0 &&
	    memcmp(&counts, &i->counts, sizeof(counts)) == 0)
		return;
	i->counts = counts;
	if (kith_process_find_listener(pid, i->labelled.port, counts, &found))
		kith_health_of_listener(found, i->labelled.port, i->listener_note);
	else if (!i->has_looked)
		kith_health_of_listener(KITH_LISTENER_NONE, i->labelled.port, i->listener_note);
}

static void look(const struct kith_instances *t, struct kith_instance *i, int64_t now_ms)
{
	const bool was_waiting = i->has_looked && is_waiting(i);
	size_t peers = 0;

	search(i);
	if (!was_waiting)
		i->waiting_since_ms = now_ms;
	i->has_looked = true;
	KITH_EACH_INSTANCE(other, t)
	peers += other->owner != NULL && other->has_looked && is_waiting(other) == is_waiting(i);
	i->look_at_ms = now_ms + kith_health_look_gap_ms(
					 peers, is_waiting(i) ? now_ms - i->waiting_since_ms : -1);
}

int64_t kith_instances_judge(struct kith_instances *t, int64_t now_ms)
{
	int64_t due_ms = INT64_MAX;
	int looks = 0;

	KITH_EACH_INSTANCE(i, t)
	{
		const struct kith_owner_facts *o = i->owner;

		if (o == NULL)
			continue;
		if (now_ms < o->run.stopping_until_ms)
			due_ms = kith_earlier_ms(due_ms, o->run.stopping_until_ms);
		i->note = kith_health_obstacle(&o->container, &o->run, i->labelled.fault, now_ms);
		if (i->note != NULL || !o->is_visible || o->container.has_own_kernel) {
			i->note = i->note != NULL ? i->note : "";
			i->has_looked = false;
			continue;
		}
		if ((!i->has_looked || now_ms >= i->look_at_ms) && looks++ < LOOKS_PER_TURN)
			look(t, i, now_ms);
		i->note = i->has_looked ? i->listener_note : NULL;
		due_ms = kith_earlier_ms(due_ms, i->has_looked ? i->look_at_ms : now_ms);
	}
	return due_ms;
}
