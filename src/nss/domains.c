/* SPDX-License-Identifier: ISC */
#include "nss/domains.h"

#include "nss/message.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

bool kith_nss_is_private(const char *name)
{
	return kith_nss_is_listed(name, "internal\nconsul\ntest\nhome.arpa\n");
}

static bool lists(const char *path, const char *name, bool needs_root)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW | O_NOCTTY);
	char domains[KITH_NSS_DOMAINS_BYTES + sizeof("\n")];
	ssize_t len = -1;
	struct stat st;

	if (fd < 0)
		return false;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	    (!needs_root || (st.st_uid == 0 && (st.st_mode & (S_IWGRP | S_IWOTH)) == 0)))
		len = read(fd, domains, KITH_NSS_DOMAINS_BYTES);
	close(fd);
	if (len <= 0)
		return false;
	if (len == st.st_size) /* the last line needs no newline, but one that is cut off is void */
		domains[len++] = '\n';
	domains[len] = '\0';
	return kith_nss_is_listed(name, domains);
}

bool kith_nss_root_lists(const char *name)
{
	return lists(kith_nss_root_list_path(), name, true);
}

const char *kith_nss_root_list_path(void)
{
	const char *path = secure_getenv("KITH_NSS_DOMAINS");

	return path != NULL ? path : KITH_CONFIG_DIR "/nss-domains";
}

struct sockaddr_un kith_nss_socket(void)
{
	struct sockaddr_un a = {.sun_family = AF_UNIX, .sun_path = KITH_RUN_DIR "/dns.sock"};
	const char *path = secure_getenv("KITH_DNS_SOCKET");

	if (path != NULL && strlen(path) < sizeof(a.sun_path))
		memcpy(a.sun_path, path, strlen(path) + 1);
	return a;
}

/* kithd lists its domains in a file beside the socket, so that no foreign name waits for kithd.
 * Most names lack a keyword, and cost no system call at all. */
bool kith_nss_takes(const char *name)
{
	static const char suffix[] = ".domains";
	struct sockaddr_un a;
	char path[sizeof(a.sun_path) + sizeof(suffix)];

	if (kith_nss_is_ours(name))
		return true;
	if (kith_nss_keyword_end(name) == 0)
		return false;
	a = kith_nss_socket();
	memcpy(stpcpy(path, a.sun_path), suffix, sizeof(suffix));
	return (kith_nss_is_private(name) && lists(path, name, false)) || kith_nss_root_lists(name);
}
