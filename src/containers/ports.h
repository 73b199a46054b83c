/* SPDX-License-Identifier: ISC */
/*
 * containers/ports.h: translates a container's port into the addresses and the port that other hosts
 * must use. kith-containers(7) has the table. A function that returns false has written the fault.
 */
#ifndef KITH_CONTAINERS_PORTS_H
#define KITH_CONTAINERS_PORTS_H

#include "containers/labels.h"

/* The addresses have no port. */
struct kith_addr_set {
	struct kith_addr all[KITH_SERVICE_ADDRS_MAX];
	size_t count;
};

struct kith_inner_port {
	uint16_t number; /* 0: none */
	bool is_udp;
};

struct kith_outer_port {
	struct kith_addr_set addrs; /* none: those of the host */
	struct kith_addr local;	    /* the port, and the address at which this host reaches it */
};

struct kith_ports {
	const struct kith_container_network *network;
	const struct kith_addr_set *host; /* the addresses that the host advertises */
	struct kith_addr_set direct; /* the container's own, with the label network; else none */
	const char *prefix;	     /* of the labels, for messages */
	char *fault;		     /* borrowed; KITH_FAULT_SIZE bytes */
};

/* Makes the container's addresses in that network the service's. Compose's prefix may be left out. */
[[nodiscard]] bool kith_ports_use_network(struct kith_ports *p, const char *name,
					  const char *project);
/* Reads "80", "80/tcp" or "53/udp". NULL selects the only published port. */
[[nodiscard]] bool kith_ports_read(const struct kith_ports *p, const char *text,
				   struct kith_inner_port *inner);
/* A port that is published only on loopback serves a check, and nobody else. */
[[nodiscard]] bool kith_ports_translate(const struct kith_ports *p, struct kith_inner_port inner,
					bool is_for_check, struct kith_outer_port *outer);
/* Keeps the addresses that are also in `other`. Returns false, without a fault, if none remains. */
[[nodiscard]] bool kith_addr_set_narrow(struct kith_addr_set *set,
					const struct kith_addr_set *other);

#endif
