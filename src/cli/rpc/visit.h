/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/visit.h: a process that logs in to one member, and changes it when its turn has come.
 *
 *	kith_visit_begin() -> the login, ahead of time -> kith_visit_release() -> the change
 *	-> kith_visit_read()
 *
 * An early login asks no question and prints nothing. If it fails, the process logs in again in its
 * turn, when it has the terminal to itself.
 */
#ifndef KITH_CLI_VISIT_H
#define KITH_CLI_VISIT_H

#include "cli/rpc/owners.h"

#include <sys/types.h>

/* Makes the change on the host of `c`, prints nothing if that is quiet, and initialises *r. */
typedef enum kith_exit kith_change_f(struct kith_cli *c, const struct kith_choice *s,
				     struct kith_reply *r);

struct kith_visit {
	pid_t pid; /* 0: it has not begun, or has ended */
	int fd;
};

/* `change` is NULL for a dry run. A visit that `is_next` skips the early login. */
enum kith_exit kith_visit_begin(struct kith_visit *v, struct kith_cli *c, const struct kith_args *a,
				const struct kith_owner_host *host, kith_change_f *change,
				bool is_next);
void kith_visit_release(const struct kith_visit *v);
/* Call it once v->fd is readable. *r is initialised, and gets kithd's reply if there is one. */
void kith_visit_read(const struct kith_visit *v, struct kith_failure *f, struct kith_reply *r);
/* Ends the process, if it runs. */
void kith_visit_end(struct kith_visit *v);

#endif
