/* SPDX-License-Identifier: ISC */
#include "fetch/request.h"

#include <stdlib.h>
#include <string.h>

/* Returns the text before the separator, and moves *rest behind it, or to the end. */
static char *cut_at(char **rest, const char *separator)
{
	char *start = *rest, *end = strstr(start, separator);

	*rest = end != NULL ? end + strlen(separator) : start + strlen(start);
	if (end != NULL)
		*end = '\0';
	return start;
}

/* Replaces pairs of hexadecimal digits with their bytes. */
static const char *decode(char *text)
{
	size_t len = 0;

	for (const char *p = text; p[0] != '\0' && p[1] != '\0'; p += 2)
		text[len++] = (char)strtoul((const char[]){p[0], p[1], '\0'}, NULL, 16);
	text[len] = '\0';
	return text;
}

static void read_word(char *word, struct kith_fetch_request *r)
{
	static const char name[] = "name=", contains[] = "contains=";

	if (strcmp(word, "grpc") == 0)
		r->kind = KITH_FETCH_GRPC;
	else if (strcmp(word, "handshake") == 0)
		r->kind = KITH_FETCH_HANDSHAKE;
	else if (strcmp(word, "no-redirects") == 0)
		r->ignores_redirects = true;
	else if (strcmp(word, "same-machine") == 0)
		r->stays_on_machine = true;
	else if (strncmp(word, name, sizeof name - 1) == 0)
		r->tls_name = word + sizeof name - 1;
	else if (strncmp(word, contains, sizeof contains - 1) == 0)
		r->contains = decode(word + sizeof contains - 1);
}

bool kith_fetch_request_parse(char *packet, struct kith_fetch_request *r)
{
	char *head = cut_at(&packet, "\n\n");
	char *line = cut_at(&head, "\n");

	*r = (struct kith_fetch_request){
		.tls_name = "", .contains = "", .headers = head, .body = packet};
	r->token = strtoull(cut_at(&line, " "), NULL, 10);
	r->timeout_ms = strtol(cut_at(&line, " "), NULL, 10);
	r->is_insecure = strcmp(cut_at(&line, " "), "1") == 0;
	r->method = cut_at(&line, " ");
	r->url = cut_at(&line, " ");
	while (*line != '\0')
		read_word(cut_at(&line, " "), r);
	return r->timeout_ms > 0 && *r->url != '\0';
}
