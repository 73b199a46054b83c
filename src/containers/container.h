/* SPDX-License-Identifier: ISC */
/*
 * containers/container.h: reads the engine's replies, and keeps only the facts that kith needs.
 *
 * A reply holds the container's environment, and so its secrets. No other file sees more of it.
 * A missing value, or one of another type, counts as empty.
 */
#ifndef KITH_CONTAINERS_CONTAINER_H
#define KITH_CONTAINERS_CONTAINER_H

#include <jansson.h>
#include <kith/types.h>

enum { KITH_ENGINE_ID_SIZE = 128, KITH_CONTAINER_NAME_SIZE = 256 };

enum kith_container_state {
	KITH_CONTAINER_GONE, /* created, exited or removed */
	KITH_CONTAINER_RUNNING,
	KITH_CONTAINER_PAUSED,
	KITH_CONTAINER_RESTARTING,
	KITH_CONTAINER_STOPPING
};

/* A container without a HEALTHCHECK passes. */
enum kith_healthcheck {
	KITH_HEALTHCHECK_PASSING,
	KITH_HEALTHCHECK_STARTING,
	KITH_HEALTHCHECK_FAILING
};

struct kith_container_network {
	json_t *ports;	  /* owned: {"80/tcp": [{"HostIp", "HostPort"}]} */
	json_t *networks; /* owned: {name: [address]} */
	bool is_host;
	bool is_lost; /* it belongs to another container, which has restarted since */
};

struct kith_container {
	char id[KITH_ENGINE_ID_SIZE], name[KITH_CONTAINER_NAME_SIZE];
	char image[KITH_ENGINE_ID_SIZE];	   /* "": none, as with podman's --rootfs */
	char network_of[KITH_CONTAINER_NAME_SIZE]; /* the container that lends its network, or "" */
	char project[KITH_CONTAINER_NAME_SIZE];	   /* of Compose, or "" */
	char started_at[48];
	enum kith_container_state state;
	enum kith_healthcheck healthcheck;
	int pid, stop_signal;
	int64_t stop_timeout_ms;
	bool has_own_kernel; /* gVisor or Kata, whose sockets the host cannot see */
	bool is_one_off;     /* of `compose run` */
	json_t *labels;	     /* owned: only those that start with "kith." */
	struct kith_container_network network;
};

enum kith_engine_action {
	KITH_ACTION_IGNORED, /* it changes none of the facts */
	KITH_ACTION_START,
	KITH_ACTION_KILL,
	KITH_ACTION_OTHER
};

struct kith_engine_event {
	enum kith_engine_action action;
	char id[KITH_ENGINE_ID_SIZE];
	int signal; /* of a kill; 0: unknown */
	bool has_labels;
};

/* Reads the reply to /containers/ID/json. Returns false if it describes no container; *c then needs no
 * kith_container_clear(). */
[[nodiscard]] bool kith_container_read(struct kith_bytes reply, struct kith_container *c);
void kith_container_clear(struct kith_container *c);
/* Gives `c` the network of the container that c->network_of names, and replaces that name by its id. */
void kith_container_borrow_network(struct kith_container *c, const struct kith_container *lender);
/* Returns a new object with the kith labels of the reply to /images/ID/json, or NULL if it is no JSON. */
json_t *kith_image_labels_read(struct kith_bytes reply);
/* Reads one line of /events. */
struct kith_engine_event kith_engine_event_read(struct kith_bytes line);

/* Gets a container with kith labels. `status` changes when its state or its health does. */
typedef void kith_listed_f(void *ctx, const char *id, const char *status);
/* Reads the reply to /containers/json, one container at a time. Returns false unless it is whole. */
[[nodiscard]] bool kith_container_list_read(struct kith_bytes reply, kith_listed_f *on_listed,
					    void *ctx);

/* Returns a string's text, and "" for any other value. */
static inline const char *kith_json_text(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

#endif
