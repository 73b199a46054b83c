/* SPDX-License-Identifier: ISC */
#include "front/http/http_slices.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "directory/pause.h"

struct kith_http_slices {
	struct kith_buf body; /* it lacks the closing bracket */
	bool has_stopped;     /* the present slice has */
	/* The first entry of the next slice, by its key, because ranks move. */
	bool is_at_offer;
	struct kith_service offer; /* it points to the texts below */
	char node[KITH_NAME_MAX + 1];
	uint8_t name[KITH_SERVICE_NAME_MAX], id[KITH_SERVICE_ID_MAX];
};

struct kith_http_slice kith_http_slice_begin(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;
	const struct kith_http_slices *s = c->slices.all;

	c->slices.began = d->pause.steps;
	if (s == NULL)
		return (struct kith_http_slice){};
	if (s->is_at_offer)
		return (struct kith_http_slice){d->member_count,
						kith_directory_offer_rank(d, &s->offer)};
	return (struct kith_http_slice){kith_directory_name_rank(d, s->node), 0};
}

/* Returns NULL without memory; the slice then goes on to the end of the list. */
static struct kith_http_slices *stop_at(struct kith_http_call *c, const char *node)
{
	const struct kith_alloc *alloc = c->host->directory->alloc;
	struct kith_http_slices *s = c->slices.all;

	if (s == NULL) {
		s = c->slices.all = kith_mem_new(alloc, 1, sizeof(*s));
		if (s == NULL)
			return NULL;
		kith_buf_init(&s->body, alloc, c->body.max);
	}
	KITH_ASSERT(strlen(node) < sizeof(s->node));
	memcpy(s->node, node, strlen(node) + 1);
	s->has_stopped = true;
	return s;
}

/* Namesakes change their order, so they stay in one slice. */
bool kith_http_slice_ends_at_member(struct kith_http_call *c, uint32_t rank)
{
	const struct kith_directory *d = c->host->directory;
	const char *name;

	if (!kith_slice_is_spent(d, c->slices.began))
		return false;
	name = kith_directory_by_name(d, rank)->name;
	return kith_directory_name_rank(d, name) == rank && stop_at(c, name) != NULL;
}

static struct kith_bytes copy(uint8_t *to, size_t size, struct kith_bytes from)
{
	KITH_ASSERT(from.len <= size);
	return (struct kith_bytes){memcpy(to, from.p, from.len), from.len};
}

bool kith_http_slice_ends_at_offer(struct kith_http_call *c, const struct kith_offer *o)
{
	struct kith_http_slices *s = kith_slice_is_spent(c->host->directory, c->slices.began)
					     ? stop_at(c, o->service.node)
					     : NULL;

	if (s == NULL)
		return false;
	s->is_at_offer = true;
	s->offer = (struct kith_service){.name = copy(s->name, sizeof(s->name), o->service.name),
					 .id = copy(s->id, sizeof(s->id), o->service.id),
					 .node = s->node,
					 .owner = o->service.owner};
	memcpy(s->offer.key, o->service.key, sizeof(s->offer.key));
	return true;
}

void kith_http_slice_end(struct kith_http_call *c)
{
	struct kith_http_slices *s = c->slices.all;

	if (s == NULL || c->body.bad)
		return;
	if (s->body.len == 0)
		kith_buf_add(&s->body, "[", 1);
	else if (s->body.len > strlen("[") && c->body.len > strlen("[]"))
		kith_buf_add(&s->body, ",", 1);
	kith_buf_add(&s->body, c->body.p + 1, c->body.len - strlen("[]"));
	if (s->has_stopped && !s->body.bad) {
		s->has_stopped = false;
		c->status = 0;
		return;
	}
	kith_buf_add(&s->body, "]", 1);
	kith_buf_fini(&c->body);
	c->body = s->body;
	s->body.p = NULL;
	kith_http_slices_free(c);
}

void kith_http_slices_free(struct kith_http_call *c)
{
	if (c->slices.all == NULL)
		return;
	kith_buf_fini(&c->slices.all->body);
	kith_mem_free(c->host->directory->alloc, c->slices.all);
	c->slices.all = NULL;
}
