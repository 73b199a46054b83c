/* SPDX-License-Identifier: ISC */
/*
 * daemon/dev_ports.h: the ports of a member of --dev. Each is a free port of 127.0.0.1. A member with
 * a state directory stores them, because the other members know it by its port. If every member
 * has had to move to another port, `kith join ADDRESS` brings them together again.
 */
#ifndef KITH_DAEMON_DEV_PORTS_H
#define KITH_DAEMON_DEV_PORTS_H

#include "daemon/daemon.h"

enum kith_dev_port { KITH_DEV_GOSSIP, KITH_DEV_DNS, KITH_DEV_HTTP, KITH_DEV_PORTS };

/* Starts as all zero, which stands for no port. */
struct kith_dev_ports {
	uint16_t stored[KITH_DEV_PORTS];
	bool is_chosen[KITH_DEV_PORTS]; /* by --dev, and not by the command line */
};

/* An absent or damaged file leaves the ports at 0. */
void kith_dev_ports_read(struct kith_dev_ports *p, const char *state);
/* Returns the stored port, or 0 if there is none or another program has it. */
uint16_t kith_dev_ports_choose(struct kith_dev_ports *p, enum kith_dev_port which);
/* Stores the chosen ports once kithd listens on them. Logs a lost port and a failed write. */
void kith_dev_ports_store(const struct kith_dev_ports *p, const struct kith_daemon *d);

#endif
