/* SPDX-License-Identifier: ISC */
/*
 * kith-check: asks URLs for kithd (fetch/words.h), many at once. What strangers answer is read by libcurl
 * here, and not in the process that has the keys.
 */
#include "fetch/transfer.h"
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum { SOCKET = STDIN_FILENO, IDLE_MS = 60000 };

static struct kith_transfer *transfers; /* owned; all that are under way */

static void answer(uint64_t token, long status, const char *text, size_t len)
{
	char packet[KITH_FETCH_PACKET_MAX];
	const int head = snprintf(packet, sizeof packet, "%" PRIu64 " %ld ", token, status);

	memcpy(packet + head, text, len);
	if (send(SOCKET, packet, (size_t)head + len, MSG_NOSIGNAL) < 0)
		(void)shutdown(SOCKET, SHUT_RDWR); /* kithd is gone; this ends the main loop */
}

static void keep(struct kith_transfer *t)
{
	t->next = transfers;
	t->link = &transfers;
	if (t->next != NULL)
		t->next->link = &t->next;
	transfers = t;
}

static void finish(struct kith_transfer *t)
{
	answer(t->request.token, t->status, t->text, t->len);
	*t->link = t->next;
	if (t->next != NULL)
		t->next->link = t->link;
	kith_transfer_free(t);
}

static void begin(CURLM *multi, const char *packet)
{
	static const char said[] = "kith-check is out of memory";
	struct kith_transfer *t = kith_transfer_new(packet);

	if (t == NULL) {
		answer(strtoull(packet, NULL, 10), KITH_FETCH_SKIPPED, said, sizeof said - 1);
		return;
	}
	keep(t);
	if (!kith_transfer_start(t, multi))
		finish(t);
}

static void end(CURLM *multi, CURL *easy, CURLcode result)
{
	char *ctx = NULL;

	(void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &ctx);
	if (!kith_transfer_end((struct kith_transfer *)(void *)ctx, multi, result))
		finish((struct kith_transfer *)(void *)ctx);
}

/* false: kithd closed the socket. */
static bool read_packets(CURLM *multi)
{
	char packet[KITH_FETCH_REQUEST_MAX];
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
	for (struct kith_transfer *t = transfers, *next; t != NULL; t = next) {
		next = t->next;
		(void)curl_multi_remove_handle(multi, t->easy);
		kith_transfer_free(t);
	}
	(void)curl_multi_cleanup(multi);
	curl_global_cleanup();
	return EXIT_SUCCESS;
}
