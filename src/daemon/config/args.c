/* SPDX-License-Identifier: ISC */
#include "daemon/config/args.h"
#include "base/option.h"
#include "files/suggest.h"
#include <getopt.h>
#include <string.h>

enum { USAGE = 2, LONG_ONLY = 256 };
enum { OPT_CHECK = LONG_ONLY, OPT_DEV, OPT_STATE, OPT_SOCKET, OPT_LOG, OPT_PRINT, OPT_VERSION };

#define LETTERS "c:o:vqhV"
static const struct option options[] = {
	{"config", required_argument, NULL, 'c'},
	{"check", optional_argument, NULL, OPT_CHECK},
	{"set", required_argument, NULL, 'o'},
	{"dev", no_argument, NULL, OPT_DEV},
	{"state", required_argument, NULL, OPT_STATE},
	{"socket", required_argument, NULL, OPT_SOCKET},
	{"log", required_argument, NULL, OPT_LOG},
	{"verbose", no_argument, NULL, 'v'},
	{"quiet", no_argument, NULL, 'q'},
	{"print-config", no_argument, NULL, OPT_PRINT},
	{"help", no_argument, NULL, 'h'},
	{"version", no_argument, NULL, OPT_VERSION},
	{NULL, 0, NULL, 0},
};

void kith_args_help(FILE *out)
{
	fputs("kithd: the membership daemon of a kith cluster; runs in the foreground\n"
	      "\n"
	      "usage: kithd [-c FILE] [-o SECTION.KEY=VALUE]... [--state DIR] [--socket PATH]\n"
	      "             [-v | -q] [--log FORMAT] [--dev] [--check[=bind|draft] | --print-config]\n"
	      "\n"
	      "  -c, --config FILE    kith.conf; conf.d/*.conf beside it is read too\n"
	      "  -o, --set KEY=VALUE  override a setting, as in -o network.listen=10.0.0.5\n"
	      "      --state DIR      state directory; kithd creates it, but not its parent\n"
	      "      --socket PATH    control socket (control.socket)\n"
	      "  -v, --verbose        log debug messages too (log.level=debug)\n"
	      "  -q, --quiet          log warnings and errors only (log.level=warning)\n"
	      "      --log FORMAT     journal, text or json (log.format)\n"
	      "      --dev            run a temporary test cluster on loopback, as any user\n"
	      "      --check          report every error that would prevent a start; =bind: test the\n"
	      "                       sockets too; =draft: for a host that has not joined\n"
	      "      --print-config   print the effective settings and their sources\n"
	      "  -h, --help           print this help\n"
	      "      --version        print the version; -V adds library versions\n"
	      "\n"
	      "--check=draft does not compare the settings with this host's certificate, its\n"
	      "addresses or the groups of kithd's user. --print-config shows the timings that\n"
	      "follow timing.profile as \"not set\".\n"
	      "\n"
	      "Variables such as KITHD_CLUSTER_SEED (cluster.seed) override the files.\n"
	      "Manual: man kithd, man kith.conf. Is it running? kith status\n", out);
}

static int fail(struct kith_report *r, const char *sentence, const char *word)
{
	kith_report_add(r, "kithd", 0, "%s%s (see kithd --help)", sentence, word);
	return USAGE;
}

static int override(struct kith_args *a, const char *text, struct kith_report *r)
{
	if (a->override_count == KITH_OVERRIDES_MAX)
		return fail(r, "too many settings; write them into a file", "");
	a->overrides[a->override_count++] = text;
	return 0;
}

static int override_with(struct kith_args *a, int place, const char *key, const char *value,
			 struct kith_report *r)
{
	char *text = a->texts[place];

	if (snprintf(text, KITH_ARGS_TEXT_MAX, "%s=%s", key, value) >= KITH_ARGS_TEXT_MAX)
		return fail(r, "the value is too long: --", key);
	return override(a, text, r);
}

static int unknown(const char *word, struct kith_report *r)
{
	const char *best = NULL;
	size_t distance = 0;

	for (const struct option *o = options; o->name != NULL && strncmp(word, "--", 2) == 0; o++)
		best = kith_suggest(word + 2, o->name, best, &distance);
	if (best == NULL)
		return fail(r, "unknown option or missing value: ", word);
	kith_report_add(r, "kithd", 0, "unknown option or missing value: %s; did you mean --%s? (see kithd "
			"--help)", word, best);
	return USAGE;
}

static bool is_option(const char *word)
{
	for (const struct option *o = options; o->name != NULL; o++)
		if (kith_option_is_long(word, o->name, true))
			return true;
	return kith_option_is_short(word, LETTERS);
}

static int lacks_value(const char *word, const char *next, struct kith_report *r)
{
	kith_report_add(r, "kithd", 0, "%s needs a value, but is followed by %.*s; add the value, or if it "
			"looks like an option, write %s%sVALUE", word, (int)strcspn(next, "="), next, word,
			word[1] == '-' ? "=" : "");
	return USAGE;
}

static int take(struct kith_args *a, int option, const char *word, struct kith_report *r)
{
	switch (option) {
	case 'c':
		a->config = optarg;
		return 0;
	case 'o':
		return override(a, optarg, r);
	case 'v':
		return override_with(a, 0, "log.level", "debug", r);
	case 'q':
		return override_with(a, 1, "log.level", "warning", r);
	case OPT_SOCKET:
		return override_with(a, 2, "control.socket", optarg, r);
	case OPT_LOG:
		return override_with(a, 3, "log.format", optarg, r);
	case OPT_STATE:
		a->state = optarg;
		return 0;
	case OPT_DEV:
		a->dev = true;
		return 0;
	case OPT_CHECK:
		if (optarg == NULL)
			a->mode = KITH_MODE_CHECK;
		else if (strcmp(optarg, "bind") == 0)
			a->mode = KITH_MODE_CHECK_BIND;
		else if (strcmp(optarg, "draft") == 0)
			a->mode = KITH_MODE_CHECK_DRAFT;
		else
			return fail(r, "--check takes only =bind or =draft, not =", optarg);
		return 0;
	case OPT_PRINT:
		a->mode = KITH_MODE_PRINT_CONFIG;
		return 0;
	case 'h':
		a->mode = KITH_MODE_HELP;
		return 0;
	case OPT_VERSION:
		a->mode = KITH_MODE_VERSION;
		return 0;
	case 'V':
		a->mode = KITH_MODE_VERSIONS;
		return 0;
	default:
		return unknown(word, r);
	}
}

int kith_args_read(struct kith_args *a, int argc, char **argv, struct kith_report *r)
{
	int option, code = 0;

	memset(a, 0, sizeof *a);
	optind = 1;
	opterr = 0;
	while (code == 0) {
		/* The word that is read now: getopt tells only of single letters what was wrong. */
		int at = optind;

		option = getopt_long(argc, argv, "+:" LETTERS, options, NULL);
		if (option == -1)
			break;
		if (option != ':' && optind == at + 2 && is_option(argv[at + 1]))
			code = lacks_value(argv[at], argv[at + 1], r);
		else
			code = take(a, option, at < argc ? argv[at] : "", r);
	}
	if (code == 0 && optind < argc)
		code = fail(r, "unexpected argument: ", argv[optind]);
	return code;
}
