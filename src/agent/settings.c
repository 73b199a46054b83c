/* SPDX-License-Identifier: ISC */
#include "agent/settings.h"
#include "files/base64.h"

static int refuse(struct kith_report *r, const char *field, const char *value, const char *problem)
{
	kith_report_add(r, field, 0, "'%.80s' %s", value, problem);
	return KITH_EINVAL;
}

static int read_listen(struct kith_selector *out, const char *text, struct kith_report *r)
{
	if (kith_selector_read_listen(out, text))
		return 0;
	return refuse(r, "listen", text,
		      "is not a unicast address: use [::]:5484, 10.0.0.5, eth1 or 10.0.0.0/24");
}

static int read_advertise(struct kith_advertise_setting *out, const char *const *list,
			  struct kith_report *r)
{
	for (; list != NULL && *list != NULL; list++) {
		if (out->count == KITH_ADDRS_MAX)
			return refuse(r, "advertise", *list, "is one too many: give at most 4");
		if (!kith_selector_read_advertise(&out->all[out->count++], *list))
			return refuse(r, "advertise", *list,
				      "cannot be dialled: use 10.0.0.5, eth1 or 10.0.0.0/24");
	}
	if (out->count == 0)
		out->count = 1; /* zeros select the automatic choice */
	return 0;
}

static int read_seeds(struct kith_seeds_list *out, const char *const *list, struct kith_report *r)
{
	for (; list != NULL && *list != NULL; list++) {
		struct kith_seed_text seed;

		if (out->count == KITH_SEEDS_MAX)
			return refuse(r, "seeds", *list, "is one too many: give at most 64");
		if (kith_seed_scan(*list, &seed) != 0)
			return refuse(r, "seeds", *list, "is not a seed: use HOST or HOST:PORT");
		kith_seeds_list_add(out, *list);
	}
	return 0;
}

static int read_tags(struct kith_agent_settings *s, const char *const *tags, struct kith_report *r)
{
	for (const char *const *tag = tags; tag != NULL && *tag != NULL; tag++) {
		const char *const alone[] = {*tag, NULL};
		size_t len = sizeof s->tags;

		if (kith_tags_encode(alone, s->tags, &len) == KITH_EINVAL)
			return refuse(r, "tags", *tag, "is not a tag: use KEY=VALUE in UTF-8");
	}
	s->tags_len = sizeof s->tags;
	if (kith_tags_encode(tags, s->tags, &s->tags_len) == 0)
		return 0;
	kith_report_add(r, "tags", 0, "they take more than %d bytes: shorten them", KITH_TAGS_MAX);
	return KITH_ETOOBIG;
}

static int read_authorities(struct kith_agent_settings *s, const char *const *list,
			    struct kith_report *r)
{
	for (; list != NULL && *list != NULL; list++) {
		if (s->authority_count == KITH_AUTHORITIES_MAX)
			return refuse(r, "authorities", *list, "is one too many: give at most 4");
		if (kith_key_read(*list, s->authorities[s->authority_count++]) != 0)
			return refuse(r, "authorities", *list,
				      "is not a key: use one in the form of security.authority");
	}
	return 0;
}

int kith_agent_settings_read(struct kith_agent_settings *s, const struct kith_agent_config *c,
			     struct kith_report *r)
{
	const size_t first_size = offsetof(struct kith_agent_config, name);	    /* to 1.1.0 */
	const size_t second_size = offsetof(struct kith_agent_config, authorities); /* 1.2.0 */
	const size_t third_size = offsetof(struct kith_agent_config, mesh);	    /* to 1.5.0 */
	const size_t fourth_size = offsetof(struct kith_agent_config, absence);	    /* 1.6.0 */
	const size_t fifth_size = offsetof(struct kith_agent_config, metered);	    /* 1.7.0 */

	if (c == NULL ||
	    (c->size != sizeof *c && c->size != first_size && c->size != second_size &&
	     c->size != third_size && c->size != fourth_size && c->size != fifth_size)) {
		kith_report_add(r, "size", 0, "%zu is wrong: use sizeof(struct kith_agent_config)",
				c != NULL ? c->size : 0);
		return KITH_EINVAL;
	}
	s->name = c->size > first_size ? c->name : NULL;
	if (c->state_dir == NULL || c->state_dir[0] == '\0')
		return refuse(r, "state_dir", "", "is empty: name a directory for this member");
	if ((unsigned)c->profile >= KITH_PROFILE_COUNT) {
		kith_report_add(r, "profile", 0,
				"%d is unknown: use KITH_PROFILE_LAN, _LOCAL or _WAN",
				(int)c->profile);
		return KITH_EINVAL;
	}
	s->mesh = c->size > third_size ? c->mesh : KITH_MESH_FULL;
	if ((unsigned)s->mesh > KITH_MESH_PARTIAL) {
		kith_report_add(r, "mesh", 0, "%d is unknown: use KITH_MESH_FULL or _PARTIAL",
				(int)s->mesh);
		return KITH_EINVAL;
	}
	if (!kith_absence_choice_read(&s->choices.absence,
				      c->size > fourth_size ? c->absence : NULL))
		return refuse(r, "absence", c->absence, "is unknown: use " KITH_ABSENCE_MODES_TEXT);
	if (!kith_metered_choice_read(&s->choices.metered,
				      c->size > fifth_size ? c->metered : NULL))
		return refuse(r, "metered", c->metered, "is unknown: use " KITH_METERED_TEXT);
	if (read_listen(&s->listen, c->listen != NULL ? c->listen : "[::]", r) != 0 ||
	    read_advertise(&s->advertise, c->advertise, r) != 0 ||
	    read_seeds(&s->seeds, c->seeds, r) != 0 ||
	    read_authorities(s, c->size > second_size ? c->authorities : NULL, r) != 0)
		return KITH_EINVAL;
	return read_tags(s, c->tags, r);
}
