/* SPDX-License-Identifier: ISC */
#include "nss/domains.h"

#include "nss/message.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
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

bool kith_nss_file_lists(const char *path, const char *name)
{
	return lists(path, name, false);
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
