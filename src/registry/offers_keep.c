/* SPDX-License-Identifier: ISC */
#include "registry/offers_in.h"
#include "base/time.h"
#include "codec/calls.h"
#include "registry/claim.h"
#include "registry/overrides.h"
#include "registry/warm_up.h"

#include <string.h>

enum { ENTRY_TOKENS = 16384 };
enum { SUPERSEDED = 1 }; /* the entry has lost its session, its server or its id: none of it applies */

uint64_t kith_offers_revision(const struct kith_offers *o)
{
	return o->revision;
}

void kith_offers_keep_checks(struct kith_offers *o)
{
	bool is_unsaved = false;

	for (uint32_t at = 0; kith_checks_take_unsaved(o->checks, &at) != NULL;)
		is_unsaved = true;
	if (!is_unsaved)
		return;
	kith_checks_lease(o->checks, KITH_CHECKS_BELIEVED);
	o->revision++;
}

static bool has_ttl_problem(const struct kith_checked *c)
{
	return c->check.kind == KITH_CHECK_TTL && c->is_known && c->health != KITH_SERVICE_PASSING;
}

/* How the checks of a service, or of the host, were: it is believed for a while after a restart, but not
 * after a shutdown. A health that no result supports is left out, or it would return as a result. The
 * exceptions are the wait for a pass, and the initial health of a TTL check, which a shutdown ends. */
static void write_found(const struct kith_offers *o, const char *service, struct kith_writer *w)
{
	char note[KITH_SERVICE_NOTE_MAX + 1];
	const struct kith_checked *known;

	kith_write_key_array(w, "found");
	for (uint32_t i = 0; (known = kith_checks_of(o->checks, service, i)) != NULL; i++) {
		if (!known->is_known && !known->needs_pass &&
		    !(o->is_shutting_down && known->check.kind == KITH_CHECK_TTL))
			continue;
		kith_write_map(w);
		kith_write_key_text(w, "id", known->check.id);
		kith_write_key_text(w, "health", kith_service_health_name(known->health));
		kith_write_key_u64(w, "believed_us", o->is_shutting_down ? 0 : (uint64_t)known->believed);
		if (known->needs_pass)
			kith_write_key_bool(w, "needs_pass", true);
		if (known->check.kind == KITH_CHECK_TTL && !o->is_shutting_down)
			kith_boot_write(o, w);
		if (known->is_suspended)
			kith_write_key_u64(w, "stopped_us", (uint64_t)o->machine.uptime_us);
		if (has_ttl_problem(known)) {
			kith_check_note(note, known->output);
			kith_write_key_text(w, "note", note);
		}
		kith_write_end(w);
	}
	kith_write_end(w);
}

static void write_added_checks(const struct kith_definition *offer, struct kith_writer *w)
{
	kith_write_key_array(w, "added_checks");
	for (uint32_t i = 0; i < offer->check_count; i++)
		if (!offer->checks[i].is_configured)
			kith_check_write(w, &offer->checks[i]);
	kith_write_end(w);
}

static void write_catalog(const struct kith_catalog_state *catalog, struct kith_writer *w)
{
	if (catalog->node_address[0] == '\0' && catalog->checks[0] == '\0' && catalog->node_bytes == 0)
		return;
	kith_write_key_text(w, "node_address", catalog->node_address);
	kith_write_key_text(w, "catalog_checks", catalog->checks);
	kith_write_key_u64(w, "node_bytes", catalog->node_bytes);
	kith_write_key_bool(w, "at_node", catalog->is_at_node);
	if (catalog->is_twin)
		kith_write_key_bool(w, "twin", true);
	if (catalog->server_tags != 0)
		kith_write_key_u64(w, "server_tags", catalog->server_tags);
}

/* A shutdown may be cancelled, so it keeps the sessions whose end the next process can see. */
static bool is_stored_session(const struct kith_offers *o, const struct kith_definition *d)
{
	return d->session != NULL &&
	       (!o->is_shutting_down || (d->program.is_lasting && kith_offers_is_held(o, d)));
}

/* A timed drain has an entry of its own. */
static void write_drain(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_writer *w)
{
	const char *of_host = o->is_drained ? o->reason : NULL;
	const char *reason = offer != NULL ? kith_offer_drain_reason(offer) : of_host;

	kith_write_key_bool(w, "drained", reason != NULL);
	kith_write_key_text(w, "reason", reason != NULL ? reason : "");
}

/* An entry is the arguments of kith.register, and "owner", "drained", "reason", "found"; without a name it
 * is of an id that is configured or whose session has ended, and without an id of the host, whose checks
 * have no other place. The entry of a session lies under the key "session", which older releases skip:
 * they would restore it as a persistent service. */
static void write_entry(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_writer *w)
{
	const struct kith_definition *d = offer != NULL ? offer : o->host;
	const bool is_session = is_stored_session(o, d);

	kith_write_map(w);
	if (is_session) {
		kith_write_key_map(w, "session");
		kith_session_write(o, offer, w);
	}
	if (is_session || d->origin == KITH_OFFER_REGISTERED)
		kith_definition_write(w, offer);
	else if (offer != NULL)
		kith_write_key_text(w, "id", offer->id);
	else
		kith_definition_write_checks(w, o->host);
	if (d->owner.is_app)
		kith_write_key_u64(w, "owner", d->owner.uid);
	if (offer != NULL && offer->origin == KITH_OFFER_CONFIGURED && offer->check_count > 0)
		write_added_checks(offer, w);
	write_catalog(&d->catalog, w);
	if (offer == NULL)
		kith_offers_write_tags(o, w);
	if (offer == NULL && o->boot_tags.is_set)
		kith_boot_write(o, w);
	write_drain(o, offer, w);
	kith_warm_up_write(o, d, w);
	kith_claim_write(d, w);
	if (d->sockets.history.has_served) {
		kith_write_key_map(w, "had_socket");
		kith_write_key_u64(w, "port", d->port);
		kith_boot_write(o, w);
		kith_write_end(w);
	}
	if (d->check_count > 0)
		write_found(o, d->id, w);
	if (is_session)
		kith_write_end(w);
	kith_write_end(w);
}

/* Older releases skip the key "queued", too. */
static void write_queued(const struct kith_offers *o, const struct kith_definition *d,
			 struct kith_writer *w)
{
	kith_write_map(w);
	kith_write_key_map(w, "queued");
	kith_session_write(o, d, w);
	kith_definition_write(w, d);
	if (d->owner.is_app)
		kith_write_key_u64(w, "owner", d->owner.uid);
	kith_write_end(w);
	kith_write_end(w);
}

/* Place 0 is the host, place i + 1 is offer i, and the queue and the overrides follow. */
int kith_offers_entry(const struct kith_offers *o, uint32_t *at, struct kith_buf *buf)
{
	const uint32_t last_queued = o->count + o->queue_count;
	struct kith_writer w;

	if (*at == 0 && !o->is_drained && o->host->check_count == 0 && o->tags_len == 0 &&
	    !o->boot_tags.is_set)
		(*at)++;
	while (*at > o->count && *at <= last_queued &&
	       !is_stored_session(o, o->queue[*at - o->count - 1]))
		(*at)++;
	if (*at > last_queued + o->overrides.count)
		return 0;
	kith_buf_cut(buf, 0);
	kith_write_init(&w, &kith_form_msgpack, buf);
	if (*at > last_queued)
		kith_overrides_write_entry(o, kith_overrides_at(o, *at - last_queued - 1), &w);
	else if (*at > o->count)
		write_queued(o, o->queue[*at - o->count - 1], &w);
	else
		write_entry(o, *at > 0 ? o->all[*at - 1] : NULL, &w);
	(*at)++;
	return kith_write_done(&w) ? 1 : KITH_ENOMEM;
}

bool kith_offers_added_entry(const struct kith_offers *o, uint64_t since, struct kith_buf *buf)
{
	const struct kith_definition *offer = kith_offers_get(o, o->added_id);
	struct kith_writer w;

	if (offer == NULL || o->added_revision != o->revision || since != o->revision - 1)
		return false;
	kith_buf_cut(buf, 0);
	kith_write_init(&w, &kith_form_msgpack, buf);
	write_entry(o, offer, &w);
	return kith_write_done(&w);
}

/* A text of the entry that may be missing; false: it is too long. */
static bool copy_text(struct kith_value map, const char *key, char *out, size_t most)
{
	struct kith_bytes text = {0};

	out[0] = '\0';
	if (!kith_value_text(kith_value_get(map, key), &text))
		return true;
	if (text.len > most || memchr(text.p, '\0', text.len) != NULL)
		return false;
	memcpy(out, text.p, text.len);
	out[text.len] = '\0';
	return true;
}

static int restore_offer(struct kith_offers *o, kith_us now, struct kith_value map, bool is_session,
			 bool is_queued)
{
	const struct kith_definition *known;
	struct kith_definition d;
	uint64_t uid = 0, node_bytes = 0;
	char why[160];

	if (kith_definition_read_stored(map, &d, why, sizeof(why)) != 0 ||
	    !copy_text(map, "node_address", d.catalog.node_address, KITH_CHECK_HOST_MAX) ||
	    !copy_text(map, "catalog_checks", d.catalog.checks, KITH_CATALOG_CHECKS_BYTES))
		return KITH_EMALFORMED;
	(void)kith_value_bool(kith_value_get(map, "at_node"), &d.catalog.is_at_node);
	(void)kith_value_bool(kith_value_get(map, "twin"), &d.catalog.is_twin);
	(void)kith_value_u64(kith_value_get(map, "server_tags"), &d.catalog.server_tags);
	(void)kith_value_u64(kith_value_get(map, "node_bytes"), &node_bytes);
	d.catalog.node_bytes = (uint16_t)node_bytes;
	d.owner.is_app = kith_value_u64(kith_value_get(map, "owner"), &uid);
	d.owner.uid = (uint32_t)uid;
	d.origin = is_session ? KITH_OFFER_SESSION : KITH_OFFER_REGISTERED;
	d.may_wait = true;
	if (kith_twin_is_outdated(&d, kith_twin_original(o, &d))) /* kith.conf has changed */
		return SUPERSEDED;
	known = kith_offers_get(o, d.id);
	if (known != NULL && known->origin == KITH_OFFER_CONFIGURED)
		return d.owner.is_app || is_session ? SUPERSEDED : 0;
	if (is_session)
		return kith_session_read(o, map, &d) ? kith_session_await(o, now, &d, is_queued)
						     : SUPERSEDED;
	return kith_offers_put(o, now, &d, KITH_OFFER_REGISTERED, NULL);
}

static int restore_host(struct kith_offers *o, kith_us now, struct kith_value map)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(map, "checks"));
	struct kith_value item;
	struct kith_check check;
	char why[160];
	int rc = 0;

	kith_offers_restore_tags(o, map, kith_boot_is_current(&o->machine, map));
	while (rc == 0 && kith_value_next(&walk, &item))
		rc = kith_check_read(item, &check, why, sizeof(why)) != 0
			     ? KITH_EMALFORMED
			     : kith_offers_check_put(o, now, "", &check);
	return rc;
}

/* As in a reload, the configured checks come first. Only the configuration may define a command. */
static int restore_added_checks(struct kith_offers *o, kith_us now, const char *id, struct kith_value map)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(map, "added_checks"));
	const struct kith_definition *offer = kith_offers_get(o, id);
	struct kith_definition d, stored = {.check_count = 0};
	struct kith_value item;
	char why[160];
	int rc;

	while (stored.check_count < KITH_CHECKS_MAX && kith_value_next(&walk, &item)) {
		struct kith_check *check = &stored.checks[stored.check_count++];

		if (kith_check_read(item, check, why, sizeof(why)) != 0 || check->kind == KITH_CHECK_EXEC)
			return KITH_EMALFORMED;
	}
	if (stored.check_count == 0 || offer == NULL || offer->origin != KITH_OFFER_CONFIGURED)
		return 0;
	kith_definition_copy(&d, offer);
	(void)kith_offer_inherit_checks(&d, &stored, NULL);
	rc = kith_offers_put(o, now, &d, KITH_OFFER_CONFIGURED, NULL);
	if (rc == 0)
		kith_offers_report_dropped(o, id, &stored);
	return rc;
}

/* No service can report while kithd is stopped, so that time does not count against a TTL. Long after the
 * deadline, though, the last report proves nothing. */
static kith_us add_downtime(struct kith_value found, kith_us now, kith_us deadline)
{
	uint64_t stopped_us = 0;

	(void)kith_value_u64(kith_value_get(found, "stopped_us"), &stopped_us);
	if (stopped_us == 0 || stopped_us > (uint64_t)now || now - deadline > KITH_CHECKS_BELIEVED)
		return deadline;
	return kith_us_add(deadline, now - (kith_us)stopped_us);
}

/* The program of a session still runs, so the results that kithd found itself count until the next run,
 * however old they are. A role may have moved meanwhile. */
static kith_us believed_until(const struct kith_offers *o, kith_us now, const char *service, const char *id,
			      kith_us stored)
{
	const struct kith_definition *offer = kith_offers_get(o, service);

	for (uint32_t i = 0; offer != NULL && offer->session != NULL && i < offer->check_count; i++)
		if (offer->checks[i].kind != KITH_CHECK_TTL && !kith_check_sets_tag(&offer->checks[i]) &&
		    strcmp(offer->checks[i].id, id) == 0)
			return now + KITH_CHECKS_BELIEVED;
	return stored;
}

static void restore_found(struct kith_offers *o, kith_us now, const char *service, struct kith_value map)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(map, "found"));
	char id[KITH_CHECK_ID_MAX + 1], note[KITH_SERVICE_NOTE_MAX + 1];
	struct kith_definition *offer = kith_offers_get(o, service);
	const bool is_server = offer != NULL && kith_definition_is_server(offer);
	struct kith_value item;

	for (uint32_t i = 0; offer != NULL && i < offer->check_count; i++)
		offer->checks[i].is_restored = true;
	while (kith_value_next(&walk, &item)) {
		struct kith_check_stored s = {.id = id, .is_of_server = is_server};
		uint64_t believed = 0;

		if (!copy_text(item, "id", id, KITH_CHECK_ID_MAX) ||
		    !kith_value_health(kith_value_get(item, "health"), &s.health) ||
		    !kith_value_u64(kith_value_get(item, "believed_us"), &believed) || believed > INT64_MAX)
			continue;
		s.is_of_this_boot = kith_boot_is_current(&o->machine, item);
		s.believed = add_downtime(item, now, (kith_us)believed);
		s.believed = believed_until(o, now, service, id, s.believed);
		(void)kith_value_bool(kith_value_get(item, "needs_pass"), &s.needs_pass);
		if (kith_value_is(kith_value_get(item, "note"), KITH_TREE_TEXT) &&
		    copy_text(item, "note", note, KITH_SERVICE_NOTE_MAX))
			s.note = note;
		kith_checks_resume(o->checks, now, service, &s);
	}
}

/* A stop alone is stored as a drain with its reason, which is the form that older releases know.
 * The key "plain_drain" marks every other drain, because an operator may give the same reason. */
static int restore_drain(struct kith_offers *o, kith_us now, const char *id, struct kith_value map,
			 const char *reason)
{
	struct kith_definition *offer = kith_offers_get(o, id);

	if (offer != NULL && offer->session != NULL) {
		bool is_plain = false;

		(void)kith_value_bool(kith_value_get(map, "plain_drain"), &is_plain);
		offer->is_stopping = !is_plain && strcmp(reason, KITH_DRAIN_STOPPING) == 0;
		if (offer->is_stopping)
			return kith_offers_tell(o, now, offer);
		(void)kith_value_bool(kith_value_get(map, "stopping"), &offer->is_stopping);
	}
	return kith_offers_drain(o, now, id[0] != '\0' ? id : NULL, true, reason);
}

/* "had_socket" keeps a dead server critical. After a reboot, a firewall rule may forward its port. */
static bool restore_socket(const struct kith_offers *o, struct kith_definition *d, struct kith_value map)
{
	const struct kith_value stored = kith_value_get(map, "had_socket");
	uint64_t port;

	d->sockets.is_stored = kith_value_u64(kith_value_get(stored, "port"), &port) &&
			       port == d->port && kith_boot_is_current(&o->machine, stored);
	d->sockets.history.has_served |= d->sockets.is_stored;
	return d->sockets.is_stored;
}

static int restore_override(struct kith_offers *o, kith_us now, const char *id, const char *reason,
			    struct kith_value map)
{
	const int rc = kith_overrides_restore(o, now, id, reason, map);

	return rc == 0 ? kith_offers_publish(o, now, id) : rc;
}

static int restore_map(struct kith_offers *o, kith_us now, struct kith_value entry,
		       char about[KITH_SERVICE_ID_MAX + 1])
{
	const bool is_queued = kith_value_is(kith_value_get(entry, "queued"), KITH_TREE_MAP);
	const struct kith_value session = kith_value_get(entry, is_queued ? "queued" : "session");
	const bool is_session = kith_value_is(session, KITH_TREE_MAP);
	const struct kith_value override = kith_value_get(entry, "override");
	const bool is_override = kith_value_is(override, KITH_TREE_MAP);
	const struct kith_value map = is_override ? override : is_session ? session : entry;
	char reason[KITH_SERVICE_NOTE_MAX + 1];
	bool is_drained = false, is_timed = false;
	int rc = 0;

	if (!kith_value_is(map, KITH_TREE_MAP) || !copy_text(map, "id", about, KITH_SERVICE_ID_MAX) ||
	    !copy_text(map, "reason", reason, KITH_SERVICE_NOTE_MAX))
		return KITH_EMALFORMED;
	if (is_override)
		return restore_override(o, now, about, reason, map);
	/* Release 1.3.0 stored its withdrawals. A session that is not stored may have taken such an id. */
	if (!kith_value_is(kith_value_get(map, "withdrawn_unix_ms"), KITH_TREE_NIL))
		return 0;
	(void)kith_value_bool(kith_value_get(map, "drained"), &is_drained);
	/* A file of 2.0.0 repeats a timed drain here, which must not become a plain one. */
	(void)kith_value_bool(kith_value_get(map, "timed"), &is_timed);
	if (!kith_value_is(kith_value_get(map, "name"), KITH_TREE_NIL))
		rc = restore_offer(o, now, map, is_session, is_queued);
	else if (about[0] == '\0')
		rc = restore_host(o, now, map);
	else
		rc = restore_added_checks(o, now, about, map);
	/* It was removed from the configuration, has ended, or is refused now. Peers still list it. */
	if (about[0] != '\0' && kith_offers_get(o, about) == NULL)
		(void)kith_node_service_retract(o->node, now, about);
	if (rc != 0)
		return rc == SUPERSEDED ? 0 : rc;
	restore_found(o, now, about, map);
	struct kith_definition *offer = kith_offers_get(o, about);
	const bool had_socket = offer != NULL && restore_socket(o, offer, map);
	const bool has_role = offer != NULL && kith_claim_restore(o, offer, map);

	if (kith_warm_up_restore(o, now, offer, map) || had_socket || has_role)
		(void)kith_offers_tell(o, now, offer);
	if (!is_drained || is_timed)
		return 0;
	rc = restore_drain(o, now, about, map, reason);
	return rc == KITH_ENOTFOUND ? 0 : rc; /* it is configured no longer */
}

int kith_offers_restore(struct kith_offers *o, kith_us now, struct kith_bytes entry,
			char about[KITH_SERVICE_ID_MAX + 1])
{
	const struct kith_tree_limits limits = {
		.len = KITH_OFFERS_ENTRY_MAX, .tokens = ENTRY_TOKENS, .depth = 5};
	struct kith_tree *tree = kith_tree_new(&o->alloc);
	int rc;

	about[0] = '\0';
	if (tree == NULL)
		return KITH_ENOMEM;
	kith_tree_start(tree, &limits);
	rc = kith_tree_feed(tree, entry.p, entry.len);
	if (rc == 1 && kith_tree_used(tree) == entry.len)
		rc = restore_map(o, now, kith_tree_root(tree), about);
	else if (rc != KITH_ENOMEM)
		rc = KITH_EMALFORMED;
	kith_tree_free(&tree);
	return rc;
}
