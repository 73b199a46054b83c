/* SPDX-License-Identifier: ISC */
#include "containers/registry.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "client/outcome.h"
#include "program/say.h"
#include "codec/calls.h"

#include <errno.h>
#include <stdio.h>

enum {
	LANES = KITH_REGISTRY_FDS - 1,
	URGENT_LANES = 2, /* a stop must not wait for a slow disk */
	CONNECT_MS = 2000,
	ANSWER_MS = 20'000,
	RECONNECT_MS = 100,
	AUDIT_GAP_MS = 50
};

enum job { IDLE, STEP, ADDRESSES, AUDIT, WATCH };

struct lane {
	struct kith_exchange x;
	struct kith_reply reply;
	enum job job;
	struct kith_instance *instance; /* of a step */
	enum kith_step_kind step;
	int64_t deadline_ms;
};

struct kith_registry {
	struct kith_instances *instances;
	const char *socket;
	struct kith_default_socket default_socket;
	struct lane lanes[LANES + 1]; /* the last one watches */
	char self_id[40];
	bool is_connected, is_audit_due, is_auditing;
	uint64_t audits;
	int64_t connect_at_ms, audit_at_ms;
	uint32_t said;
};

/* --- connections ----------------------------------------------------------------------------- */

static const char *socket_path(struct kith_registry *r)
{
	return r->socket[0] != '\0' ? r->socket : kith_default_socket_find(&r->default_socket);
}

static void end_job(struct lane *l)
{
	if (l->instance != NULL)
		l->instance->is_busy = false;
	l->instance = NULL;
	l->job = IDLE;
	kith_reply_fini(&l->reply);
	kith_reply_init(&l->reply);
}

/* The next kithd may have lost anything, so everything is sent again. */
static void disconnect(struct kith_registry *r, const struct lane *failed, int rc, int64_t now_ms)
{
	const int error = failed->x.system;

	if (error == EACCES || error == EPERM)
		kith_say_once(&r->said,
			      "this user may not open %s; use sudo, or join the group kith",
			      socket_path(r));
	else if (rc == KITH_EREFUSED)
		kith_say_once(&r->said, "kithd refuses: %s", failed->x.error);
	else
		kith_say_once(&r->said,
			      "waiting for kithd at %s; to start it: systemctl start kithd",
			      socket_path(r));
	for (struct lane *l = r->lanes; l <= r->lanes + LANES; l++) {
		end_job(l);
		kith_exchange_close(&l->x);
	}
	KITH_EACH_INSTANCE(i, r->instances)
	i->registration = (struct kith_registration){};
	r->is_connected = r->is_auditing = false;
	r->connect_at_ms = now_ms + RECONNECT_MS;
}

static void send_body(struct kith_registry *r, struct lane *l, const char *call,
		      const struct kith_buf *body, int64_t now_ms)
{
	const int rc = kith_exchange_send(&l->x, call, body, now_ms + CONNECT_MS);

	l->deadline_ms = l->job == WATCH ? INT64_MAX : now_ms + ANSWER_MS;
	if (rc != 0)
		disconnect(r, l, rc, now_ms);
}

/* Sends a call whose arguments are texts: key, value, ..., NULL. */
static void send_texts(struct kith_registry *r, struct lane *l, const char *call,
		       const char *const *texts, int64_t now_ms)
{
	struct kith_writer w;
	struct kith_buf body;

	kith_request_begin(&w, &body);
	for (; *texts != NULL; texts += 2)
		kith_write_key_text(&w, texts[0], texts[1]);
	kith_write_end(&w);
	send_body(r, l, call, &body, now_ms);
	kith_buf_fini(&body);
}

static void write_watch(struct kith_writer *w, uint64_t id, const char *kind, const char *field,
			const char *self_id)
{
	char filter[128];

	snprintf(filter, sizeof(filter), "%s=%s", field, self_id);
	kith_write_map(w);
	kith_write_key_u64(w, "id", id);
	kith_write_key_text(w, "kind", kind);
	kith_write_key_text(w, "filter", filter);
	kith_write_key_bool(w, "all", true);
	kith_write_end(w);
}

static void open_watch(struct kith_registry *r, int64_t now_ms)
{
	struct kith_writer w;
	struct kith_buf body;

	kith_request_begin(&w, &body);
	kith_write_key_array(&w, "set");
	write_watch(&w, 1, "services", "node_id", r->self_id);
	write_watch(&w, 2, "members", "id", r->self_id);
	kith_write_end(&w);
	kith_write_end(&w);
	r->lanes[LANES].job = WATCH;
	send_body(r, &r->lanes[LANES], "kith.watch", &body, now_ms);
	kith_buf_fini(&body);
}

static void take_addresses(struct kith_registry *r, struct kith_reply *reply, const char *path)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(reply->root, path));
	struct kith_addr_set found = {}, *known = &r->instances->host;
	struct kith_value item;

	while (found.count < KITH_SERVICE_ADDRS_MAX && kith_value_next(&walk, &item))
		if (kith_addr_scan(kith_reply_word(reply, item, ""), 0, &found.all[found.count]) ==
		    0)
			found.all[found.count++].port = 0;
	if (found.count == 0 || kith_addrs_eq(found.all, found.count, known->all, known->count))
		return;
	*known = found;
	r->instances->is_host_new = true;
}

static int ask_self(struct kith_registry *r, struct lane *l)
{
	struct kith_writer w;
	struct kith_buf body;
	int rc;

	kith_request_begin(&w, &body);
	kith_write_end(&w);
	rc = kith_exchange_call(&l->x, "kith.status", &body, &l->reply, kith_now_ms() + CONNECT_MS);
	kith_buf_fini(&body);
	if (rc != 0)
		return rc;
	snprintf(r->self_id, sizeof(r->self_id), "%s",
		 kith_reply_text(&l->reply, l->reply.root, "self.id", ""));
	take_addresses(r, &l->reply, "self.addrs");
	end_job(l);
	return 0;
}

static void connect_lanes(struct kith_registry *r, int64_t now_ms)
{
	for (struct lane *l = r->lanes; l <= r->lanes + LANES; l++) {
		int rc = kith_exchange_open(&l->x, socket_path(r), kith_now_ms() + CONNECT_MS);

		if (rc == 0 && l == r->lanes)
			rc = ask_self(r, l);
		if (rc != 0) {
			disconnect(r, l, rc, kith_now_ms());
			return;
		}
	}
	if (r->said != 0)
		kith_say("kithd answers");
	r->said = 0;
	r->is_connected = r->is_audit_due = true;
	open_watch(r, now_ms);
}

/* --- the audit ------------------------------------------------------------------------------- */

/* A row that changed after the question was sent may be newer than the answer. */
static bool may_audit(struct kith_registry *r, const struct kith_instance *i)
{
	const bool is_newer = i->is_busy || i->changed_in_audit == r->audits;

	r->is_audit_due |= is_newer;
	return !is_newer;
}

/* Returns the id of the service if this is the TTL check of one of this engine's, and otherwise NULL. */
static const char *own_service(const struct kith_registry *r, struct kith_reply *reply,
			       struct kith_value check)
{
	const char *id = kith_reply_text(reply, check, "id", "");
	const char *service = kith_reply_text(reply, check, "service", "");
	const size_t len = strlen(KITH_CONTAINER_CHECK);

	if (strncmp(id, KITH_CONTAINER_CHECK, len) != 0 || strcmp(id + len, service) != 0)
		return NULL;
	return strcmp(kith_reply_text(reply, check, "notes", ""), r->instances->engine) == 0
		       ? service
		       : NULL;
}

static void take_audit(struct kith_registry *r, struct kith_reply *reply)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(reply->root, "checks"));
	const struct kith_value states = kith_reply_get(reply->root, "states");
	struct kith_value check;

	while (kith_value_next(&walk, &check)) {
		const char *id = own_service(r, reply, check);
		struct kith_instance *i = id != NULL ? kith_instances_get(r->instances, id) : NULL;

		if (i == NULL)
			continue;
		i->found_in_audit = r->audits;
		if (may_audit(r, i))
			kith_registration_audit(&i->registration, KITH_HOLDER_ENGINE,
						strcmp(kith_reply_text(reply, check, "health", ""),
						       "passing") == 0);
	}
	KITH_EACH_INSTANCE(i, r->instances)
	{
		const bool is_taken = kith_value_get(states, i->id).tree != NULL;

		if (i->found_in_audit == r->audits || !may_audit(r, i))
			continue;
		kith_registration_audit(&i->registration,
					is_taken ? KITH_HOLDER_OTHER : KITH_HOLDER_NONE, false);
		if (is_taken && i->owner != NULL)
			kith_say_once(&i->said,
				      "%s: another service of this host has this id; rename the "
				      "container",
				      i->id);
	}
}

/* --- answers --------------------------------------------------------------------------------- */

static void take_step(struct kith_registry *r, struct lane *l, int rc, int64_t now_ms)
{
	struct kith_instance *i = l->instance;
	struct kith_registration *reg = &i->registration;
	const bool is_temporary =
		kith_exchange_temporary(&l->x, rc, &l->reply) != KITH_TEMPORARY_NONE;
	const char *hint = kith_reply_text(&l->reply, l->reply.root, "error.hint", "");
	char reason[KITH_FAULT_SIZE];

	i->changed_in_audit = r->audits;
	if (rc == 0) {
		kith_registration_succeed(reg, l->step);
		if (l->step == KITH_STEP_DEREGISTER)
			kith_say_once(&i->said, "%s: removed", i->id);
		else if (l->step == KITH_STEP_REPORT)
			kith_say_once(&i->said, "%s: %s", i->id,
				      reg->is_passing ? "passing" : reg->note);
		return;
	}
	snprintf(reason, sizeof(reason), "%s%s%s", l->x.error, *hint != '\0' ? "; " : "", hint);
	kith_registration_fail(reg, l->step, is_temporary ? NULL : reason, now_ms);
	if (!is_temporary && l->step == KITH_STEP_REGISTER_BARE)
		kith_say_once(&i->said, "%s: kithd refuses it: %s", i->id, reason);
}

/* kithd answers a watch with "current", and later pushes one record without it. */
static void take_watch(struct kith_registry *r, struct lane *l, int64_t now_ms)
{
	const bool is_current = kith_reply_bool(l->reply.root, "current", false);

	r->is_audit_due |= kith_value_count(kith_reply_get(l->reply.root, "batches")) > 0;
	end_job(l);
	l->job = WATCH;
	if (!is_current)
		send_texts(r, l, "kith.watch", (const char *[]){NULL}, now_ms);
}

/* Returns false if no whole answer has come. */
static bool receive(struct kith_registry *r, struct lane *l, int64_t now_ms)
{
	const int rc = kith_exchange_receive(&l->x, &l->reply, now_ms);
	const enum job job = l->job;

	if (rc == KITH_ETIMEOUT)
		return false;
	if (job == IDLE || (rc != 0 && (rc != KITH_EREFUSED || job == AUDIT || job == WATCH))) {
		disconnect(r, l, rc, now_ms);
		return false;
	}
	if (job == WATCH) {
		take_watch(r, l, now_ms);
		return r->is_connected;
	}
	if (job == STEP)
		take_step(r, l, rc, now_ms);
	else if (job == ADDRESSES)
		take_addresses(r, &l->reply, "member.addrs");
	else
		take_audit(r, &l->reply);
	end_job(l);
	r->is_auditing &= job != AUDIT;
	if (job == ADDRESSES) {
		l->job = AUDIT;
		r->audits++;
		r->is_audit_due = false;
		send_texts(r, l, "kith.checks", (const char *[]){NULL}, now_ms);
	}
	return false;
}

void kith_registry_read(struct kith_registry *r, int fd, int64_t now_ms)
{
	for (struct lane *l = r->lanes; r->is_connected && l <= r->lanes + LANES; l++)
		while (l->x.fd == fd && receive(r, l, now_ms))
			continue; /* a pushed record may have come with the answer */
}

/* --- requests -------------------------------------------------------------------------------- */

static struct lane *idle_lane(struct kith_registry *r, bool is_urgent)
{
	for (int i = is_urgent ? 0 : URGENT_LANES; r->is_connected && i < LANES; i++)
		if (r->lanes[i].job == IDLE)
			return &r->lanes[i];
	return NULL;
}

static void send_step(struct kith_registry *r, struct lane *l, struct kith_instance *i,
		      struct kith_step step, int64_t now_ms)
{
	char check[sizeof(KITH_CONTAINER_CHECK) + 2 * KITH_CONTAINER_NAME_SIZE];

	snprintf(check, sizeof(check), KITH_CONTAINER_CHECK "%s", i->id);
	kith_registration_begin(&i->registration, step, now_ms);
	i->is_busy = true;
	l->job = STEP;
	l->instance = i;
	l->step = step.kind;
	if (step.kind == KITH_STEP_DEREGISTER)
		send_texts(r, l, "kith.deregister", (const char *[]){"id", i->id, NULL}, now_ms);
	else if (step.kind == KITH_STEP_REPORT)
		send_texts(r, l, "kith.check",
			   (const char *[]){"id", check, "health",
					    *step.note == '\0' ? "passing" : "critical", "note",
					    step.note, NULL},
			   now_ms);
	else
		send_body(r, l, "kith.register",
			  step.kind == KITH_STEP_REGISTER ? &i->labelled.full : &i->labelled.bare,
			  now_ms);
}

/* Returns when the row is due again. The answer of a busy lane makes the loop turn anyway. */
static int64_t step_instance(struct kith_registry *r, struct kith_instance *i, int64_t now_ms)
{
	const struct kith_wish wish = {.is_wanted = i->owner != NULL,
				       .may_remove = i->was_released || r->instances->is_complete,
				       .note = i->note};
	const struct kith_step step = kith_registration_step(&i->registration, wish, now_ms);
	struct lane *l;

	if (step.kind == KITH_STEP_WAIT)
		return step.due_ms;
	if (step.kind == KITH_STEP_AUDIT)
		r->is_audit_due = true;
	else if (step.kind == KITH_STEP_FORGET)
		kith_instance_free(i);
	else if ((l = idle_lane(r, step.is_urgent)) != NULL)
		send_step(r, l, i, step, now_ms);
	return INT64_MAX;
}

static int64_t start_audit(struct kith_registry *r, int64_t now_ms)
{
	struct lane *l = idle_lane(r, true);

	if (!r->is_audit_due || r->is_auditing || l == NULL)
		return INT64_MAX;
	if (now_ms < r->audit_at_ms)
		return r->audit_at_ms;
	r->is_auditing = true;
	r->audit_at_ms = now_ms + AUDIT_GAP_MS;
	l->job = ADDRESSES;
	send_texts(r, l, "kith.member", (const char *[]){"name", r->self_id, NULL}, now_ms);
	return INT64_MAX;
}

int64_t kith_registry_tick(struct kith_registry *r, int64_t now_ms)
{
	int64_t due_ms = INT64_MAX;

	if (!r->is_connected && now_ms >= r->connect_at_ms)
		connect_lanes(r, now_ms);
	if (r->instances->is_host_new) /* the definitions come first */
		return now_ms;
	KITH_EACH_INSTANCE(i, r->instances)
	{
		if (!r->is_connected && i->owner == NULL)
			kith_instance_free(i); /* the next audit finds it as a leftover */
		else if (r->is_connected && !i->is_busy)
			due_ms = kith_earlier_ms(due_ms, step_instance(r, i, now_ms));
	}
	if (r->instances->engine[0] != '\0')
		due_ms = kith_earlier_ms(due_ms, start_audit(r, now_ms));
	for (struct lane *l = r->lanes; l < r->lanes + LANES; l++) {
		if (l->job != IDLE && now_ms >= l->deadline_ms)
			disconnect(r, l, KITH_ETIMEOUT, now_ms);
		else if (l->job != IDLE)
			due_ms = kith_earlier_ms(due_ms, l->deadline_ms);
	}
	return r->is_connected ? due_ms : r->connect_at_ms;
}

size_t kith_registry_fds(const struct kith_registry *r, int fds[KITH_REGISTRY_FDS])
{
	for (int i = 0; i <= LANES; i++)
		fds[i] = r->lanes[i].x.fd;
	return r->is_connected ? KITH_REGISTRY_FDS : 0;
}

struct kith_registry *kith_registry_new(struct kith_instances *instances, const char *socket)
{
	struct kith_registry *r = kith_new_or_exit(sizeof(*r));

	r->instances = instances;
	r->socket = socket;
	(void)kith_default_socket_init(&r->default_socket);
	for (struct lane *l = r->lanes; l <= r->lanes + LANES; l++) {
		l->x.fd = -1;
		kith_reply_init(&l->reply);
		kith_reply_init(&l->x.header);
	}
	return r;
}
