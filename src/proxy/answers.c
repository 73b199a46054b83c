/* SPDX-License-Identifier: ISC */
#include "proxy/answers.h"
#include "base/external.h"
#include "program/say.h"
#include "proxy/names.h"
#include "proxy/work.h"

#include <stdio.h>
#include <strings.h>
#include <sys/eventfd.h>

enum { KEY_SIZE = 256 };

/* The second source lists all instances of a mapping with tags, and so shows who has lost one. */
enum { ANSWER, ALL, SOURCES };

struct kith_answers {
	struct kith_proxy_route *route;
	struct source {
		struct kith_client_follower *follower;
		struct kith_client_view *view;
		ev_io news;
	} sources[SOURCES];
	kith_is_own_listener_f *is_own;
	uint32_t said;
};

struct kith_client_query kith_mapping_query(const struct kith_mapping *m)
{
	return (struct kith_client_query){m->is_list ? KITH_CLIENT_FAILOVER : KITH_CLIENT_USABLE,
					  m->name, m->filter[0] != '\0' ? m->filter : NULL, true};
}

static uint16_t port_of(const struct kith_client_service *s, const char *port_name)
{
	for (const struct kith_client_port *p = s->ports; p != NULL && p->name != NULL; p++)
		if (strcasecmp(p->name, port_name) == 0)
			return p->port;
	return port_name[0] == '\0' ? s->port : 0;
}

static bool is_external(const struct kith_client_service *s)
{
	for (const struct kith_client_pair *p = s->meta; p != NULL && p->key != NULL; p++)
		if (strcmp(p->key, KITH_EXTERNAL_KEY) == 0)
			return s->addrs != NULL && s->addrs[0] != NULL;
	return false;
}

/* Any of its checkers may stand for an external service. */
static const char *key_of(const struct kith_client_service *s, char key[KEY_SIZE])
{
	snprintf(key, KEY_SIZE, "%.100s/%s", is_external(s) ? s->addrs[0] : s->node_id, s->id);
	return key;
}

static void put(const struct kith_answers *a, const struct kith_client_service *s,
		const struct kith_client_detail *detail)
{
	const uint16_t port = port_of(s, a->route->mapping.port_name);
	char key[KEY_SIZE], name[KEY_SIZE];
	struct kith_choice_row row = {.key = key_of(s, key),
				      .name = name,
				      .weight = detail->weight_hundredths,
				      .rank = detail->rank,
				      .rtt_us = is_external(s) ? -1 : s->rtt_us};
	size_t kept = 0;

	snprintf(name, sizeof(name), "%s/%s", s->node, s->id);
	for (const char *const *host = s->addrs; port != 0 && host != NULL && *host != NULL; host++)
		kith_names_add(&row, *host, port);
	for (size_t i = 0; i < row.addr_count; i++)
		if (!a->is_own(&row.addrs[i]))
			row.addrs[kept++] = row.addrs[i];
	row.addr_count = kept;
	if (kept > 0)
		kith_choice_put(&a->route->dialer.choice, &row);
}

static bool has_tags(const struct kith_mapping *m, const struct kith_client_service *s)
{
	size_t found = 0;

	for (size_t i = 0; i < m->tag_count; i++) {
		const char *const *tag = s->tags;

		while (tag != NULL && *tag != NULL && strcasecmp(*tag, m->tags[i]) != 0)
			tag++;
		found += tag != NULL && *tag != NULL;
	}
	return found == m->tag_count;
}

/* Without a successor, the role's check may only have failed once. */
static void cut_former_holders(const struct kith_answers *a)
{
	struct kith_proxy_route *r = a->route;
	struct kith_client_answer all;
	bool has_any = false;
	char key[KEY_SIZE];

	if (r->dialer.choice.listed_count == 0 ||
	    kith_client_view_read(a->sources[ALL].view, &all) != 0)
		return;
	for (const struct kith_client_service *s = all.services; s < all.services + all.count;
	     s++) {
		struct kith_upstream *u =
			has_tags(&r->mapping, s)
				? NULL
				: kith_choice_find(&r->dialer.choice, key_of(s, key));

		if (u == NULL || u->is_listed || u->lacks_role)
			continue;
		u->lacks_role = has_any = true;
		kith_say("%s: %s has lost its role, so its connections are reset", r->mapping.text,
			 u->name);
	}
	if (has_any)
		(void)kith_carrier_cut(&r->carrier, false);
}

void kith_answers_apply(struct kith_proxy_route *r)
{
	const struct kith_client_view *view =
		r->answers != NULL ? r->answers->sources[ANSWER].view : NULL;
	struct kith_client_answer answer;
	struct kith_client_detail detail;

	if (kith_client_view_read(view, &answer) != 0)
		return;
	kith_choice_begin(&r->dialer.choice);
	for (size_t i = 0; i < answer.count; i++)
		if (kith_client_view_detail(view, i, &detail) == 0)
			put(r->answers, &answer.services[i], &detail);
	kith_choice_end(&r->dialer.choice);
	cut_former_holders(r->answers);
	kith_proxy_route_review(r);
}

static void report(struct kith_answers *a)
{
	struct kith_proxy_route *r = a->route;
	const char *text = r->mapping.text;

	kith_client_follower_why(a->sources[ANSWER].follower, r->problem, sizeof(r->problem));
	if (r->problem[0] != '\0')
		kith_say_once(&a->said, "%s: %s%s", text,
			      a->sources[ANSWER].view != NULL ? "keeping the last answer: " : "",
			      r->problem);
	else if (r->dialer.choice.listed_count == 0)
		kith_say_once(&a->said, "%s: no usable instance%s; see: kith %s %s", text,
			      r->mapping.port_name[0] != '\0' ? " has that port" : "",
			      r->mapping.is_list ? "failover" : "services --all", r->mapping.name);
	else
		kith_say_once(&a->said, "%s: instances are usable", text);
}

static void on_news(struct ev_loop *, ev_io *io, int)
{
	struct kith_answers *a = io->data;
	struct source *s = KITH_CONTAINER(io, struct source, news);
	struct kith_client_view *view;

	(void)eventfd_read(io->fd, &(eventfd_t){});
	if (kith_client_follower_view(s->follower, 0, &view) == 0) {
		kith_client_view_unref(&s->view);
		s->view = view;
	}
	if (s == &a->sources[ALL]) {
		cut_former_holders(a);
		return;
	}
	kith_answers_apply(a->route);
	report(a);
}

static void follow(struct kith_answers *a, struct source *s, const char *socket,
		   struct kith_client_query query)
{
	int fd;

	if (kith_client_follower_start_query(&s->follower, socket, &query) != 0 ||
	    (fd = kith_client_follower_descriptor(s->follower)) < 0)
		kith_exit_without_memory();
	ev_io_init(&s->news, on_news, fd, EV_READ);
	s->news.data = a;
	ev_io_start(EV_DEFAULT_UC, &s->news);
}

void kith_answers_start(struct kith_proxy_route *r, const char *socket,
			kith_is_own_listener_f *is_own)
{
	struct kith_answers *a = r->answers = kith_new_or_exit(sizeof(*a));

	a->route = r;
	a->is_own = is_own;
	follow(a, &a->sources[ANSWER], socket, kith_mapping_query(&r->mapping));
	if (r->mapping.tag_count > 0)
		follow(a, &a->sources[ALL], socket,
		       (struct kith_client_query){KITH_CLIENT_ALL, r->mapping.name, NULL, true});
}

/* A follower may take a second to stop. */
static void stop_followers(void *ctx)
{
	struct kith_answers *a = ctx;

	for (struct source *s = a->sources; s < a->sources + SOURCES; s++) {
		kith_client_follower_stop(&s->follower);
		kith_client_view_unref(&s->view);
	}
}

void kith_answers_stop(struct kith_proxy_route *r)
{
	for (struct source *s = r->answers->sources; s < r->answers->sources + SOURCES; s++)
		ev_io_stop(EV_DEFAULT_UC, &s->news);
	kith_work(stop_followers, free, r->answers);
	r->answers = NULL;
	r->carrier.has_answers = false;
}
