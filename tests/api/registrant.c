/* SPDX-License-Identifier: ISC */
/* Makes one call for each line "VERB NUMBER" of its input, and prints the result and the reason. */
#include <kith/client.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct kith_client *c;
static int timeout_ms = 20000;

/* Returns the position of the first call that is not KITH_EINVAL, or 0. */
static int misuse(void)
{
	const struct kith_client_pair meta[] = {{"key", NULL}, {NULL, NULL}};
	const struct kith_client_service good = {.name = "web"}, nameless = {.port = 1};
	const struct kith_client_service ill = {.name = "web", .health = 99};
	const struct kith_client_service valueless = {.name = "web", .meta = meta};
	const int results[] = {
		kith_client_register(NULL, &good, 0),
		kith_client_register(c, NULL, 0),
		kith_client_register(c, &nameless, 0),
		kith_client_register(c, &ill, 0),
		kith_client_register(c, &valueless, 0),
		kith_client_register_ttl(c, &good, 99, 0),
		kith_client_deregister(NULL, "web", 0),
		kith_client_deregister(c, NULL, 0),
		kith_client_drain(NULL, NULL, true, NULL, NULL, 0),
		kith_client_drain(c, NULL, true, "two\nlines", NULL, timeout_ms),
		kith_client_report(NULL, &good, true, 0),
		kith_client_report(c, NULL, true, 0),
		kith_client_heartbeat(NULL, "web", good.health, NULL, 0),
		kith_client_heartbeat(c, NULL, good.health, NULL, 0),
		kith_client_heartbeat(c, "web", ill.health, NULL, 0),
		kith_client_send_event(NULL, "deploy", NULL, 0, NULL, NULL, 0),
		kith_client_send_event(c, NULL, NULL, 0, NULL, NULL, 0),
		kith_client_send_event(c, "deploy", NULL, 1, NULL, NULL, 0),
	};

	for (size_t i = 0; i < sizeof(results) / sizeof(*results); i++)
		if (results[i] != KITH_EINVAL)
			return (int)i + 1;
	return 0;
}

/* Like daemon(), but the parent frees its client. */
static int detach(void)
{
	if (fork() == 0)
		return setsid() < 0;
	kith_client_free(&c);
	_exit(0);
}

static int run(const char *verb, int number)
{
	static const char payload[2000] = "payload";
	const struct kith_client_service web = {.name = "web", .port = (uint16_t)number};
	const struct kith_client_answer *answer;

	if (strcmp(verb, "register") == 0)
		return kith_client_register(c, &web, timeout_ms);
	if (strcmp(verb, "ttl") == 0)
		return kith_client_register_ttl(c, &web, number, timeout_ms);
	if (strcmp(verb, "beat") == 0)
		return kith_client_heartbeat(c, "web",
					     number ? KITH_SERVICE_CRITICAL : KITH_SERVICE_PASSING,
					     "a note", timeout_ms);
	if (strcmp(verb, "deregister") == 0)
		return kith_client_deregister(c, "web", timeout_ms);
	if (strcmp(verb, "drain") == 0)
		return kith_client_drain(c, "web", number, NULL, NULL, timeout_ms);
	if (strcmp(verb, "keyed-drain") == 0)
		return kith_client_drain(c, "web", number, NULL, number ? "on" : "off", timeout_ms);
	if (strcmp(verb, "event") == 0)
		return kith_client_send_event(c, "deploy", payload, (size_t)number, NULL, NULL,
					      timeout_ms);
	if (strcmp(verb, "look") == 0)
		return kith_client_services(c, "web", timeout_ms, &answer);
	if (strcmp(verb, "misuse") == 0)
		return misuse();
	if (strcmp(verb, "free") == 0) {
		kith_client_free(&c);
		return kith_client_new(&c, NULL);
	}
	if (strcmp(verb, "timeout") == 0)
		timeout_ms = number;
	if (strcmp(verb, "fork") == 0 && fork() == 0)
		_exit(pause());
	if (strcmp(verb, "refork") == 0 && fork() > 0)
		_exit(0);
	if (strcmp(verb, "daemon") == 0)
		return daemon(1, 1);
	if (strcmp(verb, "detach") == 0)
		return detach();
	return 0;
}

int main(void)
{
	char line[80];

	if (kith_client_new(&c, NULL) != 0)
		return 1;
	while (fgets(line, sizeof(line), stdin) != NULL) {
		const size_t len = strcspn(line, " ");
		const int number = (int)strtol(line + len, NULL, 10);
		int rc;

		line[len] = '\0';
		rc = run(line, number);
		if (rc == 0)
			puts("ok");
		else
			printf("%d %s\n", rc, kith_client_why(c));
		fflush(stdout);
	}
	kith_client_free(&c);
	return 0;
}
