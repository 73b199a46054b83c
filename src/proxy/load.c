/* SPDX-License-Identifier: ISC */
#include "proxy/load.h"
#include "program/say.h"
#include "proxy/listeners.h"

#include <errno.h>
#include <stdio.h>

enum { FILE_BYTES_MAX = 1 << 20 };

static bool read_file(struct kith_proxy_load *l)
{
	FILE *f = fopen(l->path, "re");
	uint8_t *bytes = kith_new_or_exit(FILE_BYTES_MAX);
	const size_t len = f != NULL ? fread(bytes, 1, FILE_BYTES_MAX, f) : 0;
	bool is_valid;

	if (f == NULL || ferror(f))
		is_valid = kith_proxy_refuse(l->why, "%s: %s; give a file that this user may read",
					     l->path, strerror(errno));
	else if (len == FILE_BYTES_MAX)
		is_valid = kith_proxy_refuse(
			l->why, "%s: it exceeds 1 MiB; give a file of mappings", l->path);
	else
		is_valid = kith_proxy_settings_add_file(&l->settings, l->path,
							(struct kith_bytes){bytes, len}, l->why);
	if (f != NULL)
		fclose(f);
	free(bytes);
	return is_valid;
}

static enum kith_exit read_settings(struct kith_proxy_load *l)
{
	if (l->path != NULL && !read_file(l))
		return KITH_EXIT_CONFIG;
	for (char *const *line = l->lines; *line != NULL; line++)
		if (!kith_proxy_settings_add(&l->settings, *line, l->why))
			return KITH_EXIT_USAGE;
	if (l->settings.mapping_count > 0)
		return KITH_EXIT_YES;
	kith_proxy_refuse(l->why, "%s has no mapping; add one such as 8080=web",
			  l->path != NULL ? l->path : "the command line");
	return l->path != NULL ? KITH_EXIT_CONFIG : KITH_EXIT_USAGE;
}

void kith_proxy_load(void *load)
{
	struct kith_proxy_load *l = load;
	char why[KITH_PROXY_WHY_SIZE];
	bool may_ask = true;

	kith_proxy_report_begin(&l->report, l->socket, NULL, false);
	l->exit = read_settings(l);
	if (l->exit == KITH_EXIT_YES)
		kith_proxy_report_send(&l->report);
	for (size_t i = 0; i < l->settings.mapping_count && l->exit == KITH_EXIT_YES; i++) {
		const struct kith_mapping *m = &l->settings.mappings[i];
		const bool is_new = !kith_listeners_is_marked(&m->listen[0]);
		const int rc = may_ask ? kith_proxy_try_query(l->socket, m, why) : 0;

		may_ask &= rc == 0;
		if (rc == KITH_EINVAL || rc == KITH_ENOTFOUND || rc == KITH_ERIGHT ||
		    !kith_proxy_report_admits(&l->report, m, is_new, why)) {
			kith_proxy_refuse(
				l->why, "'%s': %.480s", m->text,
				strstr(why, "unknown argument") != NULL
					? "kithd is too old for the proxy; upgrade and restart it"
					: why);
			l->exit = rc == KITH_ERIGHT ? KITH_EXIT_FORBIDDEN : KITH_EXIT_USAGE;
		}
	}
}

void kith_proxy_load_end(struct kith_proxy_load *l)
{
	kith_proxy_settings_clear(&l->settings);
	kith_proxy_report_end(&l->report);
}
