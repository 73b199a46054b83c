/* SPDX-License-Identifier: ISC */
/*
 * daemon/dev.h: --dev: a member to play with, on loopback, on free ports, in a directory that goes
 * away with it, and, unless an identity file is named, with an authority and an identity of its
 * own. It prints what to try next.
 */
#ifndef KITH_DAEMON_DEV_H
#define KITH_DAEMON_DEV_H

#include "daemon/config/args.h"
#include "daemon/daemon.h"
#include "daemon/dev_ports.h"

struct kith_dev {
	char dir[256];        /* made by us, to be removed; "" = none */
	char config[KITH_PATH_MAX];
	char texts[6][512];   /* of the overrides */
	bool has_token;       /* in the file "token", for changes over HTTP */
	struct kith_args args; /* the caller's with ours before them */
	struct kith_dev_ports ports;
	const struct kith_daemon *daemon;
	ev_prepare turn; /* runs until the greeting */
};

/* Makes the directory and what lies in it. 0, or an exit code with sentences in r. */
[[nodiscard]] int kith_dev_prepare(struct kith_dev *v, const struct kith_args *args,
				   struct kith_report *r);
/* Stores the ports, if the member has a state directory of the caller. */
void kith_dev_keep_ports(const struct kith_dev *v, const struct kith_daemon *d);
/* Prints what to try next, once the node has stored its epoch: those commands fail until then. */
void kith_dev_greet(struct kith_dev *v, const struct kith_daemon *d);
/* Removes the directory. */
void kith_dev_remove(struct kith_dev *v);

#endif
