/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_domains.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_BYTES = 300 };

static const char *path_of(const char *socket, const char *suffix, char path[PATH_BYTES])
{
	(void)snprintf(path, PATH_BYTES, "%s.domains%s", socket, suffix);
	return path;
}

void kith_dns_domains_remove(const char *socket)
{
	char path[PATH_BYTES];

	(void)unlink(path_of(socket, "", path));
}

static bool write_lines(int fd, const struct kith_conf *c)
{
	for (size_t i = 0; i < kith_conf_count(c, KITH_OPTION_DNS_DOMAIN); i++)
		if (dprintf(fd, "%s\n", kith_conf_item(c, KITH_OPTION_DNS_DOMAIN, i)) < 0)
			return false;
	return fchmod(fd, 0644) == 0;
}

void kith_dns_domains_write(const char *socket, const struct kith_conf *c, struct kith_log *log)
{
	char path[PATH_BYTES], draft[PATH_BYTES];
	int fd;

	if (!kith_conf_is_set(c, KITH_OPTION_DNS_DOMAIN)) {
		kith_dns_domains_remove(socket);
		return;
	}
	path_of(socket, "", path);
	(void)unlink(path_of(socket, ".tmp", draft));
	fd = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || !write_lines(fd, c) || rename(draft, path) != 0)
		kith_log(log, DNS_DOMAINS_FAILED, kith_f_text("file", path),
			 kith_f_text("why", strerror(errno)));
	if (fd >= 0)
		close(fd);
}
