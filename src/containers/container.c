/* SPDX-License-Identifier: ISC */
#include "containers/container.h"
#include "base/ascii.h"

#include <signal.h>
#include <stdio.h>
#include <strings.h>

enum { STOP_TIMEOUT_S = 10, STOP_TIMEOUT_S_MAX = 86400, ENGINE_SIGRTMIN = 34 };

static json_t *parse(struct kith_bytes text, size_t flags, json_error_t *error)
{
	return json_loadb((const char *)text.p, text.len, flags, error);
}

static const char *text_of(const json_t *object, const char *key)
{
	return kith_json_text(json_object_get(object, key));
}

static bool starts_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/* Ids and names become parts of URLs, so a text with any other character counts as empty. */
static void copy_name(char *out, size_t size, const char *text)
{
	const size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
					"0123456789_.:+-");

	snprintf(out, size, "%s", text[len] == '\0' && len < size ? text : "");
}

static json_t *kith_labels_in(json_t *all)
{
	json_t *found = json_object(), *value;
	const char *key;

	json_object_foreach(all, key, value) if (strncasecmp(key, "kith.", strlen("kith.")) == 0 &&
						 json_is_string(value))
		json_object_set(found, key, value);
	return found;
}

static bool has_kith_labels(json_t *all)
{
	json_t *found = kith_labels_in(all);
	const bool has_any = json_object_size(found) > 0;

	json_decref(found);
	return has_any;
}

/* Reads 3, "3", "QUIT", "SIGQUIT" or "SIGRTMIN+3". Returns 0 for anything else. */
static int signal_number(const json_t *value)
{
	static const struct {
		const char *name;
		int number;
	} known[] = {{"HUP", SIGHUP},	{"INT", SIGINT},     {"QUIT", SIGQUIT}, {"KILL", SIGKILL},
		     {"USR1", SIGUSR1}, {"USR2", SIGUSR2},   {"TERM", SIGTERM}, {"CONT", SIGCONT},
		     {"PWR", SIGPWR},	{"WINCH", SIGWINCH}, {"ABRT", SIGABRT}, {"ALRM", SIGALRM}};
	const char *name = kith_json_text(value);
	uint64_t number;

	if (json_is_integer(value))
		return (uint8_t)json_integer_value(value);
	name += strncasecmp(name, "SIG", 3) == 0 ? 3 : 0;
	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++)
		if (strcasecmp(name, known[i].name) == 0)
			return known[i].number;
	if (strncasecmp(name, "RTMIN+", 6) == 0 &&
	    kith_decimal_parse(kith_bytes_of(name + 6), 30, &number))
		return ENGINE_SIGRTMIN + (int)number;
	return kith_decimal_parse(kith_bytes_of(name), UINT8_MAX, &number) ? (int)number : 0;
}

static void read_state(const json_t *state, struct kith_container *c)
{
	static const char *const words[] = {[KITH_CONTAINER_RUNNING] = "running",
					    [KITH_CONTAINER_PAUSED] = "paused",
					    [KITH_CONTAINER_RESTARTING] = "restarting",
					    [KITH_CONTAINER_STOPPING] = "stopping"};
	const char *health = text_of(json_object_get(state, "Health"), "Status");
	const json_int_t pid = json_integer_value(json_object_get(state, "Pid"));

	for (enum kith_container_state s = KITH_CONTAINER_RUNNING; s <= KITH_CONTAINER_STOPPING;
	     s++)
		if (strcmp(text_of(state, "Status"), words[s]) == 0)
			c->state = s;
	c->healthcheck = strcmp(health, "starting") == 0    ? KITH_HEALTHCHECK_STARTING
			 : strcmp(health, "unhealthy") == 0 ? KITH_HEALTHCHECK_FAILING
							    : KITH_HEALTHCHECK_PASSING;
	c->pid = pid > 0 && pid <= INT32_MAX ? (int)pid : 0;
	copy_name(c->started_at, sizeof(c->started_at), text_of(state, "StartedAt"));
}

static void read_config(const json_t *config, struct kith_container *c)
{
	json_t *labels = json_object_get(config, "Labels");
	const json_t *timeout = json_object_get(config, "StopTimeout");
	const json_int_t timeout_s =
		json_is_integer(timeout) ? json_integer_value(timeout) : STOP_TIMEOUT_S;

	c->labels = kith_labels_in(labels);
	c->is_one_off = strcasecmp(text_of(labels, "com.docker.compose.oneoff"), "true") == 0;
	copy_name(c->project, sizeof(c->project), text_of(labels, "com.docker.compose.project"));
	c->stop_signal = signal_number(json_object_get(config, "StopSignal"));
	/* A negative timeout means that the engine waits for ever. */
	c->stop_timeout_ms =
		1000 *
		(timeout_s >= 0 && timeout_s < STOP_TIMEOUT_S_MAX ? timeout_s : STOP_TIMEOUT_S_MAX);
}

static void read_network(const json_t *root, struct kith_container *c)
{
	static const char *const keys[] = {"IPAddress", "GlobalIPv6Address"};
	const char *mode = text_of(json_object_get(root, "HostConfig"), "NetworkMode"), *name;
	const json_t *settings = json_object_get(root, "NetworkSettings");
	json_t *networks = json_object_get(settings, "Networks"), *network;

	c->network = (struct kith_container_network){
		.ports = json_incref(json_object_get(settings, "Ports")),
		.networks = json_object(),
		.is_host = strcmp(mode, "host") == 0};
	if (starts_with(mode, "container:"))
		copy_name(c->network_of, sizeof(c->network_of), strchr(mode, ':') + 1);
	json_object_foreach(networks, name, network)
	{
		json_t *addrs = json_array();

		for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
			if (*text_of(network, keys[i]) != '\0')
				json_array_append(addrs, json_object_get(network, keys[i]));
		json_object_set_new(c->network.networks, name, addrs);
	}
}

bool kith_container_read(struct kith_bytes reply, struct kith_container *c)
{
	json_t *root = parse(reply, 0, NULL);
	const char *name = text_of(root, "Name"), *image = text_of(root, "Image");
	const char *runtime = text_of(json_object_get(root, "HostConfig"), "Runtime");

	*c = (struct kith_container){};
	copy_name(c->id, sizeof(c->id), text_of(root, "Id"));
	copy_name(c->name, sizeof(c->name), name + (*name == '/'));
	/* An unreadable image must not pass for none, which has no labels to ignore. */
	copy_name(c->image, sizeof(c->image), image);
	if (c->id[0] == '\0' || c->name[0] == '\0' || strcmp(c->image, image) != 0) {
		json_decref(root);
		return false;
	}
	if (strcmp(image, "sha256:") == 0)
		c->image[0] = '\0';
	c->has_own_kernel = strstr(runtime, "runsc") != NULL || strstr(runtime, "kata") != NULL ||
			    strstr(runtime, "krun") != NULL;
	read_state(json_object_get(root, "State"), c);
	read_config(json_object_get(root, "Config"), c);
	read_network(root, c);
	json_decref(root);
	return true;
}

void kith_container_clear(struct kith_container *c)
{
	json_decref(c->labels);
	json_decref(c->network.ports);
	json_decref(c->network.networks);
	*c = (struct kith_container){};
}

/* Docker's times are in UTC, and so compare as texts. podman's are local. */
static bool has_started_later(const struct kith_container *a, const struct kith_container *b)
{
	return strchr(a->started_at, 'Z') != NULL && strchr(b->started_at, 'Z') != NULL &&
	       strcmp(a->started_at, b->started_at) > 0;
}

void kith_container_borrow_network(struct kith_container *c, const struct kith_container *lender)
{
	json_decref(c->network.ports);
	json_decref(c->network.networks);
	c->network = (struct kith_container_network){
		.ports = json_incref(lender->network.ports),
		.networks = json_incref(lender->network.networks),
		.is_host = lender->network.is_host,
		.is_lost = !lender->network.is_host && has_started_later(lender, c)};
	memcpy(c->network_of, lender->id, sizeof(lender->id));
}

json_t *kith_image_labels_read(struct kith_bytes reply)
{
	json_t *root = parse(reply, 0, NULL), *labels = NULL;

	if (json_is_object(root))
		labels = kith_labels_in(json_object_get(json_object_get(root, "Config"), "Labels"));
	json_decref(root);
	return labels;
}

static enum kith_engine_action action_of(const char *word)
{
	static const char *const ignored[] = {"exec", "attach", "detach",
					      "top",  "resize", "archive-path"};

	for (size_t i = 0; i < sizeof(ignored) / sizeof(*ignored); i++)
		if (starts_with(word, ignored[i]))
			return KITH_ACTION_IGNORED;
	if (strcmp(word, "start") == 0)
		return KITH_ACTION_START;
	return strcmp(word, "kill") == 0 ? KITH_ACTION_KILL : KITH_ACTION_OTHER;
}

struct kith_engine_event kith_engine_event_read(struct kith_bytes line)
{
	json_t *root = parse(line, 0, NULL);
	const json_t *actor = json_object_get(root, "Actor");
	json_t *attributes = json_object_get(actor, "Attributes");
	struct kith_engine_event e = {.action = action_of(text_of(root, "Action")),
				      .signal =
					      signal_number(json_object_get(attributes, "signal")),
				      .has_labels = has_kith_labels(attributes)};

	/* For a change of its networks, Docker names the container in an attribute. */
	if (strcmp(text_of(root, "Type"), "network") == 0)
		copy_name(e.id, sizeof(e.id), text_of(attributes, "container"));
	if (e.id[0] == '\0')
		copy_name(e.id, sizeof(e.id), text_of(actor, "ID"));
	if (e.id[0] == '\0')
		e.action = KITH_ACTION_IGNORED;
	json_decref(root);
	return e;
}

/* Skips blanks, and then `mark` if it follows. Returns whether it did. */
static bool skip(struct kith_bytes *rest, uint8_t mark)
{
	while (rest->len > 0 && rest->p[0] <= ' ')
		*rest = (struct kith_bytes){rest->p + 1, rest->len - 1};
	if (rest->len == 0 || rest->p[0] != mark)
		return false;
	*rest = (struct kith_bytes){rest->p + 1, rest->len - 1};
	return true;
}

/* "Status" is "Up 3 minutes (healthy)"; only its end matters. */
static void report_listed(const json_t *item, kith_listed_f *on_listed, void *ctx)
{
	const char *health = strchr(text_of(item, "Status"), '(');
	char id[KITH_ENGINE_ID_SIZE], status[48];

	copy_name(id, sizeof(id), text_of(item, "Id"));
	snprintf(status, sizeof(status), "%s %s", text_of(item, "State"),
		 health != NULL ? health : "");
	if (id[0] != '\0' && has_kith_labels(json_object_get(item, "Labels")))
		on_listed(ctx, id, status);
}

bool kith_container_list_read(struct kith_bytes reply, kith_listed_f *on_listed, void *ctx)
{
	if (!skip(&reply, '['))
		return false;
	if (skip(&reply, ']'))
		return true;
	do {
		json_error_t end;
		json_t *item = parse(reply, JSON_DISABLE_EOF_CHECK, &end);

		if (item == NULL)
			return false;
		report_listed(item, on_listed, ctx);
		json_decref(item);
		reply = (struct kith_bytes){reply.p + end.position,
					    reply.len - (size_t)end.position};
	} while (skip(&reply, ','));
	return skip(&reply, ']');
}
