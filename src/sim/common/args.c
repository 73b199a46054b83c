/* SPDX-License-Identifier: ISC */
#include "sim/common/args.h"
#include "base/ascii.h"
#include "base/duration.h"
#include "base/option.h"

#include <assert.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static bool is_flag(const struct sim_flag *flags, const char *word)
{
	for (; flags->name != NULL; flags++)
		if (kith_option_is_long(word, flags->name, true))
			return true;
	return false;
}

bool sim_args_read(struct sim_args *a, const struct sim_flag *flags, int argc, char **argv)
{
	struct option options[SIM_FLAGS_MAX + 1];
	int i, found;

	memset(a, 0, sizeof(*a));
	memset(options, 0, sizeof(options));
	a->flags = flags;
	for (i = 0; flags != NULL && flags[i].name != NULL; i++) {
		assert(i < SIM_FLAGS_MAX);
		options[i].name = flags[i].name;
		options[i].has_arg = flags[i].value != NULL ? required_argument : no_argument;
		options[i].val = 256 + i;
	}
	optind = 1;
	while ((found = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (found < 256)
			return false; /* getopt has said why */
		if (optarg == argv[optind - 1] && is_flag(flags, optarg)) {
			fprintf(stderr, "kith-sim: --%s needs a value, but is followed by %s; "
				"add the value, or write --%s=%s\n", flags[found - 256].name, optarg,
				flags[found - 256].name, optarg);
			return false;
		}
		a->values[found - 256] = optarg != NULL ? optarg : "";
	}
	a->operands = argv + optind;
	a->operand_count = argc - optind;
	return true;
}

const char *sim_args_get(const struct sim_args *a, const char *name)
{
	int i = 0;

	while (a->flags[i].name != NULL && strcmp(a->flags[i].name, name) != 0)
		i++;
	assert(a->flags[i].name != NULL);
	return a->values[i];
}

bool sim_args_has(const struct sim_args *a, const char *name)
{
	int i = 0;

	while (a->flags[i].name != NULL && strcmp(a->flags[i].name, name) != 0)
		i++;
	return a->flags[i].name != NULL && a->values[i] != NULL;
}

bool sim_args_number(const struct sim_args *a, const char *name, uint64_t min, uint64_t max,
		     uint64_t otherwise, uint64_t *out)
{
	const char *text = sim_args_get(a, name);

	*out = otherwise;
	if (text == NULL || (sim_number_parse(text, max, out) && *out >= min))
		return true;
	fprintf(stderr, "kith-sim: --%s %s: expected a whole number from %" PRIu64 " to %" PRIu64 "\n",
		name, text, min, max);
	return false;
}

bool sim_args_us(const struct sim_args *a, const char *name, kith_us otherwise, kith_us *out)
{
	const char *text = sim_args_get(a, name);

	*out = otherwise;
	if (text == NULL || sim_duration_parse(text, out))
		return true;
	fprintf(stderr, "kith-sim: --%s %s: expected a duration like 200ms, 1.5s or 2h\n", name,
		text);
	return false;
}

bool sim_number_parse(const char *text, uint64_t max, uint64_t *out)
{
	uint64_t n;

	if (!kith_decimal_parse(kith_bytes_of(text), max, &n) || n / 10 == UINT64_MAX / 10)
		return false;
	*out = n;
	return true;
}

bool sim_duration_parse(const char *text, kith_us *us)
{
	return kith_duration_scan(kith_bytes_of(text), us) == 0;
}

/* Reads up to six decimals without floating point, so that a text is the same number everywhere. */
bool sim_share_parse(const char *text, uint32_t *ppm)
{
	uint64_t n = 0, place = 1000000;
	const char *rest = text + kith_decimal_scan(text, SIZE_MAX, 100, &n);

	if (rest == text)
		return false;
	n *= place;
	if (*rest == '.')
		for (rest++; kith_is_digit(*rest) && place > 1; rest++)
			n += (uint64_t)(*rest - '0') * (place /= 10);
	if (strcmp(rest, "%") != 0 || n > 100000000)
		return false;
	*ppm = (uint32_t)(n / 100);
	return true;
}
