/* SPDX-License-Identifier: ISC */
/*
 * containers/instances.h: the table between the engine and kithd, with one row for each id.
 *
 *	follow.c -> kith_instances_define() -> kith_instances_judge() -> registry.c
 */
#ifndef KITH_CONTAINERS_INSTANCES_H
#define KITH_CONTAINERS_INSTANCES_H

#include "base/list.h"
#include "containers/process.h"
#include "containers/registration.h"

/* A container as its instances see it. */
struct kith_owner_facts {
	struct kith_container container;
	json_t *image_labels; /* owned; NULL while the image cannot be inspected */
	struct kith_run run;
	bool is_visible; /* its pid means the same here */
	uint32_t said_notice, said_pattern;
};

struct kith_instance {
	struct kith_link link;
	const struct kith_owner_facts *owner; /* borrowed; NULL: no container has the id */
	bool was_released; /* by its last owner; else it is an earlier process's */
	struct kith_labelled labelled;
	struct kith_registration registration;
	/* The result of kith_instances_judge(). `note` may point to `listener_note`. */
	const char *note;
	char listener_note[KITH_FAULT_SIZE];
	bool has_looked;
	struct kith_socket_counts counts; /* at the last search */
	unsigned looks;
	int64_t look_at_ms, waiting_since_ms;
	/* These belong to registry.c. */
	bool is_busy;
	uint64_t changed_in_audit, found_in_audit;
	uint32_t said;
	char id[];
};

struct kith_instances {
	struct kith_link all;
	const char *engine; /* borrowed: the real path of its socket; "" until it has answered */
	char *const
		*patterns; /* borrowed: the names that may be registered, then NULL; none: all */
	struct kith_addr_set host;
	bool is_host_new; /* the addresses have changed since the last definitions */
	bool is_complete; /* every container of a whole list has been inspected */
};

#define KITH_EACH_INSTANCE(i, table)                                                               \
	for (struct kith_instance *i = kith_instances_next(table, NULL), *i##_next;                \
	     i != NULL && (i##_next = kith_instances_next(table, i), true); i = i##_next)

/* Returns the row after `i`, or with NULL the first; NULL at the end. */
struct kith_instance *kith_instances_next(const struct kith_instances *t,
					  const struct kith_instance *i);
/* Finds or adds the row of an id. */
struct kith_instance *kith_instances_get(struct kith_instances *t, const char *id);
void kith_instance_free(struct kith_instance *i);
/* Makes the owner's rows equal to its labels. With is_new_run, its sockets are unknown again. */
void kith_instances_define(struct kith_instances *t, struct kith_owner_facts *owner,
			   bool is_new_run);
void kith_instances_release(struct kith_instances *t, const struct kith_owner_facts *owner);
/* Sets each row's note, and makes the looks at sockets that are due. Returns when to call it again. */
int64_t kith_instances_judge(struct kith_instances *t, int64_t now_ms);

#endif
