/* SPDX-License-Identifier: ISC */
#include "daemon/net/own_names.h"
#include "base/addr.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/utsname.h>

#define BLANKS " \t\r\n"

/* Returns the rest of the name after `labels` and a dot, or NULL. */
static const char *after(const char *name, const char *labels)
{
	const size_t len = strlen(labels);

	return name != NULL && strncasecmp(name, labels, len) == 0 && name[len] == '.'
		       ? name + len + 1
		       : NULL;
}

bool kith_line_has_words(FILE *file, const char *first, const char *second, bool are_adjacent)
{
	bool has_first = false, has_second = false;
	char *line = NULL, *rest;
	size_t size = 0;

	while (!(has_first && has_second) && getline(&line, &size, file) > 0) {
		const char *previous = "";

		has_first = has_second = false;
		line[strcspn(line, "#")] = '\0';
		for (const char *word = strtok_r(line, BLANKS, &rest); word != NULL;
		     previous = word, word = strtok_r(NULL, BLANKS, &rest)) {
			has_first |= strcasecmp(word, first) == 0;
			has_second |= strcasecmp(word, second) == 0 &&
				      (!are_adjacent || strcasecmp(previous, first) == 0);
		}
	}
	free(line);
	return has_first && has_second;
}

static bool file_has(const char *path, const char *first, const char *second, bool are_adjacent)
{
	FILE *file = fopen(path, "re");
	bool has;

	if (file == NULL)
		return false;
	has = kith_line_has_words(file, first, second, are_adjacent);
	(void)fclose(file);
	return has;
}

/* The same short name in another domain is another host. */
static bool is_system_name(const char *name)
{
	struct utsname system;
	const char *domain;

	if (uname(&system) != 0)
		return false;
	if (strcasecmp(name, system.nodename) == 0)
		return true;
	system.nodename[strcspn(system.nodename, ".")] = '\0';
	domain = after(name, system.nodename);
	if (domain == NULL)
		return strcasecmp(name, system.nodename) == 0;
	return file_has("/etc/hosts", system.nodename, name, false) ||
	       file_has("/etc/resolv.conf", "search", domain, true) ||
	       file_has("/etc/resolv.conf", "domain", domain, true);
}

static bool is_served_domain(const struct kith_conf *conf, const char *domain)
{
	const size_t count = kith_conf_count(conf, KITH_OPTION_DNS_DOMAIN);

	for (size_t i = 0; domain != NULL && i < count; i++)
		if (strcasecmp(domain, kith_conf_item(conf, KITH_OPTION_DNS_DOMAIN, i)) == 0)
			return true;
	return domain != NULL && count == 0 &&
	       strcasecmp(domain, kith_options[KITH_OPTION_DNS_DOMAIN].preset) == 0;
}

/* MEMBER.node[.ZONE].DOMAIN, where the cluster's name may stand for the zone. */
static bool is_dns_name(const struct kith_own_names *own, const char *name)
{
	struct kith_member self;
	const char *rest;

	kith_node_self(own->node, &self);
	rest = after(after(name, self.name), "node");
	return is_served_domain(own->conf, rest) ||
	       is_served_domain(own->conf, after(rest, self.zone)) ||
	       is_served_domain(own->conf, after(rest, own->cluster));
}

bool kith_is_own_name(void *names, const char *text)
{
	const struct kith_own_names *own = names;
	struct kith_addr addr;

	if (kith_addr_scan(text, 0, &addr) == 0)
		return kith_own_addrs_has(own->addrs, addr);
	return is_dns_name(own, text) || is_system_name(text);
}

bool kith_is_listed_name(const struct kith_conf *conf, const char *text)
{
	struct utsname system;

	/* Not its other names: whoever runs the search domain's DNS could rebind them. */
	if (uname(&system) == 0 && strcasecmp(text, system.nodename) == 0)
		return true;
	for (size_t i = 0; i < kith_conf_count(conf, KITH_OPTION_HTTP_HOST_NAME); i++) {
		const char *listed = kith_conf_item(conf, KITH_OPTION_HTTP_HOST_NAME, i);
		const char *rest = after(listed, text);

		if (strcasecmp(listed, text) == 0 || (rest != NULL && *rest == '\0'))
			return true;
	}
	return false;
}
