/* SPDX-License-Identifier: ISC */
#include "api/calls/native.h"
#include "base/shell.h"
#include "api/calls/cursor.h"
#include "api/broadcast/sending.h"
#include "api/calls/forget_event.h"
#include "api/request/conn.h"
#include "api/state/drift.h"
#include "api/state/filter.h"
#include "api/state/proof.h"

#include <stdio.h>
#include <string.h>

void kith_native_version(struct kith_request *r)
{
	kith_reply_ok(r);
	kith_write_key_map(&r->w, "version");
	kith_write_key_text(&r->w, "kithd", r->s->host.version);
	kith_write_key_text(&r->w, "libkith", kith_version());
	kith_write_key_u64(&r->w, "protocol_min", KITH_PROTOCOL_MIN);
	kith_write_key_u64(&r->w, "protocol_max", KITH_PROTOCOL_MAX);
	kith_write_end(&r->w);
	kith_reply_end(r);
}

void kith_native_ready(struct kith_request *r)
{
	if (kith_reply_if_unready(r))
		return;
	kith_reply_ok(r);
	kith_write_key_bool(&r->w, "ready", true);
	kith_reply_end(r);
}

/* --- kith.members ---------------------------------------------------------------------------- */

struct wanted {
	const struct kith_app *app;
	struct kith_expr filter;
	struct kith_sieve sieve;
	bool has_left_too;
};

static bool passes_filter(void *ctx, const struct kith_member *m, const struct kith_offer *)
{
	const struct wanted *wanted = ctx;

	return kith_filter_selects(&wanted->filter, wanted->app, m);
}

static bool is_wanted(const void *ctx, const struct kith_member *m)
{
	const struct wanted *wanted = ctx;

	return (wanted->has_left_too || m->status != KITH_STATUS_LEFT) &&
	       kith_filter_selects(&wanted->filter, wanted->app, m);
}

static int read_filter(struct kith_request *r, struct wanted *wanted, char why[KITH_EXPR_WHY_MAX])
{
	const struct kith_value texts = kith_value_get(r->args, "filter");
	const int rc = kith_filter_read(&wanted->filter, &kith_filter_members, texts, why);
	char whole[KITH_EXPR_TEXT_MAX + 2];

	wanted->app = r->s;
	wanted->sieve = (struct kith_sieve){r->s->host.directory, passes_filter, wanted, NULL};
	if (rc == 0)
		kith_filter_sieve(&wanted->sieve, kith_bytes_of(""), &wanted->filter,
				  kith_filter_join(texts, whole), r->s->t.now);
	wanted->has_left_too = rc == 0 && kith_expr_asks(&wanted->filter, "state");
	(void)kith_value_bool(kith_value_get(r->args, "all"), &wanted->has_left_too);
	return rc;
}

/* A page begins after "name id" and the counts, as told in `next`, or after all members of a name. */
struct cursor {
	char name[KITH_NAME_MAX + 1];
	struct kith_mid mid;
	struct kith_cursor_counts counts;
};

static bool read_cursor(struct kith_bytes text, struct cursor *c)
{
	struct kith_bytes name = text, id;
	const bool has_id = kith_cursor_take(&text, ' ', &name);
	char hex[2 * sizeof(c->mid.b) + 1] = "";

	*c = (struct cursor){.name = ""};
	memset(c->mid.b, 0xFF, sizeof(c->mid.b));
	if (name.len > KITH_NAME_MAX)
		return false;
	memcpy(c->name, name.p, name.len);
	if (!has_id)
		return true;
	if (!kith_cursor_read_end(text, ' ', &id, &c->counts) || id.len != sizeof(hex) - 1)
		return false;
	memcpy(hex, id.p, id.len);
	return kith_hex_read(hex, c->mid.b, sizeof(c->mid.b)) == 0;
}

static bool is_after(const struct kith_member_ref *ref, const struct cursor *c)
{
	int order = strcmp(ref->name, c->name);

	return order > 0 || (order == 0 && memcmp(&ref->mid, &c->mid, sizeof(ref->mid)) > 0);
}

static void write_next(struct kith_request *r, const struct kith_member_ref *last,
		       struct kith_cursor_counts counts)
{
	char hex[2 * sizeof(last->mid.b) + 1];
	char text[KITH_NAME_MAX + sizeof(hex) + 2 + KITH_CURSOR_COUNTS_BYTES];
	struct kith_text t;

	if (last == NULL) {
		kith_write_key_null(&r->w, "next");
		return;
	}
	kith_hex_write(last->mid.b, sizeof(last->mid.b), hex);
	kith_text_init(&t, text, sizeof(text));
	kith_text_str(&t, last->name);
	kith_text_str(&t, " ");
	kith_text_str(&t, hex);
	kith_cursor_write_counts(&t, ' ', counts);
	kith_write_key_text(&r->w, "next", text);
}

static void write_page(struct kith_request *r, const struct kith_member_list *list,
		       const struct kith_expr *filter, const struct cursor *after, uint64_t limit)
{
	const struct kith_member_ref *last = NULL;
	struct kith_cursor_counts counts = after != NULL ? after->counts : (struct kith_cursor_counts){};
	uint32_t i = 0, told = 0;
	struct kith_member m;

	while (after != NULL && i < list->count && !is_after(&list->refs[i], after))
		i++;
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "members");
	for (; i < list->count && told < limit; i++, told++) {
		last = &list->refs[i];
		if (kith_node_member(r->s->host.node, &last->mid, &m) == 0)
			kith_write_member(r, &m, false);
	}
	kith_write_end(&r->w);
	if (counts.total == 0) {
		counts = (struct kith_cursor_counts){.total = list->count};
		for (uint32_t j = 0; j < list->count; j++)
			counts.unproven += kith_node_is_unproven(r->s->host.node, &list->refs[j].mid);
	}
	kith_write_key_u64(&r->w, "total", counts.total);
	kith_drift_write(&r->w, filter);
	kith_proof_write(&r->w, r->s, counts.unproven);
	write_next(r, i < list->count ? last : NULL, counts);
	kith_reply_end(r);
}

/* A page whose cursor has the counts needs only its own members, and one more. */
static int list_members(struct kith_request *r, const struct wanted *wanted, const struct cursor *after,
			uint64_t limit, struct kith_member_list *list)
{
	if (after == NULL || after->counts.total == 0 || !kith_directory_is_current(r->s->host.directory))
		return kith_member_list_init(list, r->s, &wanted->sieve, is_wanted, wanted);
	return kith_member_list_init_part(list, &wanted->sieve, is_wanted, wanted, after->name,
					  (uint32_t)limit + 1);
}

void kith_native_members(struct kith_request *r)
{
	struct kith_bytes after_text = {0};
	struct kith_member_list list;
	uint64_t limit = KITH_PAGE_MAX;
	struct wanted wanted;
	struct cursor after;
	char why[KITH_EXPR_WHY_MAX];
	bool has_after;

	(void)kith_value_u64(kith_value_get(r->args, "limit"), &limit);
	has_after = kith_value_text(kith_value_get(r->args, "after"), &after_text);
	if (has_after) /* without memory, the page comes from the node */
		(void)kith_directory_update(r->s->host.directory);
	if (limit < 1 || limit > KITH_PAGE_MAX) {
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.members: 'limit' must be 1 to 1000", "");
	} else if (has_after && !read_cursor(after_text, &after)) {
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  "kith.members: 'after' must be the 'next' of the previous page", "");
	} else if (read_filter(r, &wanted, why) != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see kith-filter(7)");
	} else if (list_members(r, &wanted, has_after ? &after : NULL, limit, &list) != 0) {
		kith_reply_no_memory(r);
		kith_member_list_fini(&list);
	} else {
		if (list.count > 0 || !kith_reply_if_unready(r))
			write_page(r, &list, &wanted.filter, has_after ? &after : NULL, limit);
		kith_member_list_fini(&list);
	}
}

/* --- kith.member ---------------------------------------------------------------------------- */

static bool is_service(struct kith_request *r, struct kith_bytes name)
{
	struct kith_directory *d = r->s->host.directory;

	return kith_directory_update(d) == 0 && kith_directory_offers(d, name).count > 0;
}

static bool find(struct kith_request *r, struct kith_bytes name, bool prefers_absent, struct kith_member *m)
{
	struct kith_revoked revocation;
	uint32_t cursor = 0;
	char message[160];
	struct kith_text t;
	int rc;

	rc = prefers_absent ? kith_member_find_absent(r->s->host.node, name, m)
			    : kith_member_find(r->s, name, m);
	if (rc == 0)
		return true;
	if (rc == KITH_EFULL) {
		kith_native_refuse_ambiguous(r, name);
		return false;
	}
	if (kith_reply_if_unready(r))
		return false;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, kith_member_is_id(name) ? "no member has the id '" : "no member is called '");
	kith_text_mem(&t, (const char *)name.p, name.len < 64 ? name.len : 64);
	kith_text_str(&t, "'");
	if (is_service(r, name))
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND, message,
				  "that is a service: kith services --all shows the host and the "
				  "state of each instance");
	else if (kith_node_revocations(r->s->host.node, &cursor, &revocation))
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND, message,
				  "kith members --all lists them; for revoked ones, on the host with the "
				  "authority file: kith issued");
	else
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND, message, "kith members --all lists them");
	return false;
}

bool kith_native_find(struct kith_request *r, const char *argument, struct kith_member *m)
{
	return find(r, kith_arg_text(r, argument), false, m);
}

static bool is_contested(const struct kith_node *node, const struct kith_member *m)
{
	struct kith_member other;
	uint32_t cursor = 0;

	while (kith_member_namesakes(node, m, &cursor, &other))
		if (other.status != KITH_STATUS_FAILED && other.status != KITH_STATUS_LEFT)
			return true;
	return false;
}

void kith_native_member(struct kith_request *r)
{
	struct kith_member m;
	bool is_sole;

	if (!kith_native_find(r, "name", &m))
		return;
	is_sole = kith_directory_sole_member(r->s->host.directory, kith_bytes_of(m.name)) != NULL;
	/* Over RPC the caller is about to sign. "kith revoke NAME" must not expel the holder when the
	 * operator meant the newcomer. */
	if (!is_sole && r->c != NULL && kith_member_name_matches(m.name, kith_arg_text(r, "name")) &&
	    is_contested(r->s->host.node, &m)) {
		kith_native_refuse_ambiguous(r, kith_bytes_of(m.name));
		return;
	}
	kith_reply_ok(r);
	kith_write_key(&r->w, "member");
	kith_write_member(r, &m, true);
	if (!is_sole)
		kith_write_key_namesakes(r, &m);
	kith_reply_end(r);
}

/* --- kith.rtt -------------------------------------------------------------------------------- */

static bool has_coordinate(struct kith_request *r, const struct kith_member *m)
{
	char message[160];
	struct kith_text t;

	if (m->has_coordinate)
		return true;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "the coordinate of ");
	kith_text_str(&t, m->name);
	kith_text_str(&t, " is not known yet");
	kith_reply_refuse(r, KITH_CALL_REFUSED, message,
			  "try again later: each answered probe, one a second, brings one coordinate");
	return false;
}

static void write_end(struct kith_writer *w, const char *key, const struct kith_member *m)
{
	kith_write_key_map(w, key);
	kith_write_key_text(w, "name", m->name);
	kith_write_key_id(w, "id", &m->mid);
	kith_write_end(w);
}

void kith_native_rtt(struct kith_request *r)
{
	struct kith_value nobody = kith_value_get(r->args, "from");
	struct kith_member from, to;
	kith_us rtt = 0; /* to itself */
	int32_t error = 0;

	if (!kith_value_is(nobody, KITH_TREE_TEXT))
		kith_node_self(r->s->host.node, &from);
	else if (!kith_native_find(r, "from", &from))
		return;
	if (!kith_native_find(r, "name", &to) || !has_coordinate(r, &from) || !has_coordinate(r, &to))
		return;
	if (memcmp(&from.mid, &to.mid, sizeof(from.mid)) != 0) {
		rtt = kith_coordinate_rtt(&from.coordinate, &to.coordinate);
		error = from.coordinate.error > to.coordinate.error ? from.coordinate.error
								    : to.coordinate.error;
	}
	kith_reply_ok(r);
	kith_write_key_map(&r->w, "rtt");
	write_end(&r->w, "from", &from);
	write_end(&r->w, "to", &to);
	kith_write_key_u64(&r->w, "rtt_us", (uint64_t)rtt);
	kith_write_key_u64(&r->w, "error_percent", (uint64_t)error * 100 / KITH_COORDINATE_ERROR_ONE);
	kith_write_end(&r->w);
	kith_reply_end(r);
}

/* --- kith.dns -------------------------------------------------------------------------------- */

void kith_native_dns(struct kith_request *r)
{
	const struct kith_rpc_host *host = &r->s->host;
	struct kith_bytes name = {0}, type = {0};
	struct kith_rpc_said said = {.text = ""};
	int rc = KITH_ENOTFOUND;

	(void)kith_value_text(kith_value_get(r->args, "name"), &name);
	(void)kith_value_text(kith_value_get(r->args, "type"), &type);
	if (host->dns != NULL)
		rc = host->dns(host->ctx, name, type, NULL, &said);
	if (kith_wait_for_tests(r, rc == KITH_ESTATE))
		return;
	if (rc == KITH_ENOTFOUND) {
		kith_reply_refuse(r, KITH_CALL_NOT_OFFERED, "DNS is off in this kithd",
				  "set dns.listen; if it is set, kith status shows the cause");
	} else if (rc != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, said.text, "");
	} else {
		kith_reply_ok(r);
		kith_write_key_map(&r->w, "dns");
		(void)host->dns(host->ctx, name, type, &r->w, &said);
		kith_write_end(&r->w);
		kith_reply_end(r);
	}
}

/* --- kith.release ---------------------------------------------------------------------------- */

void kith_native_release(struct kith_request *r)
{
	struct kith_member m;
	int rc;

	if (!kith_native_find(r, "name", &m))
		return;
	rc = kith_node_release(r->s->host.node, r->t.now, &m.mid);
	if (rc == KITH_ESTATE) {
		kith_reply_refuse(r, KITH_CALL_REFUSED, "that member is not quarantined here",
				  "quarantine is local: run this on the host that shows it");
	} else if (rc != 0) {
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc), "");
	} else {
		kith_reply_ok(r);
		kith_write_key_map(&r->w, "released");
		kith_write_key_text(&r->w, "name", m.name);
		kith_write_key_id(&r->w, "id", &m.mid);
		kith_write_key_text(&r->w, "state", kith_status_name(m.status));
		kith_write_end(&r->w);
		kith_reply_end(r);
	}
}

/* --- kith.forget ----------------------------------------------------------------------------- */

static void refuse_to_forget(struct kith_request *r, const struct kith_member *m)
{
	char message[KITH_NAME_MAX + 80];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, m->name);
	kith_text_str(&t, m->self ? " is this host" : " is ");
	kith_text_str(&t, m->self ? "" : kith_status_name(m->status));
	kith_text_str(&t, "; only members that failed or left can be forgotten");
	kith_reply_refuse(r, KITH_CALL_REFUSED, message,
			  m->self ? "kith leave takes this host out of the cluster"
				  : "on that host: kith leave; if it is gone for good, wait until it has "
				    "failed");
}

struct forgotten {
	char name[KITH_NAME_MAX + 1];
	struct kith_member m; /* its texts are gone */
};

void kith_forget(struct kith_request *r, struct kith_bytes name, void (*answer)(struct kith_request *r))
{
	struct forgotten *f = kith_wait_data(r, sizeof(*f));
	int rc;

	if (f == NULL || !find(r, name, true, &f->m))
		return;
	memcpy(f->name, f->m.name, strlen(f->m.name) + 1);
	rc = kith_node_forget(r->s->host.node, r->t.now, &f->m.mid);
	if (rc == KITH_ESTATE)
		refuse_to_forget(r, &f->m);
	else if (rc != 0)
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc), "");
	else
		kith_wait_for_disk(r, KITH_RPC_KEEP_MEMBERS, answer);
}

static void answer_forgotten(struct kith_request *r)
{
	const struct forgotten *f = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_map(&r->w, "forgotten");
	kith_write_key_text(&r->w, "name", f->name);
	kith_write_key_id(&r->w, "id", &f->m.mid);
	kith_write_key_text(&r->w, "state", kith_status_name(f->m.status));
	kith_write_end(&r->w);
	kith_reply_end(r);
}

/* Sends the event that makes the other hosts forget the member. Otherwise refuses and returns false. */
static bool forget_elsewhere(struct kith_request *r, struct kith_bytes name)
{
	struct kith_member m;
	int rc;

	if (!find(r, name, true, &m))
		return false;
	if (!kith_can_forget(&m)) {
		refuse_to_forget(r, &m);
		return false;
	}
	if (!kith_sending_admit(r, false, kith_bytes_of("forget")))
		return false;
	rc = kith_forget_event_send(r, &m, true);
	if (rc == KITH_ECERT)
		kith_reply_refuse(r, KITH_CALL_REFUSED,
				  "this host joined with a ticket, so it cannot make other hosts "
				  "forget a member that an authority admitted; nothing changed",
				  "run this command on a host that an authority admitted");
	else if (rc != 0)
		kith_sending_refuse(r, false, rc);
	return rc == 0;
}

void kith_native_forget(struct kith_request *r)
{
	const struct kith_bytes name = kith_arg_text(r, "name");
	struct kith_member m;

	if (kith_member_find_absent(r->s->host.node, name, &m) == KITH_ENOTFOUND &&
	    kith_change_repeat_removal(r, KITH_RPC_KEEP_MEMBERS))
		return;
	if (!kith_arg_flag(r, "everywhere") || forget_elsewhere(r, name))
		kith_forget(r, name, answer_forgotten);
}

/* --- leave, reload, stop --------------------------------------------------------------------- */

static void step_leave(struct kith_request *r)
{
	if (r->s->has_left && r->c != NULL)
		r->c->has_asked_to_leave = true;
	if (r->s->has_left)
		r->wait.answer(r);
	else if (kith_wait_is_over(r))
		kith_reply_refuse(r, KITH_CALL_TIMEOUT, "timeout while waiting for graceful leave",
				  "kith status shows the progress");
}

static void hear_leave(struct kith_request *r, const struct kith_event *e)
{
	if (e->kind == KITH_EVENT_LEAVE_DONE)
		step_leave(r);
}

void kith_leave(struct kith_request *r, void (*answer)(struct kith_request *r))
{
	static const struct kith_wait_kind kind = {.step = step_leave, .hear = hear_leave};
	int rc = r->s->has_left ? 0 : r->s->host.leave(r->s->host.ctx, r->t);

	if (rc != 0 && rc != KITH_ESTATE) {
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc), "");
		return;
	}
	r->s->is_leaving = true;
	r->wait.answer = answer;
	kith_wait(r, &kind, KITH_RPC_LEAVE_WAIT);
	step_leave(r);
}

static void answer_left(struct kith_request *r)
{
	static const struct kith_mid nobody;
	struct kith_view v;

	kith_node_view(r->s->host.node, &v);
	kith_reply_ok(r);
	kith_write_key_bool(&r->w, "confirmed",
			    memcmp(&r->s->leave_confirmer, &nobody, sizeof(nobody)) != 0 ||
				    v.alive + v.restarting + v.suspect + v.failed == 0);
	kith_write_key_bool(&r->w, "left", true);
	kith_reply_end(r);
}

void kith_native_leave(struct kith_request *r)
{
	kith_leave(r, answer_left);
}

void kith_native_reload(struct kith_request *r)
{
	struct kith_rpc_said said = {.text = ""};
	int rc;

	if (r->s->host.reload == NULL) {
		kith_reply_refuse(r, KITH_CALL_NOT_OFFERED, "this kithd does not support reloading",
				  "restart it: systemctl restart kithd");
		return;
	}
	rc = r->s->host.reload(r->s->host.ctx, r->t, &said);
	said.text[sizeof(said.text) - 1] = '\0';
	if (rc != 0) {
		char hint[KITH_SHELL_WORD_MAX];
		struct kith_text t;

		kith_text_init(&t, hint, sizeof(hint));
		kith_text_str(&t, "nothing has changed; ");
		kith_text_str(&t, r->s->host.config_check);
		kith_text_str(&t, " lists all errors but busy ports");
		kith_reply_refuse(r, KITH_CALL_CONFIG,
				  said.text[0] != '\0' ? said.text : kith_strerror(rc), hint);
		return;
	}
	kith_reply_ok(r);
	kith_write_key_text(&r->w, "message", said.text);
	if (r->s->reload_warnings != NULL)
		kith_write_key_text(&r->w, "warnings", r->s->reload_warnings);
	kith_reply_end(r);
}

void kith_native_stop(struct kith_request *r)
{
	int rc = r->s->host.stop == NULL ? KITH_ESTATE : r->s->host.stop(r->s->host.ctx, r->t);

	if (r->s->host.stop == NULL) {
		kith_reply_refuse(r, KITH_CALL_NOT_OFFERED, "this kithd does not support the stop call",
				  "systemctl stop kithd");
	} else if (rc != 0) {
		kith_reply_refuse(r, KITH_CALL_REFUSED, kith_strerror(rc), "");
	} else {
		kith_reply_ok(r);
		kith_write_key_bool(&r->w, "stopping", true);
		kith_reply_end(r);
	}
}
