/* SPDX-License-Identifier: ISC */
#include <config.h>

#include "proxy/report.h"
#include "base/addr.h"
#include "program/say.h"
#include "proxy/answers.h"

#include <stdio.h>

enum { ANSWER_MS = 2000, FREE_PORT_STEP = 10'000 };

static void write_avoided(struct kith_writer *w, const struct kith_choice *c)
{
	char addr[KITH_ADDR_TEXT_MAX], text[KITH_PROXY_TEXT_SIZE];

	kith_write_key_u64(w, "avoided", c->confirmed_count);
	for (struct kith_link *l = c->avoided.prev; c->confirmed_count > 0 && l != &c->avoided;
	     l = l->prev) {
		const struct kith_endpoint *e = KITH_CONTAINER(l, struct kith_endpoint, avoided);

		if (!e->is_confirmed)
			continue;
		snprintf(text, sizeof(text), "%.120s at %s: %s", e->upstream->name,
			 kith_addr_print(&e->addr, addr, sizeof(addr)), strerror(e->error));
		kith_write_key_text(w, "last_avoided", text);
		return;
	}
}

static void write_route(struct kith_writer *w, const struct kith_proxy_route *r)
{
	kith_write_map(w);
	kith_write_key_text(w, "mapping", r->mapping.text);
	kith_write_key_u64(w, "port", r->mapping.listen[0].port);
#define X(upper, word, help) kith_write_key_u64(w, word, r->dialer.counted[KITH_PROXY_##upper]);
	KITH_PROXY_RESULTS(X)
#undef X
	kith_write_key_u64(w, "open", r->client_count);
	write_avoided(w, &r->dialer.choice);
	kith_write_key_text(w, "last_denied", r->denied);
	kith_write_key_text(w, "problem",
			    r->yield_reason[0] != '\0' ? r->yield_reason : r->problem);
	kith_write_end(w);
}

void kith_proxy_report_begin(struct kith_proxy_report *r, const char *socket,
			     struct kith_link *routes, bool was_full)
{
	struct kith_writer w;

	*r = (struct kith_proxy_report){.socket = socket};
	kith_reply_init(&r->reply);
	kith_request_begin(&w, &r->body);
	kith_write_key_text(&w, "version", PACKAGE_VERSION);
	kith_write_key_bool(&w, "full", was_full);
	kith_write_key_array(&w, "mappings");
	for (struct kith_link *l = routes != NULL ? routes->next : NULL; l != routes; l = l->next)
		if (KITH_CONTAINER(l, struct kith_proxy_route, link)->answers != NULL)
			write_route(&w, KITH_CONTAINER(l, struct kith_proxy_route, link));
	kith_write_end(&w);
	kith_write_end(&w);
}

void kith_proxy_report_send(void *report)
{
	struct kith_proxy_report *r = report;
	const int64_t deadline_ms = kith_now_ms() + ANSWER_MS;
	struct kith_default_socket usual;
	struct kith_exchange x;

	r->is_answered =
		kith_exchange_open(&x,
				   r->socket != NULL ? r->socket : kith_default_socket_init(&usual),
				   deadline_ms) == 0 &&
		kith_exchange_call(&x, "kith.proxy_report", &r->body, &r->reply, deadline_ms) == 0;
	kith_exchange_close(&x);
}

void kith_proxy_report_end(struct kith_proxy_report *r)
{
	kith_buf_fini(&r->body);
	kith_reply_fini(&r->reply);
}

/* Returns the item of a list with this port, or no value. */
static struct kith_value with_port(struct kith_proxy_report *r, const char *list, uint16_t port,
				   bool skips_apps)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->reply.root, list));
	struct kith_value item;

	while (r->is_answered && kith_value_next(&walk, &item))
		if (kith_reply_uint(item, "port", 0) == port &&
		    !(skips_apps && kith_reply_bool(item, "app", false)))
			return item;
	return (struct kith_value){};
}

bool kith_proxy_report_admits(struct kith_proxy_report *r, const struct kith_mapping *m,
			      bool is_new, char why[KITH_PROXY_WHY_SIZE])
{
	const uint16_t port = m->listen[0].port;
	const struct kith_value service = with_port(r, "local_ports", port, !is_new);
	uint16_t free_port = (uint16_t)(port % FREE_PORT_STEP +
					(port / FREE_PORT_STEP == 1 ? 2 : 1) * FREE_PORT_STEP);

	if (service.tree == NULL)
		return true;
	while (with_port(r, "local_ports", free_port, false).tree != NULL ||
	       with_port(r, "mappings", free_port, false).tree != NULL)
		free_port++;
	return kith_proxy_refuse(why,
				 "port %d belongs to the local service %s; map another, such as %d",
				 port, kith_reply_text(&r->reply, service, "id", "?"), free_port);
}

int kith_proxy_try_query(const char *socket, const struct kith_mapping *m,
			 char why[KITH_PROXY_WHY_SIZE])
{
	const struct kith_client_query query = kith_mapping_query(m);
	struct kith_client_view *view = NULL;
	struct kith_client *c;
	int rc;

	if (kith_client_new(&c, socket) != 0)
		kith_exit_without_memory();
	rc = kith_client_query_view(c, &query, ANSWER_MS, &view);
	kith_proxy_refuse(why, "%s", kith_client_why(c));
	kith_client_view_unref(&view);
	kith_client_free(&c);
	return rc;
}
