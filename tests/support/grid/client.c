/* SPDX-License-Identifier: ISC */
/* An application beside kithd. It reads lines of "CALL SERVICE", and answers each with one line of
 * addresses. The calls are "resolve", for getaddrinfo(), and "services" and "pick" of libkith-client. */
#include <kith/client.h>
#include <netdb.h>
#include <nss.h>
#include <stdio.h>
#include <string.h>

enum { KEYS = 32, DRAWS = 8, PATIENCE_MS = 20000 };

static void resolve(const char *service)
{
	char name[128], text[NI_MAXHOST];
	struct addrinfo *all;

	snprintf(name, sizeof name, "%s.service.kith.internal", service);
	if (getaddrinfo(name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &all) != 0)
		return;
	for (const struct addrinfo *a = all; a != NULL; a = a->ai_next)
		if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof text, NULL, 0,
				NI_NUMERICHOST) == 0)
			printf("%s ", text);
	freeaddrinfo(all);
}

/* The draw of the first address decides which IPv6 addresses a list omits. */
static void resolve_all(const char *service)
{
	for (int i = 0; i < DRAWS; i++)
		resolve(service);
}

static void print(const struct kith_client_answer *answer)
{
	for (size_t i = 0; i < answer->count; i++) {
		for (const char *const *a = answer->services[i].addrs; *a != NULL; a++)
			printf("%s,", *a);
		printf("%u ", (unsigned)answer->services[i].port);
	}
}

static void pick(struct kith_client *client, const char *service)
{
	const struct kith_client_answer *answer;

	for (int i = 0; i < KEYS; i++)
		if (kith_client_pick(client, service, (char[]){(char)('0' + i), '\0'}, 1,
				     PATIENCE_MS, &answer) >= 0)
			print(answer);
}

int main(void)
{
	const struct kith_client_answer *answer;
	struct kith_client *client;
	char call[16], service[64];

	if (__nss_configure_lookup("hosts", "kith") != 0 || kith_client_new(&client, NULL) != 0)
		return 1;
	while (scanf("%15s %63s", call, service) == 2) {
		if (strcmp(call, "resolve") == 0)
			resolve_all(service);
		else if (strcmp(call, "pick") == 0)
			pick(client, service);
		else if (kith_client_services(client, service, PATIENCE_MS, &answer) >= 0)
			print(answer);
		puts("");
		fflush(stdout);
	}
	kith_client_free(&client);
	return 0;
}
