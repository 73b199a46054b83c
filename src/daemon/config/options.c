/* SPDX-License-Identifier: ISC */
#include "daemon/config/options.h"
#include "base/addr.h"
#include "base/ascii.h"
#include "base/check.h"
#include "base/duration.h"
#include "base/text.h"
#include "files/base64.h"
#include "files/seed.h"
#include "files/state.h"
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

const struct kith_option kith_options[KITH_OPTION_COUNT] = {
#define X(id, section, key, type, most, preset, least, greatest, words, reload, help) \
	{section, key, KITH_TYPE_##type, most, preset, least, greatest, words, reload, help},
	KITH_OPTIONS(X)
#undef X
};

/* The type and the words of a field's setting. */
#define OF_TEXT .type = KITH_TYPE_TEXT, .words = ""
#define OF_TEXTS OF_TEXT
#define OF_PAIRS OF_TEXT
#define OF_HOSTS .type = KITH_TYPE_HOST, .words = ""
#define OF_NUMBER .type = KITH_TYPE_COUNT, .words = ""
#define OF_PORTS OF_NUMBER
#define OF_DURATION .type = KITH_TYPE_DURATION, .words = ""
#define OF_SWITCH .type = KITH_TYPE_WORD, .words = "no yes"
#define OF_HEALTH .type = KITH_TYPE_WORD, .words = "passing warning critical"

static_assert((int)KITH_FIELD_VALUES_MAX <= (int)KITH_OPTION_VALUES_MAX, "a setting holds all values");

const struct kith_option kith_service_options[KITH_FIELD_COUNT] = {
#define X(id, arg, type, least_, greatest_, setting, most_, preset_, label, use, flag, value, kinds, \
	  help_) \
	{.section = "service", .key = setting, OF_##type, .most = most_, .preset = preset_, \
	 .least = least_, .greatest = greatest_, .reload = true, .help = help_},
	KITH_FIELDS(X)
#undef X
};

enum kith_field_id kith_service_option_find(const char *key, const char **rest)
{
	for (int i = 0; i < KITH_FIELD_COUNT; i++) {
		const char *known = kith_service_options[i].key;
		const size_t len = strlen(known);
		const bool is_begin = len > 0 && known[len - 1] == '.';

		if (len == 0 || strncmp(key, known, len) != 0 || (!is_begin && key[len] != '\0'))
			continue;
		*rest = key + len;
		return (enum kith_field_id)i;
	}
	return KITH_FIELD_COUNT;
}

enum kith_option_id kith_option_find(const char *section, const char *key)
{
	for (int i = 0; i < KITH_OPTION_COUNT; i++)
		if (strcmp(kith_options[i].section, section) == 0 &&
		    strcmp(kith_options[i].key, key) == 0)
			return (enum kith_option_id)i;
	return KITH_OPTION_COUNT;
}

bool kith_option_has_section(const char *section)
{
	for (int i = 0; i < KITH_OPTION_COUNT; i++)
		if (strcmp(kith_options[i].section, section) == 0)
			return true;
	return false;
}

/* --- numbers --------------------------------------------------------------------------------- */

static const struct unit {
	const char *name;
	int64_t us;
} units[] = {
	{"ms", KITH_MS},
	{"s", KITH_SECOND},
	{"m", 60 * KITH_SECOND},
	{"h", 3600 * KITH_SECOND},
	{"d", 86400 * KITH_SECOND},
};

static bool scan_duration(const char *text, int64_t *us)
{
	if (!kith_duration_parse(text, us))
		return false;
	*us *= KITH_MS;
	return true;
}

static void print_duration(int64_t us, char *out, size_t size)
{
	size_t i = sizeof units / sizeof *units - 1;

	while (i > 0 && us % units[i].us != 0)
		i--;
	snprintf(out, size, us == 0 ? "0" : "%lld%s", (long long)(us / units[i].us), units[i].name);
}

static void print_number(const struct kith_option *o, int64_t v, char *out, size_t size)
{
	if (o->type == KITH_TYPE_DURATION)
		print_duration(v, out, size);
	else
		snprintf(out, size, "%lld", (long long)v);
}

static const char *judge_range(const struct kith_option *o, int64_t v, char *wrong, size_t size)
{
	char least[24], greatest[24];

	if (v >= o->least && v <= o->greatest)
		return NULL;
	print_number(o, o->least, least, sizeof least);
	print_number(o, o->greatest, greatest, sizeof greatest);
	snprintf(wrong, size, "must be %s to %s", least, greatest);
	return wrong;
}

/* --- texts ----------------------------------------------------------------------------------- */

static bool scan_word(const char *words, const char *text, int64_t *place)
{
	size_t len = strlen(text);
	int64_t i = 0;

	for (const char *p = words; *p != '\0'; i++) {
		size_t n = strcspn(p, " ");

		if (n == len && strncasecmp(p, text, n) == 0) {
			*place = i;
			return true;
		}
		p += n + strspn(p + n, " ");
	}
	return false;
}

static const char *resolve_synonym(const char *text)
{
	static const struct {
		const char *word, *synonyms;
	} all[] = {{"yes", "on true 1"}, {"no", "off false 0"}, {"warning", "warn"}, {"error", "err"}};
	int64_t place;

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		if (scan_word(all[i].synonyms, text, &place))
			return all[i].word;
	return text;
}

void kith_option_word(const struct kith_option *o, int64_t number, char *out, size_t size)
{
	const char *word = o->words;

	for (; number > 0; number--)
		word += strcspn(word, " ") + 1;
	snprintf(out, size, "%.*s", (int)strcspn(word, " "), word);
}

/* A free port is asked for with :0, which base/addr.h takes for "no port". */
static bool scan_listen(const struct kith_option *o, const char *text, struct kith_addr *a)
{
	size_t len = strlen(text);
	char copy[KITH_ADDR_TEXT_MAX + 1];
	bool free_port = len > 2 && strcmp(text + len - 2, ":0") == 0 && text[len - 3] != ':';

	if (len >= sizeof copy)
		return false;
	memcpy(copy, text, len + 1);
	if (free_port)
		copy[len - 2] = '\0';
	return kith_addr_scan(copy, free_port ? 0 : (uint16_t)o->greatest, a) == 0;
}

static bool is_usable_without_port(struct kith_addr a)
{
	if (a.port == 0)
		a.port = KITH_PORT_DEFAULT;
	return kith_addr_is_usable(&a);
}

static bool scan_tag(const char *text)
{
	const char *equals = strchr(text, '=');

	for (const char *p = text; *p != '\0'; p++)
		if ((unsigned char)*p < 0x20 || *p == 0x7f)
			return false;
	return equals != NULL && equals != text;
}

static const char *judge_line(const struct kith_option *o, const char *text)
{
	const size_t len = strlen(text);

	if (len < (size_t)o->least)
		return "empty";
	if (len > (size_t)o->greatest)
		return "too long";
	return kith_text_is_line(text, len) ? NULL : "not valid text (use UTF-8 without control characters)";
}

struct kith_addr kith_option_addr(const struct kith_option *o, const char *text)
{
	struct kith_addr a = {0};
	const bool good = scan_listen(o, text, &a);

	KITH_ASSERT(good); /* it was judged before */
	return a;
}

static bool scan_selector(const struct kith_option *o, const char *text, struct kith_selector *s)
{
	if (o->type == KITH_TYPE_ADVERTISE)
		return kith_selector_read_advertise(s, text);
	return o == &kith_options[KITH_OPTION_NETWORK_LISTEN] && kith_selector_read_listen(s, text) &&
	       kith_selector_is_pattern(s);
}

struct kith_selector kith_option_selector(const struct kith_option *o, const char *text)
{
	struct kith_selector s;

	if (scan_selector(o, text, &s))
		return s;
	return (struct kith_selector){.kind = KITH_SELECT_ADDRESS, .net.addr = kith_option_addr(o, text)};
}

static const char *judge_addr(const struct kith_option *o, const char *text)
{
	const bool is_gossip = o == &kith_options[KITH_OPTION_NETWORK_LISTEN];
	struct kith_selector selector;
	struct kith_addr a;
	bool is_valid, is_host;

	if (scan_selector(o, text, &selector))
		return NULL;
	if (o->type == KITH_TYPE_ADVERTISE)
		return "not an address that others can reach (use auto, 10.0.0.5, [fd00::5]:5484, eth1 or "
		       "10.0.0.0/24)";
	is_valid = scan_listen(o, text, &a);
	/* An IPv6 link-local address is ambiguous without an interface, and gossip must be routable. */
	is_host = is_valid && (is_usable_without_port(a) || (kith_addr_is_link_local4(&a) && !is_gossip));
	if (o->type == KITH_TYPE_SERVER)
		return (is_host && a.port != 0) || strcasecmp(text, KITH_FORWARD_SYSTEM) == 0
			       ? NULL
			       : "not the address of a server (use 10.0.0.2, [fd00::2]:53 or system)";
	if (is_host || (is_valid && kith_addr_is_unspecified(&a)))
		return NULL;
	if (is_gossip)
		return "not an address to listen on (use [::]:5484, 10.0.0.5, eth1 or 10.0.0.0/24)";
	return "not an address to listen on (use [::]:5484, 0.0.0.0:5484 or 10.0.0.5:5484)";
}

int64_t kith_option_group(const char *text)
{
	const struct group *g = getgrnam(text);
	uint64_t id;

	if (g != NULL)
		return (int64_t)g->gr_gid;
	return kith_decimal_parse(kith_bytes_of(text), (gid_t)-1 - 1, &id) ? (int64_t)id : -1;
}

static const char *judge_group(const char *text, int64_t *number)
{
	const int64_t id = kith_option_group(text);

	if (id < 0)
		return "not a group on this host (create it with groupadd, or give its number)";
	*number = id;
	return NULL;
}

static const char *judge_text(const struct kith_option *o, const char *text, int64_t *number)
{
	struct kith_seed_text seed;
	struct kith_dns_name domain;
	uint8_t key[KITH_KEY_LEN];

	switch (o->type) {
	case KITH_TYPE_NAME:
		return kith_name_is_valid(text, (size_t)o->greatest)
			       ? NULL : "not a name (a-z, 0-9, '.' and '-')";
	case KITH_TYPE_PATTERN:
		return text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789.-*?")] == '\0'
			       ? judge_line(o, text)
			       : "not a pattern (use a-z, 0-9, '.', '-', '*' and '?'; repeat the key for several)";
	case KITH_TYPE_PATH:
		return *text != '\0' && strlen(text) < KITH_PATH_MAX ? NULL : "not a path";
	case KITH_TYPE_GROUP:
		return *o->words != '\0' && strcmp(text, o->words) == 0 ? NULL : judge_group(text, number);
	case KITH_TYPE_SEED:
		return kith_seed_scan(text, &seed) == 0
			       ? NULL : "not an address or host name that can be dialled "
					"(use seed.example.org or 10.0.0.1:5484)";
	case KITH_TYPE_TAG:
		return scan_tag(text) ? NULL : "not a tag (use KEY=VALUE)";
	case KITH_TYPE_TEXT:
		return judge_line(o, text);
	case KITH_TYPE_HOST:
		return kith_addr_is_host(text) ? NULL : "not an address or host name without a port (use 10.0.0.5, "
						"fd00::5 or web.example.org)";
	case KITH_TYPE_DOMAIN:
		return kith_dns_domain_read(&domain, text)
			       ? NULL : "not a domain (use kith.internal: a-z, 0-9, '-', '_' and dots)";
	case KITH_TYPE_NETWORK:
		return kith_subnet_read(&(struct kith_subnet){.bits = 0}, text)
			       ? NULL : "not a network (use its first address and length: 10.0.0.0/8, fd00::/8)";
	case KITH_TYPE_LISTEN:
	case KITH_TYPE_SERVER:
	case KITH_TYPE_ADVERTISE:
		return judge_addr(o, text);
	case KITH_TYPE_KEY:
		return kith_key_read(text, key) == 0
			       ? NULL : "not a key (use all 48 characters; the checksum must match)";
	case KITH_TYPE_DURATION:
		return scan_duration(text, number) ? NULL : "not a duration (use 500ms, 5s, 2m, 1h, 1d)";
	case KITH_TYPE_COUNT: {
		uint64_t count;

		if (strlen(text) > 9 || !kith_decimal_parse(kith_bytes_of(text), INT64_MAX, &count))
			return "not a whole number";
		*number = (int64_t)count;
		return NULL;
	}
	case KITH_TYPE_WORD:
		return scan_word(o->words, resolve_synonym(text), number) ? NULL : o->words;
	}
	return "of an unknown type";
}

bool kith_option_is_command(const struct kith_option *o, const char *text)
{
	return o == &kith_service_options[KITH_FIELD_CHECK_EXEC] ||
	       (o == &kith_service_options[KITH_FIELD_CHECK_TAG] && !kith_field_is_url(text));
}

const char *kith_option_quote(const struct kith_option *o, const char *text,
			      char out[KITH_OPTION_QUOTE_SIZE])
{
	const char *rest;

	if (kith_field_is_secret(kith_service_option_find(o->key, &rest)))
		return "the value";
	snprintf(out, KITH_OPTION_QUOTE_SIZE, "'%.80s%s'", text, strlen(text) > 80 ? "..." : "");
	return out;
}

int kith_option_value(const struct kith_option *o, const char *text, int64_t *number, char *wrong,
		      size_t wrong_size)
{
	int64_t v = 0;
	const char *sentence = judge_text(o, text, &v);

	if (sentence != NULL) {
		char quote[KITH_OPTION_QUOTE_SIZE];
		const char *value = kith_option_quote(o, text, quote);

		if (o->type == KITH_TYPE_WORD)
			snprintf(wrong, wrong_size, "%s is not one of: %s", value, sentence);
		else if ((o->type == KITH_TYPE_TEXT || o->type == KITH_TYPE_PATTERN) &&
			 strlen(text) > (size_t)o->greatest)
			snprintf(wrong, wrong_size, "%s is too long; use at most %d bytes", value,
				 (int)o->greatest);
		else
			snprintf(wrong, wrong_size, "%s is %s", value, sentence);
		return -1;
	}
	if ((o->type == KITH_TYPE_DURATION || o->type == KITH_TYPE_COUNT) &&
	    judge_range(o, v, wrong, wrong_size) != NULL)
		return -1;
	*number = v;
	return 0;
}
