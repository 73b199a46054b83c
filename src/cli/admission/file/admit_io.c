/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/admit_io.h"

#include "base/date.h"
#include "base/text.h"
#include "cli/admission/file/vouch.h"
#include "cli/common/answer.h"
#include "files/seed.h"
#include "seal/hash.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum kith_exit kith_admit_words(struct kith_cli *c, const struct kith_args *a, const char *name,
				char services[KITH_ROLES_MAX + 2], struct kith_admit *m)
{
	const char *days = kith_args_get(a, "days"), *zone = kith_args_get(a, "zone"), *pattern;
	struct kith_text t;
	unsigned at = 0;

	memset(m, 0, sizeof(*m));
	m->name = name;
	m->zone = zone != NULL ? zone : "";
	m->days = KITH_ADMIT_DAYS_ANY;
	if (days != NULL && !kith_number_parse(days, 1, KITH_ADMIT_DAYS_MAX, &m->days))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--days: '%s' is not a number of days from 1 to %d", days,
				     KITH_ADMIT_DAYS_MAX);
	kith_text_init(&t, services, KITH_ROLES_MAX + 2);
	while ((pattern = kith_args_next(a, "service", &at)) != NULL) {
		if (*pattern == '\0' || strchr(pattern, ' ') != NULL)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
					     "use one --service for each pattern",
					     "--service: '%s' is not a valid name pattern", pattern);
		kith_text_str(&t, t.len > 0 ? " " : "");
		kith_text_str(&t, pattern);
	}
	m->services = kith_args_has(a, "service") || kith_args_has(a, "no-services") ? services : "*";
	m->external = kith_args_has(a, "external");
	m->withheld = kith_vouch_withheld(a);
	return kith_vouch_check_flags(c, a) == KITH_EXIT_YES ? kith_admit_check(c, m) : KITH_EXIT_USAGE;
}

enum kith_exit kith_admit_add_seed(struct kith_cli *c, const char *source, const char *seed,
				   struct kith_authority_file *f)
{
	struct kith_seed_text scanned;

	if (strlen(seed) > KITH_SEED_TEXT_MAX || kith_seed_scan(seed, &scanned) != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "use 10.0.0.1, 10.0.0.1:5484, [fd00::1]:5484 or host:5484",
				     "%s: '%s' is not an address", source, seed);
	if (f->seed_count == KITH_SEEDS_MAX)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "%s: more than %d seeds",
				     source, KITH_SEEDS_MAX);
	memcpy(f->seeds[f->seed_count++], seed, strlen(seed) + 1);
	return KITH_EXIT_YES;
}

enum kith_exit kith_admit_seeds(struct kith_cli *c, const struct kith_args *a,
				struct kith_authority_file *f)
{
	enum kith_exit got = KITH_EXIT_YES;
	const char *seed;
	unsigned at = 0;

	while (got == KITH_EXIT_YES && (seed = kith_args_next(a, "seed", &at)) != NULL)
		got = kith_admit_add_seed(c, "--seed", seed, f);
	return got;
}

enum kith_exit kith_admit_defaults(struct kith_cli *c, const struct kith_args *a,
				   struct kith_defaults *defaults)
{
	const char *absence = kith_args_get(a, "absence"), *metered = kith_args_get(a, "metered");

	if (!kith_absence_choice_read(&defaults->absence, absence))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--absence: '%s' is unknown: use " KITH_ABSENCE_MODES_TEXT, absence);
	if (!kith_metered_choice_read(&defaults->metered, metered))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--metered: '%s' is unknown: use " KITH_METERED_TEXT, metered);
	return KITH_EXIT_YES;
}

enum kith_exit kith_admit_read_input(struct kith_cli *c, char *text, size_t room, size_t *len)
{
	kith_admit_forbid_dumps();
	*len = 0;
	while (*len < room) {
		ssize_t got = read(STDIN_FILENO, text + *len, room - *len);

		if (got < 0 && errno != EINTR)
			return kith_cli_fail_errno(c, errno, NULL, "cannot read standard input");
		if (got == 0)
			return KITH_EXIT_YES;
		*len += got > 0 ? (size_t)got : 0;
	}
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "bad_file", NULL,
			     "standard input is too long for an identity file");
}

const char *kith_admit_date(uint32_t unix_s, char date[KITH_DATE_TEXT])
{
	return kith_date_format(unix_s * INT64_C(1000), KITH_DATE_DAY, date);
}

/* Under sudo the file belongs to the caller, and it may hold earlier output. A group keeps its access only
 * to a file that somebody has closed to other users, and that is not the command's own empty one. */
void kith_admit_protect_output(struct kith_cli *c)
{
	struct stat st;

	if (fstat(STDOUT_FILENO, &st) == 0 && S_ISREG(st.st_mode) && st.st_uid == geteuid() &&
	    st.st_size == 0)
		(void)fchmod(STDOUT_FILENO, 0600);
	if (!kith_file_make_private(STDOUT_FILENO))
		fputs("kith: warning: every user can read the secret in the output file, whose mode cannot be "
		      "changed; move it to a private place\n", c->err);
}

static enum kith_exit print(struct kith_cli *c, const struct kith_admit *m,
			    const struct kith_idfile *f, uint32_t not_after, kith_limit_set widened)
{
	char text[KITH_IDFILE_TEXT_MAX + 1];
	size_t len = kith_idfile_print(f, text);
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_answer an;

	text[len] = '\0';
	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "cluster", f->cluster);
		kith_answer_text(&an, "name", f->name);
		kith_answer_text(&an, "zone", m->zone);
		kith_answer_text(&an, "services", m->services);
		kith_answer_time(&an, "not_after", not_after);
		kith_write_key_array(&an.w, "seeds");
		for (unsigned i = 0; i < f->seed_count; i++)
			kith_write_text(&an.w, f->seeds[i]);
		kith_write_end(&an.w);
		kith_limits_write(widened, &an);
		kith_answer_text(&an, "join_file", text);
		got = kith_answer_print(&an, c);
	} else {
		fputs(text, c->out);
	}
	kith_wipe(text, sizeof(text));
	return got;
}

enum kith_exit kith_admit_print(struct kith_cli *c, const struct kith_admit *m, const struct kith_idfile *f,
				kith_limit_set widened)
{
	const uint32_t not_after = kith_admit_certificate(f).not_after;
	char date[KITH_DATE_TEXT];
	enum kith_exit got;

	kith_admit_protect_output(c);
	got = print(c, m, f, not_after, widened);
	kith_cli_say(c, "%s is admitted to %s until %s", f->name, f->cluster, kith_admit_date(not_after, date));
	if (strcmp(m->services, "*") == 0 && !m->is_renewal)
		kith_cli_say(c, "  it may register any service; restrict that with --service GLOB or --no-services");
	return got;
}
