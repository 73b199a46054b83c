/* SPDX-License-Identifier: ISC */
/* client/topic.h: the queries that a program has made, each with the latest copy of its answer. */
#ifndef KITH_CLIENT_TOPIC_H
#define KITH_CLIENT_TOPIC_H

#include "client/copy.h"

/* With more topics, a new one replaces the least recently used that the program never waited for. */
enum { KITH_TOPICS_CACHED = 1024 };

enum kith_topic_kind {
	KITH_TOPIC_SERVICES,
	KITH_TOPIC_MEMBERS,
	KITH_TOPIC_EVENTS, /* the members, with those that left */
	KITH_TOPIC_FAILOVER,
	KITH_TOPIC_ALL_SERVICES, /* with those that answers omit */
	KITH_TOPIC_ALL_ENTRIES	 /* of a failover list */
};

struct kith_topic_key {
	enum kith_topic_kind kind;
	const char *name, *filter; /* "": none */
	bool ignores_case;
};

enum kith_topic_source {
	KITH_SOURCE_NONE, /* this connection does not know the topic yet */
	KITH_SOURCE_WATCH,
	KITH_SOURCE_DOWNLOAD
};

/* What kithd said about its own view. */
struct kith_stamp {
	int64_t heard_ms; /* on kith_now_ms(): when it last heard from another host */
	bool is_isolated;
};

struct kith_topic {
	struct kith_topic_key key; /* its texts follow this struct */
	uint64_t id, replaced_id;  /* the watch of a replaced topic has yet to be closed; 0: none */
	uint64_t used;
	enum kith_topic_source source;
	struct kith_copy *copy; /* NULL: there was no answer yet */
	struct kith_stamp stamp;
	struct kith_rows changes; /* of an incomplete series of batches */
	bool is_snapshot;	  /* they replace the copy */
	uint64_t index;		  /* of the last download */
	int64_t download_ms;	  /* the next lookup after this time downloads again */

	struct kith_copy *given; /* keeps `answer` valid */
	uint64_t generation;	 /* of `given` */
	struct kith_client_answer answer;
	bool is_due;	    /* a lookup may now give another answer */
	bool is_unreported; /* and the program has not asked about it since */
	bool was_kept;	    /* the last lookup did not reach kithd */
	bool was_refused;
	bool is_awaited;
	uint64_t round; /* of client/wake.h, when the program last asked about it */
};

/* Starts as zeros. */
struct kith_topics {
	struct kith_topic **all; /* owned; sorted by key */
	uint32_t count, room;
	uint32_t unreported;
	uint64_t uses, generations;
	bool has_new;  /* some have no source */
	bool has_news; /* one became unreported since client/wake.h last looked */
};

static inline bool kith_topic_is_members(const struct kith_topic *t)
{
	return t->key.kind == KITH_TOPIC_MEMBERS || t->key.kind == KITH_TOPIC_EVENTS;
}

static inline bool kith_topic_is_list(const struct kith_topic *t)
{
	return t->key.kind == KITH_TOPIC_FAILOVER || t->key.kind == KITH_TOPIC_ALL_ENTRIES;
}

static inline bool kith_topic_is_all(const struct kith_topic *t)
{
	return t->key.kind == KITH_TOPIC_EVENTS || t->key.kind >= KITH_TOPIC_ALL_SERVICES;
}

/* Finds or adds a topic, and copies the key's texts. Returns NULL without memory. */
struct kith_topic *kith_topic_get(struct kith_topics *topics, struct kith_topic_key key);
void kith_topic_changed(struct kith_topics *topics, struct kith_topic *t);
void kith_topic_reported(struct kith_topics *topics, struct kith_topic *t);
/* Makes the next lookup download the answer. */
void kith_topic_expire(struct kith_topics *topics, struct kith_topic *t);
/* Applies one batch of kith.watch. KITH_ENOMEM: changes were lost, so the connection must end. */
[[nodiscard]] int kith_topics_apply(struct kith_topics *topics, struct kith_value batch);
/* Forgets what a connection knew. The copies stay. */
void kith_topics_disconnect(struct kith_topics *topics);
void kith_topics_free(struct kith_topics *topics);
/* Reads the stamp of a reply whose request was sent at `asked_ms`. */
struct kith_stamp kith_stamp_of(struct kith_value reply, int64_t asked_ms);

#endif
