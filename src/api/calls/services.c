/* SPDX-License-Identifier: ISC */
#include "api/calls/services.h"
#include "base/shell.h"
#include "api/calls/targets.h"
#include "api/request/access.h"
#include "api/request/change.h"
#include "registry/losses.h"
#include "registry/offers_queue.h"
#include "registry/overrides.h"
#include "registry/owner.h"
#include "registry/timed_drain.h"
#include "api/state/crashes.h"

#include <string.h>

/* --- answering ------------------------------------------------------------------------------- */

/* A change that is made, and not answered yet. */
struct done {
	char name[KITH_SERVICE_NAME_MAX + 1], id[KITH_SERVICE_ID_MAX + 1]; /* "": the whole host */
	const char *noun, *change; /* static: "registered", "added" */
	bool is_session;           /* a session's own request, which waits for the disk only if lasting */
	bool is_drained, is_timed, may_be_name;
	char reason[KITH_SERVICE_NOTE_MAX + 1];
	bool is_lasting; /* its client does not repeat the change after a crash of kithd */
	struct kith_losses losses;
};

void kith_services_write_backlog(struct kith_request *r, const char *id)
{
	const struct kith_node *node = r->s->host.node;

	if (kith_node_services_queued(node, id[0] != '\0' ? id : NULL) > 0)
		kith_write_key_u64(&r->w, "backlog", kith_node_services_queued(node, NULL));
}

/* The response to a session's registration over HTTP stays open, and reports the session's state. */
static bool is_stream(const struct kith_request *r)
{
	return r->c == NULL;
}

/* "kept" is null if the answer has not waited for the disk. */
static void end_answer(struct kith_request *r, const struct done *done)
{
	kith_write_end(&r->w);
	if (!r->wait.needs_disk)
		kith_write_key_null(&r->w, "kept");
	kith_services_write_backlog(r, done->id);
	kith_reply_end(r);
}

/* A drained checker only stops voting. Lists the external services that have other voters. */
static void write_checked_elsewhere(struct kith_request *r, const char *id)
{
	const struct kith_definition *own;
	bool has_any = false;

	for (uint32_t i = 0; (own = kith_offers_at(r->s->host.offers, i)) != NULL; i++) {
		if ((id[0] != '\0' && strcmp(id, own->id) != 0) || !kith_is_checked_elsewhere(r->s, own))
			continue;
		if (!has_any)
			kith_write_key_array(&r->w, "checked_elsewhere");
		has_any = true;
		kith_write_text(&r->w, own->id);
	}
	if (has_any)
		kith_write_end(&r->w);
}

/* Lists the services that no undrain puts back, because their programs are being stopped. */
static void write_stopping(struct kith_request *r, const char *id)
{
	const struct kith_definition *d;
	uint32_t count = 0;

	for (uint32_t i = 0; (d = kith_offers_at(r->s->host.offers, i)) != NULL; i++) {
		if (!d->is_stopping || (id[0] != '\0' && strcmp(id, d->id) != 0))
			continue;
		if (count++ == 0)
			kith_write_key_array(&r->w, "stopping");
		kith_write_text(&r->w, d->id);
	}
	if (count > 0)
		kith_write_end(&r->w);
}

static void answer_drain(struct kith_request *r)
{
	const struct done *done = r->wait.data;
	const char *lasting = kith_lasting_drain_reason(r->s->host.offers, done->id);

	kith_reply_ok(r);
	kith_write_key_map(&r->w, "maintenance");
	if (done->id[0] != '\0')
		kith_write_key_text(&r->w, "id", done->id);
	else
		kith_write_key_null(&r->w, "id");
	kith_write_key_bool(&r->w, "on", done->is_drained);
	kith_write_key_text(&r->w, "reason", done->reason);
	if (done->is_timed && lasting != NULL)
		kith_write_key_text(&r->w, "prior_reason", lasting);
	if (done->is_drained)
		write_checked_elsewhere(r, done->id);
	write_stopping(r, done->id);
	if (done->may_be_name)
		kith_targets_write_siblings(r, done->id);
	end_answer(r, done);
}

static void answer_service(struct kith_request *r)
{
	const struct done *done = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_map(&r->w, done->noun);
	kith_write_key_text(&r->w, "name", done->name);
	kith_write_key_text(&r->w, "id", done->id);
	/* The same definition under a new owner is a change, too. */
	kith_write_key_text(&r->w, "change",
			    !r->is_unchanged && strcmp(done->change, "none") == 0 ? "changed"
										  : done->change);
	kith_services_write_warning(r, done->id, &done->losses);
	end_answer(r, done);
}

static void answer_queued(struct kith_request *r)
{
	kith_reply_ok(r);
	kith_reply_end(r);
}

static void answer_when_kept(struct kith_request *r, void (*answer)(struct kith_request *r))
{
	const struct done *done = r->wait.data;

	kith_change_compare(r);
	if (done->is_session && !done->is_lasting && !(r->has_session && is_stream(r)))
		answer(r);
	else
		kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer);
}

/* --- refusing -------------------------------------------------------------------------------- */

/* NULL: it is refused. */
static struct done *begin(struct kith_request *r)
{
	if (r->s->host.offers != NULL)
		return kith_wait_data(r, sizeof(struct done));
	kith_reply_refuse(r, KITH_CALL_NOT_OFFERED, "this kithd does not support local services", "");
	return NULL;
}

/* The message "NAME TEXT". */
static void refuse_about(struct kith_request *r, enum kith_call_error code, const char *name,
			 const char *text, const char *hint)
{
	char message[KITH_SERVICE_ID_MAX + 160];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, name);
	kith_text_str(&t, text);
	kith_reply_refuse(r, code, message, hint);
}

/* Refuses with a hint that ends in a command; the service's id becomes its operand. */
static void refuse_with_command(struct kith_request *r, const char *id, const char *text,
				const char *command)
{
	char hint[4 * KITH_SERVICE_ID_MAX + 128];
	struct kith_text t;

	kith_text_init(&t, hint, sizeof(hint));
	kith_text_str(&t, command);
	kith_text_str(&t, *id == '-' ? "-- " : "");
	kith_text_shell(&t, id);
	refuse_about(r, KITH_CALL_REFUSED, id, text, hint);
}

/* Of one id there is one offer, and two who ask for it do not know of each other. */
bool kith_services_is_taken(struct kith_request *r, const struct kith_definition *known, bool is_session)
{
	const enum kith_conflict conflict =
		kith_change_conflict(r, known, is_session ? KITH_CLAIM_SESSION : KITH_CLAIM_PERSISTENT);

	if (conflict == KITH_CONFLICT_OTHER_SESSION)
		r->temporary = KITH_TEMPORARY_TAKEN;
	if (conflict == KITH_CONFLICT_CONFIGURED)
		refuse_about(r, KITH_CALL_REFUSED, known->id, " is defined in kith.conf",
			     "change it there, then: kith reload; or give another --id");
	else if (conflict == KITH_CONFLICT_PERSISTENT)
		refuse_with_command(r, known->id, " is already registered persistently",
				    "give another --id, or remove it: kith deregister ");
	else if (conflict == KITH_CONFLICT_OTHER_SESSION && !is_session && r->access == KITH_ACCESS_FULL)
		refuse_about(r, KITH_CALL_REFUSED, known->id, KITH_REFUSAL_TAKEN,
			     "stop that program, or give another --id; kith override changes its "
			     "weight, tags or meta");
	else if (conflict == KITH_CONFLICT_OTHER_SESSION)
		refuse_about(r, KITH_CALL_REFUSED, known->id, KITH_REFUSAL_TAKEN,
			     "stop that program, or give another --id");
	else if (conflict == KITH_CONFLICT_OWN_SESSION)
		refuse_with_command(r, known->id, " is already registered for this session",
				    "give another --id, or remove it: kith deregister ");
	return conflict != KITH_CONFLICT_NONE;
}

/* --- the rows -------------------------------------------------------------------------------- */

static void copy(char *out, size_t size, const char *text)
{
	struct kith_text t;

	kith_text_init(&t, out, size);
	kith_text_str(&t, text);
}

static void remember(struct done *done, const struct kith_definition *d, bool is_session)
{
	done->is_session = is_session;
	copy(done->name, sizeof(done->name), d->name);
	copy(done->id, sizeof(done->id), d->id);
}

static bool is_own_session(const struct kith_request *r, const struct kith_definition *d)
{
	return d->session == r;
}

void kith_services_import(struct kith_request *r)
{
	if (r->s->host.import != NULL && r->s->host.offers != NULL)
		r->s->host.import(r);
	else
		kith_reply_refuse(r, KITH_CALL_NOT_OFFERED,
				  "this kithd was built without HTTP, and so cannot read definition files",
				  "use the flags that kith help register lists");
}

static struct kith_claimant claimant(const struct kith_request *r, const char *id)
{
	return (struct kith_claimant){id, kith_access_owner(r), r, r->caller.pid};
}

const char *kith_services_read_id(const struct kith_request *r, char id[KITH_SERVICE_ID_MAX + 1])
{
	const struct kith_bytes text = kith_arg_text(r, "id");

	memset(id, 0, KITH_SERVICE_ID_MAX + 1);
	if (text.len > 0 && text.len <= KITH_SERVICE_ID_MAX && memchr(text.p, '\0', text.len) == NULL)
		memcpy(id, text.p, text.len);
	return id;
}

static void refuse_queued(struct kith_request *r, const struct kith_definition *d)
{
	r->temporary = KITH_TEMPORARY_QUEUED;
	if (d->program.has_drained)
		refuse_about(r, KITH_CALL_REFUSED, d->id, " was given up by this program's drain",
			     "undrain it to wait for the id again");
	else
		refuse_about(r, KITH_CALL_REFUSED, d->id, KITH_REFUSAL_TAKEN, KITH_REFUSAL_QUEUED);
}

/* Queues a session's registration if it cannot have its id now. Returns true if the request is answered. */
static bool enqueue(struct kith_request *r, struct kith_definition *d)
{
	struct kith_offers *offers = r->s->host.offers;
	const struct kith_claimant who = claimant(r, d->id);
	const struct kith_definition *known = kith_offers_find(offers, d->id);
	const struct kith_definition *own = kith_offers_of_session(offers, &who);
	/* After a restart, a waiting program does not overtake a holder whose end kithd would see. */
	const bool is_behind = own != NULL && known != NULL && own != known &&
			       kith_offer_awaits_client(known) && known->client_pid != 0;
	const bool is_successor =
		(is_behind ||
		 kith_change_conflict(r, known, KITH_CLAIM_SESSION) == KITH_CONFLICT_OTHER_SESSION) &&
		(d->program.is_lasting || is_stream(r) || kith_offer_is_yielding(known));
	int rc;

	d->program.has_drained = own != NULL && own->program.has_drained;
	d->program.is_heir |= own != NULL && own->program.is_heir;
	if (!is_successor && (own == known || !d->program.has_drained))
		return false;
	rc = kith_offers_enqueue(offers, d, r);
	r->has_session |= rc >= 0;
	if (rc >= 0 && kith_offers_yield(offers, r->t.now, d->id) &&
	    is_own_session(r, kith_offers_find(offers, d->id)))
		return false;
	if (rc >= 0 && is_stream(r)) {
		kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer_queued);
		return true;
	}
	if (rc > 0 && d->owner.is_app)
		kith_access_owe(r); /* a refusal is free, but this one is written to disk */
	if (rc >= 0) {
		refuse_queued(r, d);
	} else if (rc == KITH_EFULL) {
		r->temporary = KITH_TEMPORARY_TAKEN;
		refuse_about(r, KITH_CALL_REFUSED, d->id, KITH_REFUSAL_TAKEN,
			     "too many programs wait for ids; retry, or use another id");
	} else {
		kith_services_refuse(r, d, rc);
	}
	return true;
}

void kith_services_register(struct kith_request *r)
{
	const struct kith_definition *known;
	struct kith_owner_refusal no;
	struct kith_definition d;
	const bool is_session = kith_arg_flag(r, "session");
	struct done *done = begin(r);
	char why[160];
	int rc;

	if (done == NULL)
		return;
	if (is_session && r->retry.stage != KITH_RETRY_NO_KEY) {
		kith_reply_refuse(r, KITH_CALL_USAGE, "a session registration takes no idempotency key",
				  "it ends with its connection, so it is safe to repeat");
		return;
	}
	rc = kith_definition_read(r->args, &d, why, sizeof(why));
	if (rc != 0) {
		kith_reply_refuse(r, rc == KITH_ETOOBIG ? KITH_CALL_TOO_BIG : KITH_CALL_USAGE, why, "");
		return;
	}
	d.owner = kith_access_owner(r);
	d.client_pid = is_session ? r->caller.pid : 0;
	d.program.is_lasting = is_session && kith_arg_flag(r, "lasting");
	d.program.is_heir = is_session && kith_arg_flag(r, "inherited");
	if (is_session && r->caller.has_uid)
		kith_offers_identify(r->s->host.offers, r->caller.fd, &d);
	if (!kith_owner_confine(r->s->host.offers, &d, &no)) {
		kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED, no.message, no.hint);
		return;
	}
	if (is_session && enqueue(r, &d))
		return;
	known = kith_offers_find(r->s->host.offers, d.id);
	if (kith_services_is_taken(r, known, is_session))
		return;
	/* The client knows only its own checks, which have default ids; others may have added more. */
	if (known != NULL && kith_offer_is_resumed_by(known, d.client_pid) &&
	    kith_owner_eq(known->owner, d.owner))
		(void)kith_offer_inherit_checks(&d, known, "service:");
	kith_access_charge(r, 2 * (kith_owner_records(&d) - 1)); /* its parts, and their withdrawal */
	done->noun = "registered";
	done->change = kith_definition_change(known, &d);
	if (!is_session)
		kith_losses_add(&done->losses, known, &d);
	rc = kith_offers_put(r->s->host.offers, r->t.now, &d,
			     is_session ? KITH_OFFER_SESSION : KITH_OFFER_REGISTERED,
			     is_session ? r : NULL);
	if (rc != 0) {
		kith_services_refuse(r, &d, rc);
		return;
	}
	if (is_session) {
		r->has_session = true;
		kith_offers_dequeue(r->s->host.offers, &d, r);
	}
	remember(done, &d, is_session);
	done->is_lasting = d.program.is_lasting;
	answer_when_kept(r, answer_service);
}

bool kith_services_may_change(struct kith_request *r, const struct kith_definition *d)
{
	const struct kith_claimant who = claimant(r, d != NULL ? d->id : "");
	const struct kith_definition *own = kith_offers_of_process(r->s->host.offers, &who);

	if (own != NULL && own != d) {
		refuse_queued(r, own);
		return false;
	}
	if (kith_access_manages(r, d))
		return true;
	refuse_about(r, KITH_CALL_NOT_ALLOWED, d != NULL ? d->id : "the host as a whole",
		     " does not belong to this user",
		     "give the id of a service that this user registered, or use sudo");
	return false;
}

/* Returns the service that the argument "id" names, or NULL after a refusal. */
static const struct kith_definition *find(struct kith_request *r, const char *hint)
{
	char id[KITH_SERVICE_ID_MAX + 1];
	const struct kith_definition *known =
		kith_offers_find(r->s->host.offers, kith_services_read_id(r, id));

	if (known == NULL && r->call->run == kith_services_deregister &&
	    kith_change_repeat_removal(r, KITH_RPC_KEEP_SERVICES))
		return NULL;
	if (known == NULL)
		refuse_about(r, KITH_CALL_NOT_FOUND, "this host has no service with the id ",
			     id[0] != '\0' ? id : "that was given", hint);
	return known != NULL && kith_services_may_change(r, known) ? known : NULL;
}

static const char list_hint[] = "kith services --all -v lists the ids";
static const char drain_hint[] =
	"kith services --all -v lists the ids, and --where 'id=*' selects all of a name; "
	"for another host, give --via HOST instead of an id";

/* Like find(), but prefers or requires the caller's own registration, which may wait for the id. */
static const struct kith_definition *find_own(struct kith_request *r, bool is_required)
{
	char id[KITH_SERVICE_ID_MAX + 1];
	const struct kith_claimant who = claimant(r, kith_services_read_id(r, id));
	const struct kith_definition *own = kith_offers_of_session(r->s->host.offers, &who);

	if (!is_required)
		return own != NULL && is_own_session(r, own) ? own : find(r, list_hint);
	if (own == NULL)
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND, "this program has no session with that id",
				  list_hint);
	return own;
}

void kith_services_deregister(struct kith_request *r)
{
	struct kith_offers *offers = r->s->host.offers;
	struct done *done = begin(r);
	const bool has_crashed = kith_arg_u64(r, "exit_status", 0) != 0;
	const bool is_own = has_crashed || kith_arg_flag(r, "lasting");
	const struct kith_definition *known = done != NULL ? find_own(r, is_own) : NULL;
	int rc = 0;

	if (known == NULL)
		return;
	if (kith_change_conflict(r, known, KITH_CLAIM_REMOVAL) != KITH_CONFLICT_NONE) {
		refuse_with_command(r, known->id, " is defined in kith.conf",
				    "remove it there, then: kith reload; or take it out of the "
				    "answers: kith drain ");
		return;
	}
	*done = (struct done){.noun = "deregistered", .change = "removed"};
	remember(done, known, is_own || is_own_session(r, known));
	done->is_lasting = known->program.is_lasting && is_own_session(r, known);
	if (has_crashed)
		kith_crashes_add(r->s, known);
	if (known != kith_offers_find(offers, done->id))
		kith_offers_dequeue(offers, known, r);
	else if (has_crashed)
		kith_offers_end_session_of(offers, r->t.now, known);
	else if (!kith_offers_hand_over(offers, r->t.now, done->id))
		rc = kith_offers_drop(offers, r->t.now, done->id);
	if (rc != 0)
		kith_services_refuse(r, NULL, rc);
	else
		answer_when_kept(r, answer_service);
}

/* False: it is answered that this is no reason. */
bool kith_drain_read_reason(struct kith_request *r, char out[KITH_SERVICE_NOTE_MAX + 1])
{
	struct kith_bytes text = {0};

	out[0] = '\0';
	if (!kith_value_text(kith_value_get(r->args, "reason"), &text) || text.len == 0)
		return true;
	if (text.len > KITH_SERVICE_NOTE_MAX || !kith_text_is_line(text.p, text.len)) {
		kith_reply_refuse(
			r, KITH_CALL_USAGE,
			"'reason' must be a string of at most 80 bytes, without control characters",
			"");
		return false;
	}
	memcpy(out, text.p, text.len);
	out[text.len] = '\0';
	return true;
}

/* Returns true if the request is about a timed drain whose service is not registered now. */
static bool is_for_absent(const struct kith_request *r, const char *id, bool needs_service)
{
	const struct kith_offers *offers = r->s->host.offers;

	return !needs_service && r->access == KITH_ACCESS_FULL && id[0] != '\0' &&
	       kith_offers_find(offers, id) == NULL && kith_timed_drain_reason(offers, id) != NULL;
}

/* Returns false after a refusal. */
bool kith_drain_may_time(struct kith_request *r, uint64_t duration_ms)
{
	if (!kith_arg_flag(r, "on"))
		kith_reply_refuse(r, KITH_CALL_USAGE, "'duration_ms' needs \"on\": true", "");
	else if (duration_ms < KITH_TIMED_DRAIN_MS_MIN || duration_ms > KITH_TIMED_DRAIN_MS_MAX)
		kith_reply_refuse(r, KITH_CALL_USAGE, "the duration of a drain must be one second to 30 days", "");
	else if (r->access != KITH_ACCESS_FULL)
		kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED, "only the operator may give a drain a duration",
				  "omit it, or use sudo");
	else
		return true;
	return false;
}

static void drain_for(struct kith_request *r, struct done *done, const char *id, uint64_t duration_ms)
{
	const bool has_id = kith_value_is(kith_value_get(r->args, "id"), KITH_TREE_TEXT);
	int rc;

	if (!kith_drain_may_time(r, duration_ms) ||
	    (has_id && !is_for_absent(r, id, false) && find(r, drain_hint) == NULL))
		return;
	rc = kith_timed_drain_start(r->s->host.offers, r->t.now, has_id ? id : NULL, done->reason,
				    r->t.now + (kith_us)duration_ms * KITH_MS,
				    (uint32_t)((r->t.unix_ms + (int64_t)duration_ms) / 1000));
	if (rc != 0)
		kith_services_refuse_override(r, id, rc);
	else
		answer_when_kept(r, answer_drain);
}

/* Returns false after a refusal. A program may always end its own stop, and its own drain under a
 * timed one. */
bool kith_drain_may_undrain(struct kith_request *r, const char *id, const struct kith_definition *own)
{
	const struct kith_offers *offers = r->s->host.offers;

	if (kith_offers_is_drained(offers) && (own == NULL || !own->is_stopping))
		kith_reply_refuse(r, KITH_CALL_REFUSED, "this host is drained, with all its services",
				  "undrain the whole host: kith undrain");
	else if (own == NULL && r->access != KITH_ACCESS_FULL &&
		 kith_timed_drain_reason(offers, id) != NULL)
		refuse_about(r, KITH_CALL_NOT_ALLOWED, id, " is drained by the operator for a given time",
			     "wait for its end, or use sudo");
	else
		return true;
	return false;
}

bool kith_drain_knows_id(struct kith_request *r)
{
	char id[KITH_SERVICE_ID_MAX + 1];
	const struct kith_claimant who = claimant(r, kith_services_read_id(r, id));

	return kith_offers_find(r->s->host.offers, id) != NULL ||
	       kith_offers_of_process(r->s->host.offers, &who) != NULL || is_for_absent(r, id, false);
}

void kith_services_drain(struct kith_request *r)
{
	struct kith_offers *offers = r->s->host.offers;
	const struct kith_definition *known = NULL;
	char id[KITH_SERVICE_ID_MAX + 1];
	const struct kith_claimant who = claimant(r, kith_services_read_id(r, id));
	struct kith_definition *own = NULL;
	const bool is_on = kith_arg_flag(r, "on");
	const bool has_id = kith_value_is(kith_value_get(r->args, "id"), KITH_TREE_TEXT);
	struct done *done = begin(r);
	int rc;

	if (done == NULL || !kith_drain_read_reason(r, done->reason))
		return;
	done->may_be_name = kith_arg_text(r, "name").p != NULL;
	copy(done->id, sizeof(done->id), id);
	done->is_drained = is_on;
	if (!is_on)
		done->reason[0] = '\0';
	done->is_timed = kith_value_u64(kith_value_get(r->args, "duration_ms"), &(uint64_t){});
	if (done->is_timed) {
		drain_for(r, done, id, kith_arg_u64(r, "duration_ms", 0));
		return;
	}
	if (has_id && !is_for_absent(r, id, is_on)) {
		own = kith_offers_of_process(offers, &who);
		known = own != NULL ? own : find(r, drain_hint);
		if (known == NULL)
			return;
		remember(done, known, is_own_session(r, known));
		done->is_lasting = known->program.is_lasting;
	}
	if (has_id ? !is_on && !kith_drain_may_undrain(r, id, own) : !kith_services_may_change(r, NULL))
		return;
	rc = own != NULL ? kith_offers_drain_own(offers, r->t.now, own, is_on, done->reason)
			 : kith_drain_plainly(r, has_id ? id : NULL, is_on, done->reason);
	if (rc != 0)
		kith_services_refuse(r, known, rc);
	else
		answer_when_kept(r, answer_drain);
}
