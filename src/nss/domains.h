/* SPDX-License-Identifier: ISC */
/*
 * nss/domains.h: decides which names besides kith.internal the module takes. kithd runs without
 * privileges, so its list counts only for private names. Root lists any other domain.
 */
#ifndef KITH_NSS_DOMAINS_H
#define KITH_NSS_DOMAINS_H

#include <sys/un.h>

/* Returns the address of kithd's DNS socket. */
struct sockaddr_un kith_nss_socket(void);
/* Returns whether the module asks kithd for the name. */
bool kith_nss_takes(const char *name);
/* Returns whether the name is below a domain that the public DNS does not delegate. */
bool kith_nss_is_private(const char *name);
/* Returns whether root's list covers the name. Only root may be able to write that file. */
bool kith_nss_root_lists(const char *name);
const char *kith_nss_root_list_path(void);

#endif
