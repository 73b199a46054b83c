/* SPDX-License-Identifier: ISC */
#include "client/client.h"

#include "base/mem.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/* --- what is offered ------------------------------------------------------------------------- */

static void write_texts(struct kith_writer *w, const char *key, const char *const *texts)
{
	kith_write_key_array(w, key);
	for (size_t i = 0; texts != NULL && texts[i] != NULL; i++)
		kith_write_text(w, texts[i]);
	kith_write_end(w);
}

static void write_pairs(struct kith_writer *w, const char *key, const struct kith_client_pair *pairs)
{
	kith_write_key_map(w, key);
	for (size_t i = 0; pairs != NULL && pairs[i].key != NULL; i++)
		kith_write_key_text(w, pairs[i].key, pairs[i].value);
	kith_write_end(w);
}

static void write_ports(struct kith_writer *w, const char *key, const struct kith_client_port *ports)
{
	kith_write_key_map(w, key);
	for (size_t i = 0; ports != NULL && ports[i].name != NULL; i++)
		kith_write_key_u64(w, ports[i].name, ports[i].port);
	kith_write_end(w);
}

static const char *const healths[] = {
#define X(upper, lower, help) [KITH_SERVICE_##upper] = #lower,
	KITH_SERVICE_HEALTHS(X)
#undef X
};

static void write_service(struct kith_buf *body, const struct kith_client_service *s)
{
	struct kith_writer w;

	kith_request_begin(&w, body);
	kith_write_key_bool(&w, "session", true);
	kith_write_key_text(&w, "name", s->name);
	kith_write_key_text(&w, "id", s->id != NULL ? s->id : s->name);
	kith_write_key_u64(&w, "port", s->port);
	kith_write_key_u64(&w, "weight", s->weight != 0 ? s->weight : 1);
	kith_write_key_text(&w, "health", healths[s->health]);
	kith_write_key_text(&w, "note", s->note != NULL ? s->note : "");
	write_texts(&w, "addrs", s->addrs);
	write_texts(&w, "tags", s->tags);
	write_pairs(&w, "meta", s->meta);
	write_ports(&w, "ports", s->ports);
	kith_write_end(&w);
}

static void drop(struct kith_client *c, struct kith_client_offer *o)
{
	free(o->id);
	kith_buf_fini(&o->body);
	*o = c->offers[--c->offer_count];
}

void kith_client_offers_free(struct kith_client *c)
{
	while (c->offer_count > 0)
		drop(c, &c->offers[0]);
	free(c->offers);
	c->offers = NULL;
	c->offer_room = 0;
}

static struct kith_client_offer *find(struct kith_client *c, const char *id)
{
	for (uint32_t i = 0; i < c->offer_count; i++)
		if (strcmp(c->offers[i].id, id) == 0)
			return &c->offers[i];
	return NULL;
}

/* Takes over the body. false: no memory. */
static bool keep(struct kith_client *c, const char *id, const char *name, const struct kith_buf *body,
		 bool is_told)
{
	struct kith_client_offer *o = find(c, id);
	void *all = c->offers;

	if (o == NULL) {
		char *copy = strdup(id);

		if (copy == NULL || !kith_mem_grow(&kith_alloc_libc, &all, &c->offer_room,
						   c->offer_count + 1, sizeof(*c->offers))) {
			free(copy);
			return false;
		}
		c->offers = all;
		o = &c->offers[c->offer_count++];
		o->id = copy;
	} else {
		kith_buf_fini(&o->body);
	}
	o->body = *body;
	snprintf(o->name, sizeof(o->name), "%s", name);
	o->is_told = is_told;
	o->is_withdrawn = false;
	return true;
}

/* --- the session ----------------------------------------------------------------------------- */

/* A new connection has to register all services again. */
static void end(struct kith_client *c)
{
	kith_exchange_close(&c->session);
	kith_reply_fini(&c->late);
	for (uint32_t i = 0; i < c->offer_count; i++)
		c->offers[i].is_told = false;
}

static bool has_hung_up(const struct kith_exchange *x)
{
	char byte;
	const ssize_t got = recv(x->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);

	return got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
}

/* One call. An answer that is late is read before the next one: closing the connection would withdraw
 * what is offered only since kithd was slow. */
static int tell(struct kith_client *c, const char *command, const struct kith_buf *body,
		int64_t deadline_ms)
{
	struct kith_exchange *x = &c->session;
	int rc = 0;

	if (x->is_receiving)
		rc = kith_exchange_receive(x, &c->late, deadline_ms);
	if (rc == 0 || rc == KITH_EREFUSED) {
		kith_reply_fini(&c->late);
		rc = kith_exchange_call(x, command, body, &c->late, deadline_ms);
	}
	if (rc == 0 || rc == KITH_EREFUSED || rc == KITH_EINVAL || x->is_receiving)
		return kith_client_fail(c, x, &c->late, rc);
	rc = kith_client_fail(c, x, NULL, rc);
	end(c);
	return rc;
}

static int begin(struct kith_client *c, int64_t deadline_ms)
{
	int rc;

	if (c->session.fd >= 0 && has_hung_up(&c->session))
		end(c);
	if (c->session.fd >= 0)
		return 0;
	rc = kith_exchange_open(&c->session, c->socket, deadline_ms);
	if (rc == 0)
		return 0;
	rc = kith_client_fail(c, &c->session, NULL, rc);
	end(c);
	return rc;
}

/* Whether kithd is what is missing, and not leave to offer it. */
static bool is_to_be_tried_again(int rc)
{
	return rc == KITH_EUNREACHABLE || rc == KITH_ETIMEOUT;
}

static int send_register(struct kith_client *c, struct kith_client_offer *o, int64_t deadline_ms)
{
	const int rc = o->is_told ? 0 : tell(c, "kith.register", &o->body, deadline_ms);

	o->is_told = rc == 0;
	return rc;
}

/* kithd may list the service although its answer came too late, or has restored it after a restart.
 * The registration claims it, and is refused if the id has passed to another program. */
static int send_deregister(struct kith_client *c, struct kith_client_offer *o, int64_t deadline_ms)
{
	struct kith_writer w;
	struct kith_buf body;
	int rc = send_register(c, o, deadline_ms);

	if (rc != 0)
		return is_to_be_tried_again(rc) ? rc : 0;
	kith_request_begin(&w, &body);
	kith_write_key_text(&w, "id", o->id);
	kith_write_end(&w);
	rc = tell(c, "kith.deregister", &body, deadline_ms);
	kith_buf_fini(&body);
	o->is_told = false;
	return rc;
}

/* One that is refused by now does not keep the others out. */
void kith_client_offer_all(struct kith_client *c, int64_t deadline_ms)
{
	int rc = c->offer_count > 0 ? begin(c, deadline_ms) : 0;

	for (uint32_t i = 0; !is_to_be_tried_again(rc) && c->session.fd >= 0 && i < c->offer_count;) {
		struct kith_client_offer *o = &c->offers[i];

		rc = o->is_withdrawn ? send_deregister(c, o, deadline_ms)
				     : send_register(c, o, deadline_ms);
		if (o->is_withdrawn && !is_to_be_tried_again(rc))
			drop(c, o);
		else
			i++;
	}
}

/* --- calls ----------------------------------------------------------------------------------- */

/* An error that leaves the session open and idle is a refusal. */
static enum kith_client_outcome outcome_of(const struct kith_client *c, int rc)
{
	if (rc == 0)
		return KITH_CLIENT_DONE;
	return c->session.fd >= 0 && !c->session.is_receiving ? KITH_CLIENT_REFUSED : KITH_CLIENT_UNKNOWN;
}

int kith_client_register(struct kith_client *c, const struct kith_client_service *service, int timeout_ms)
{
	const char *id = service->id != NULL ? service->id : service->name;
	const int64_t deadline_ms = kith_client_until(timeout_ms);
	struct kith_buf body;
	int rc;

	kith_client_enter(c);
	write_service(&body, service);
	rc = begin(c, deadline_ms);
	c->outcome = KITH_CLIENT_NOT_SENT;
	if (rc == 0) {
		rc = tell(c, "kith.register", &body, deadline_ms);
		c->outcome = outcome_of(c, rc);
	}
	if ((rc == 0 || is_to_be_tried_again(rc)) && keep(c, id, service->name, &body, rc == 0))
		return rc;
	kith_buf_fini(&body);
	if (rc != 0)
		return rc;
	end(c); /* what is not kept here must not be offered there */
	c->outcome = KITH_CLIENT_UNKNOWN;
	return kith_client_fail(c, &c->session, NULL, KITH_ENOMEM);
}

/* A later claim is critical, so that it cannot put the service back into the answers. */
static void mark_withdrawn(struct kith_client_offer *o)
{
	const struct kith_client_service claim = {
		.name = o->name, .id = o->id, .health = KITH_SERVICE_CRITICAL};

	kith_buf_fini(&o->body);
	write_service(&o->body, &claim);
	o->is_withdrawn = true;
}

int kith_client_deregister(struct kith_client *c, const char *id, int timeout_ms)
{
	const int64_t deadline_ms = kith_client_until(timeout_ms);
	struct kith_client_offer *o;
	uint64_t seq;
	int rc;

	kith_client_enter(c);
	c->outcome = KITH_CLIENT_NOT_SENT;
	o = find(c, id);
	if (o == NULL)
		return KITH_ENOTFOUND;
	mark_withdrawn(o);
	rc = begin(c, deadline_ms);
	if (rc != 0)
		return rc;
	seq = c->session.seq + !o->is_told; /* of the last request before the deregistration */
	rc = send_deregister(c, o, deadline_ms);
	c->outcome = outcome_of(c, rc);
	/* The request was not even sent, but the end of the connection has the same effect. */
	if (c->session.is_receiving && c->session.seq <= seq)
		end(c);
	if (is_to_be_tried_again(rc))
		return rc;
	drop(c, o);
	if (rc == 0)
		kith_client_offer_all(c, deadline_ms);
	return rc;
}
