/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_domains.h: lists the values of dns.domain for libnss_kith, one a line, in a file
 * beside the DNS socket. The module always knows the default domain, which therefore needs no file.
 * The file outlasts kithd, so that cluster names reach no name server during a restart.
 */
#ifndef KITH_DAEMON_DNS_DOMAINS_H
#define KITH_DAEMON_DNS_DOMAINS_H

#include "daemon/config/conf.h"
#include "daemon/runtime/log.h"

/* Replaces the file, or logs why it cannot. */
void kith_dns_domains_write(const char *socket, const struct kith_conf *c, struct kith_log *log);
void kith_dns_domains_remove(const char *socket);
/* Returns true if this host uses libnss_kith, and the module takes the name. Thread-safe. */
bool kith_dns_domains_take(const char *name);

struct kith_dns_domains_notice {
	char text[384], hint[640];
};
/* Returns true, and describes the first, if this host uses libnss_kith and the module refuses a
 * domain. */
bool kith_dns_domains_refused(const struct kith_conf *c, struct kith_dns_domains_notice *notice);

#endif
