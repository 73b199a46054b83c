/* SPDX-License-Identifier: ISC */
/* Reads the [failover.NAME] sections. A later file replaces a list, because its order matters. */
#include "daemon/config/conf_in.h"
#include "base/ascii.h"
#include "base/text.h"
#include "directory/failover.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const char prefix[] = "failover";
enum { PREFIX = sizeof prefix - 1 };

struct kith_conf_failover_origin {
	const char *file; /* borrowed from conf.files */
	unsigned lines[KITH_FAILOVER_ENTRIES_MAX];
};

const struct kith_option kith_failover_option = {
	.section = prefix,
	.key = "try",
	.type = KITH_TYPE_TEXT,
	.most = KITH_FAILOVER_ENTRIES_MAX,
};

bool kith_conf_is_failover(const char *section)
{
	return strncmp(section, prefix, PREFIX) == 0 &&
	       (section[PREFIX] == '\0' || section[PREFIX] == '.');
}

static bool is_label(const char *name)
{
	const size_t len =
		strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-");

	return len > 0 && len <= KITH_FAILOVER_WORD_MAX && name[len] == '\0';
}

static bool add_list(struct kith_conf *c, const char *name)
{
	const uint32_t at = c->failover_count;
	struct kith_failover *lists = realloc(c->failovers, (at + 1) * sizeof *lists);
	struct kith_conf_failover_origin *origins =
		realloc(c->failover_origins, (at + 1) * sizeof *origins);

	if (lists != NULL)
		c->failovers = lists;
	if (origins != NULL)
		c->failover_origins = origins;
	if (lists == NULL || origins == NULL) {
		c->no_memory = true;
		return false;
	}
	snprintf(lists[at].name, sizeof lists[at].name, "%s", name);
	lists[at].count = 0;
	origins[at].file = NULL;
	c->failover_count++;
	return true;
}

/* Finds or adds the list of a section. Returns false after an error. */
static bool open_list(struct kith_conf_load *l, const struct kith_ini_item *item, uint32_t *at)
{
	const char *name = item->section + PREFIX + (item->section[PREFIX] == '.');
	const char *problem;

	for (*at = 0; *at < l->c->failover_count; (*at)++)
		if (strcasecmp(l->c->failovers[*at].name, name) == 0)
			return true;
	if (l->is_command_line)
		problem =
			"a list cannot be set on the command line; write a [failover.NAME] section";
	else if (!is_label(name))
		problem = "a list needs a name of 1 to 63 letters, digits and hyphens: "
			  "[failover.NAME]";
	else if (l->c->failover_count == KITH_FAILOVERS_MAX)
		problem = "more than 256 failover lists, the limit for one host; remove some";
	else
		return add_list(l->c, name);
	if (!kith_conf_is_told(l, item->section))
		kith_report_add(l->report, item->file, item->line, "[%s]: %s", item->section,
				problem);
	return false;
}

/* Returns why an entry cannot match, or NULL. A service may have almost any name, so this is no
 * error. */
static const char *doubt_about(const struct kith_failover_entry *e)
{
	const char *dns = strstr(e->service, ".service");
	char zone[sizeof e->zone];

	for (size_t i = 0; i < sizeof zone; i++)
		zone[i] = (char)kith_ascii_lower(e->zone[i]);
	if (strpbrk(e->service, ":/") != NULL)
		return "has a port or a URL where a service name belongs; write the name alone";
	if (dns != NULL && (dns[strlen(".service")] == '\0' || dns[strlen(".service")] == '.'))
		return "has a DNS name where a service name belongs; remove .service and the "
		       "domain";
	if (strpbrk(e->service, "*?\"'") != NULL || strpbrk(e->tags, "*?\"'") != NULL)
		return "is compared literally; remove the wildcards and quotes";
	if (zone[0] != '\0' && !kith_name_is_valid(zone, KITH_ZONE_MAX))
		return "has an invalid zone; kith members shows the zones";
	return NULL;
}

void kith_conf_take_failover(struct kith_conf_load *l, const struct kith_ini_item *item)
{
	const char *problem = "is one entry too many; use at most 16";
	struct kith_conf_failover_origin *origin;
	struct kith_failover *list;
	uint32_t at;

	if (!open_list(l, item, &at))
		return;
	if (strcmp(item->key, kith_failover_option.key) != 0) {
		kith_report_add(l->report, item->file, item->line,
				"unknown setting '%s' in [%s]; write each entry as try = SERVICE",
				item->key, item->section);
		return;
	}
	list = &l->c->failovers[at];
	origin = &l->c->failover_origins[at];
	if (origin->file != l->file || *item->value == '\0')
		list->count = 0;
	origin->file = l->file;
	if (*item->value == '\0')
		return;
	if (list->count < KITH_FAILOVER_ENTRIES_MAX)
		problem = kith_failover_parse(&list->entries[list->count], item->value);
	if (problem != NULL) {
		kith_report_add(l->report, item->file, item->line, "%s.try: '%.80s' %s%s",
				item->section, item->value, problem,
				kith_conf_comment_hint(item->value));
		return;
	}
	problem = doubt_about(&list->entries[list->count]);
	if (problem != NULL)
		kith_report_add(&l->c->warnings, item->file, item->line,
				"warning: %s.try: '%.80s' %s", item->section, item->value, problem);
	origin->lines[list->count++] = item->line;
}

const struct kith_failover *kith_conf_failovers(const struct kith_conf *c, uint32_t *count)
{
	*count = c->failover_count;
	return c->failovers;
}

void kith_conf_print_failovers(const struct kith_conf *c, struct kith_conf_printer *p)
{
	char text[KITH_FAILOVER_TEXT_SIZE];

	for (uint32_t i = 0; i < c->failover_count; i++) {
		const struct kith_conf_failover_origin *origin = &c->failover_origins[i];
		const struct kith_failover *list = &c->failovers[i];

		fprintf(p->out, "\n[%s.%s]\n", prefix, list->name);
		for (uint32_t k = 0; k < list->count; k++) {
			const struct kith_conf_value value = {.file = origin->file,
							      .line = origin->lines[k]};

			kith_setting_print(p, &kith_failover_option, kith_failover_option.key,
					   kith_failover_text(&list->entries[k], text), &value);
		}
	}
}
