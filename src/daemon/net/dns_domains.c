/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_domains.h"

#include "nss/domains.h"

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

static bool uses_module(void)
{
	FILE *file = fopen("/etc/nsswitch.conf", "re");
	bool is_used = false;
	char line[1024], *rest;

	if (file == NULL)
		return false;
	while (fgets(line, sizeof(line), file) != NULL) {
		const char *word;

		line[strcspn(line, "#")] = '\0';
		word = strtok_r(line, ": \t\n", &rest);
		if (word == NULL || strcmp(word, "hosts") != 0)
			continue;
		while ((word = strtok_r(NULL, ":[] \t\n", &rest)) != NULL)
			is_used |= strcmp(word, "kith") == 0;
	}
	(void)fclose(file);
	return is_used;
}

bool kith_dns_domains_take(const char *name)
{
	return kith_nss_takes(name) && uses_module();
}

bool kith_dns_domains_refused(const struct kith_conf *c, struct kith_dns_domains_notice *notice)
{
	if (kith_conf_count(c, KITH_OPTION_DNS_LISTEN) == 0)
		return false;
	for (size_t i = 0; i < kith_conf_count(c, KITH_OPTION_DNS_DOMAIN); i++) {
		const char *domain = kith_conf_item(c, KITH_OPTION_DNS_DOMAIN, i);
		char name[PATH_BYTES];

		(void)snprintf(name, sizeof(name), "a.node.%s", domain);
		if (kith_nss_is_private(name) || kith_nss_root_lists(name))
			continue;
		(void)snprintf(notice->text, sizeof(notice->text),
			       "libnss_kith does not resolve %s, because root has not listed it",
			       domain);
		(void)snprintf(notice->hint, sizeof(notice->hint),
			       "add the line %s to %s, a file with owner root and mode 644", domain,
			       kith_nss_root_list_path());
		return uses_module();
	}
	return false;
}
