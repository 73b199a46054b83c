/* SPDX-License-Identifier: ISC */
/* daemon/net/own_names.h: recognises the names and addresses of this host, without a resolver. */
#ifndef KITH_DAEMON_OWN_NAMES_H
#define KITH_DAEMON_OWN_NAMES_H

#include "daemon/config/conf.h"
#include "host/own_addrs.h"
#include <kith/kith.h>
#include <stdio.h>

/* All borrowed. */
struct kith_own_names {
	const struct kith_node *node;
	const char *cluster;
	const struct kith_conf *conf;
	struct kith_own_addrs *addrs;
};

/* Returns true for the address of an interface, the system's short or full host name, and the
 * member's name in kith's DNS. `names` is a struct kith_own_names; `text` has no trailing dot. */
bool kith_is_own_name(void *names, const char *text);
/* Returns true for the name that uname(2) gives, and for those of http.host-name. */
bool kith_is_listed_name(const struct kith_conf *conf, const char *text);
/* Reads a file in the format of hosts(5) or resolv.conf(5). Returns true if one line has both
 * words, in any case; with `are_adjacent`, one right after the other. */
bool kith_line_has_words(FILE *file, const char *first, const char *second, bool are_adjacent);

#endif
