/* SPDX-License-Identifier: ISC */
/*
 * kith-check: asks URLs for kithd (fetch/words.h), many at once. What strangers answer is read by libcurl
 * here, and not in the process that has the keys.
 */
#include "fetch/words.h"
#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { SOCKET = STDIN_FILENO, REDIRECTS_MAX = 3, IDLE_MS = 60000 };

struct fetch {
	uint64_t token;
	struct curl_slist *headers; /* owned */
	char error[CURL_ERROR_SIZE];
	size_t len;
	bool is_full;
	bool lacked_socket;
	char text[KITH_FETCH_TEXT_MAX];
};

/* --- answers --------------------------------------------------------------------------------- */

static void answer(uint64_t token, long status, const char *text, size_t len)
{
	char packet[KITH_FETCH_PACKET_MAX];
	const int head = snprintf(packet, sizeof packet, "%" PRIu64 " %ld ", token, status);

	memcpy(packet + head, text, len);
	if (send(SOCKET, packet, (size_t)head + len, MSG_NOSIGNAL) < 0)
		exit(EXIT_SUCCESS); /* kithd is gone */
}

static void add(struct fetch *f, const char *p, size_t len)
{
	const size_t room = sizeof f->text - f->len;

	f->is_full = len >= room;
	memcpy(f->text + f->len, p, f->is_full ? room : len);
	f->len += f->is_full ? room : len;
}

/* The first line alone, that of the last answer when there are redirects. */
static size_t on_header(char *p, size_t size, size_t count, void *ctx)
{
	static const char begin[] = "HTTP/";
	const size_t len = size * count;
	struct fetch *f = ctx;

	if (len < sizeof begin - 1 || memcmp(p, begin, sizeof begin - 1) != 0)
		return len;
	f->len = 0;
	add(f, p, len);
	while (f->len > 0 && strchr("\r\n ", f->text[f->len - 1]) != NULL)
		f->len--;
	add(f, "\n", 1);
	return len;
}

/* Enough is enough: the rest is not asked for. */
static size_t on_body(char *p, size_t size, size_t count, void *ctx)
{
	struct fetch *f = ctx;

	add(f, p, size * count);
	return f->is_full ? 0 : size * count;
}

/* --- questions ------------------------------------------------------------------------------- */

static curl_socket_t open_socket(void *ctx, curlsocktype purpose, struct curl_sockaddr *to)
{
	const int fd = socket(to->family, to->socktype, to->protocol);
	struct fetch *f = ctx;

	(void)purpose;
	if (fd < 0 && kith_is_shortage(errno))
		f->lacked_socket = true;
	return fd;
}

static bool set_up(CURL *easy, struct fetch *f, const char *url, long timeout_ms, bool is_insecure)
{
	return curl_easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_PRIVATE, f) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, f->error) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_HEADERDATA, f) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_WRITEDATA, f) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, f) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, timeout_ms) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_USERAGENT, "kith-check") == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX) == CURLE_OK &&
	       /* It is asked whether the service takes a client, and not whether it keeps one, */
	       curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L) == CURLE_OK &&
	       /* and the service itself, whatever the environment says. */
	       curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
	       /* libcurl would keep an address for a minute, whatever its TTL. */
	       curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, 0L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
	       /* A look-up that takes too long ends by itself: to wait for it would stop all others. */
	       curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, is_insecure ? 0L : 1L) == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, is_insecure ? 0L : 2L) == CURLE_OK;
}

/* A body of no bytes, where there may be one. */
static bool set_method(CURL *easy, const char *method)
{
	if (strcmp(method, "GET") == 0)
		return true;
	if (strcmp(method, "HEAD") == 0)
		return curl_easy_setopt(easy, CURLOPT_NOBODY, 1L) == CURLE_OK;
	return curl_easy_setopt(easy, CURLOPT_POSTFIELDS, "") == CURLE_OK &&
	       curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, method) == CURLE_OK;
}

static bool set_headers(CURL *easy, struct fetch *f, char *lines)
{
	char *rest = NULL;

	for (char *line = strtok_r(lines, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
		struct curl_slist *longer = curl_slist_append(f->headers, line);

		if (longer == NULL)
			return false;
		f->headers = longer;
	}
	return curl_easy_setopt(easy, CURLOPT_HTTPHEADER, f->headers) == CURLE_OK;
}

static void drop(struct fetch *f, CURL *easy)
{
	curl_easy_cleanup(easy);
	if (f != NULL)
		curl_slist_free_all(f->headers);
	free(f);
}

static void begin(CURLM *multi, char *packet)
{
	static const char said[] = "kith-check is out of memory";
	struct fetch *f = calloc(1, sizeof *f);
	CURL *easy = curl_easy_init();
	long timeout_ms = 0;
	int is_insecure = 0, url = 0;
	char method[16], *end = strchr(packet, '\n');
	uint64_t token = 0;

	if (end != NULL)
		*end++ = '\0';
	if (sscanf(packet, "%" SCNu64 " %ld %d %15s %n", &token, &timeout_ms, &is_insecure, method, &url) ==
		    4 &&
	    end != NULL && f != NULL && easy != NULL &&
	    set_up(easy, f, packet + url, timeout_ms, is_insecure != 0) && set_method(easy, method) &&
	    set_headers(easy, f, end) && curl_multi_add_handle(multi, easy) == CURLM_OK) {
		f->token = token;
		return;
	}
	drop(f, easy);
	answer(token, 0, said, sizeof said - 1);
}

static void end(CURLM *multi, CURL *easy, CURLcode result)
{
	struct fetch *f = NULL;
	char *ctx = NULL;
	long status = 0;

	(void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &ctx);
	(void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
	f = (struct fetch *)(void *)ctx;
	if (result == CURLE_OK || (result == CURLE_WRITE_ERROR && f->is_full)) {
		answer(f->token, status != KITH_FETCH_SKIPPED ? status : 0, f->text, f->len);
	} else if (f->lacked_socket ||
		   (result == CURLE_COULDNT_RESOLVE_HOST && kith_lacks_descriptors())) {
		static const char why[] = "kith-check cannot open a socket";

		answer(f->token, KITH_FETCH_SKIPPED, why, sizeof why - 1);
	} else {
		const char *why = f->error[0] != '\0' ? f->error : curl_easy_strerror(result);

		answer(f->token, 0, why, strlen(why));
	}
	(void)curl_multi_remove_handle(multi, easy);
	drop(f, easy);
}

/* false: kithd closed the socket. */
static bool read_packets(CURLM *multi)
{
	char packet[KITH_FETCH_PACKET_MAX + 1];
	ssize_t n;

	while ((n = recv(SOCKET, packet, sizeof packet - 1, MSG_DONTWAIT)) > 0) {
		packet[n] = '\0';
		begin(multi, packet);
	}
	return n < 0 && (errno == EAGAIN || errno == EINTR);
}

int main(void)
{
	struct curl_waitfd kithd = {.fd = SOCKET, .events = CURL_WAIT_POLLIN};
	CURLM *multi = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? curl_multi_init() : NULL;
	struct CURLMsg *message;
	int running, left;

	/* With CURLOPT_NOSIGNAL libcurl leaves SIGPIPE to the program. */
	(void)signal(SIGPIPE, SIG_IGN);
	if (multi == NULL) {
		fputs("kith-check: cannot initialise libcurl\n", stderr);
		return EXIT_FAILURE;
	}
	while (read_packets(multi) && curl_multi_perform(multi, &running) == CURLM_OK) {
		while ((message = curl_multi_info_read(multi, &left)) != NULL)
			if (message->msg == CURLMSG_DONE)
				end(multi, message->easy_handle, message->data.result);
		if (curl_multi_poll(multi, &kithd, 1, IDLE_MS, NULL) != CURLM_OK)
			break;
	}
	return EXIT_SUCCESS;
}
