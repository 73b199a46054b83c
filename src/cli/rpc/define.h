/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/define.h: what the command line says of a service, as arguments of kith.register: for kith
 * register, and for kith run.
 */
#ifndef KITH_CLI_DEFINE_H
#define KITH_CLI_DEFINE_H

#include "cli/common/args.h"
#include "query/codec/out.h"

/* Rows of a verb's flags. */
#define KITH_DEFINE_FLAGS \
	{"id", 0, "ID", "instance id, unique on this host (default: the name)"}, \
	{"addr", 0, "ADDR", "service address; repeatable (default: the host's)"}, \
	{"tag", 0, "TAG", "tag to select it by; repeatable"}, \
	{"meta", 0, "KEY=VALUE", "metadata; repeatable"}, \
	{"weight", 0, "N", "relative share of the traffic (default 1)"}, \
	{"fail-open", 0, NULL, "stay in the answers while all instances are critical"}, \
	{"check-tcp", 0, "[HOST:]PORT", "check that the port accepts a connection"}, \
	{"check-http", 0, "URL", "check that the URL answers with 2xx"}, \
	{"check-ttl", 0, "DUR", "require a report by kith check at least this often"}, \
	{"check-interval", 0, "DUR", "time between checks (default 10s)"}, \
	{"check-timeout", 0, "DUR", "time limit of one check (default 10s)"}, \
	{"check-passes", 0, "N", "consecutive successes needed to pass (default 1)"}, \
	{"check-failures", 0, "N", "consecutive failures needed to fail (default 1)"}, \
	{"check-insecure", 0, NULL, "do not verify the https certificate"}, \
	{"check-method", 0, "WORD", "HTTP method (default GET)"}, \
	{"check-header", 0, "'NAME: VALUE'", "additional HTTP header; repeatable"}, \
	{"deregister-after", 0, "DUR", "deregister after being critical this long (1m or more)"}

enum { KITH_DEFINE_NAME_MAX = 256 };

/* "web:8080"; the port is what follows the last colon, if it is a number, else 0. USAGE: as `what` says. */
enum kith_exit kith_define_read(struct kith_cli *c, const char *what, const char *text,
				char name[KITH_DEFINE_NAME_MAX], unsigned long *port);
/* Writes them into a map that is open; port 0: none. USAGE: one of them is none. */
enum kith_exit kith_define_write(struct kith_cli *c, const struct kith_args *a, const char *name,
				 unsigned long port, struct kith_writer *w);
/* What it is told apart by: --id, or the name. */
const char *kith_define_id(const struct kith_args *a, const char *name);

#endif
