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

enum { SOCKET = STDIN_FILENO, IDLE_MS = 60000, TICK_MS = 25 };
/* The rest of a burst waits in the socket, so that the started checks finish in time. */
enum { STARTS_PER_TURN = 8 };

static struct kith_transfer *transfers; /* owned; all that are under way */
static CURLM *multi;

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
	if (!t->is_abandoned)
		answer(t->request.token, t->status, t->text, t->len);
	*t->link = t->next;
	if (t->next != NULL)
		t->next->link = t->link;
	kith_transfer_free(t);
}

static void begin(const char *packet)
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

static void end(CURL *easy, CURLcode result)
{
	char *ctx = NULL;

	(void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &ctx);
	if (!kith_transfer_end((struct kith_transfer *)(void *)ctx, multi, result))
		finish((struct kith_transfer *)(void *)ctx);
}

/* false: kithd closed the socket. */
static bool read_packets(void)
{
	char packet[KITH_FETCH_REQUEST_MAX];

	for (int i = 0; i < STARTS_PER_TURN; i++) {
		const ssize_t n = recv(SOCKET, packet, sizeof packet - 1, MSG_DONTWAIT);

		if (n <= 0)
			return n < 0 && (errno == EAGAIN || errno == EINTR);
		packet[n] = '\0';
		begin(packet);
	}
	return true;
}

/* All time since the last call counts as lag, except the time that kith-check chose to sleep. */
static void watch(int64_t slept_ms)
{
	static int64_t last_ms;
	const int64_t now_ms = kith_transfer_now_ms(), lag_ms = now_ms - last_ms - slept_ms;

	last_ms = now_ms;
	for (struct kith_transfer *t = transfers, *next; t != NULL; t = next) {
		next = t->next;
		if (kith_transfer_watch(t, multi, now_ms, lag_ms))
			continue;
		if (t->is_abandoned)
			answer(t->request.token, t->status, t->text, t->len);
		else
			finish(t);
	}
}

/* Sleeps only briefly during a transfer, so that a pause of the process shows as lag. Returns false
 * when kith-check must end. */
static bool turn(void)
{
	struct curl_waitfd kithd = {.fd = SOCKET, .events = CURL_WAIT_POLLIN};
	const int limit_ms = transfers != NULL ? TICK_MS : IDLE_MS;
	int64_t slept_ms = kith_transfer_now_ms();
	struct CURLMsg *message;
	int running, left;

	if (curl_multi_poll(multi, &kithd, 1, limit_ms, NULL) != CURLM_OK)
		return false;
	slept_ms = kith_transfer_now_ms() - slept_ms;
	if (!read_packets())
		return false;
	watch(slept_ms < limit_ms ? slept_ms : limit_ms);
	if (curl_multi_perform(multi, &running) != CURLM_OK)
		return false;
	watch(0);
	while ((message = curl_multi_info_read(multi, &left)) != NULL)
		if (message->msg == CURLMSG_DONE)
			end(message->easy_handle, message->data.result);
	return true;
}

int main(void)
{
	/* With CURLOPT_NOSIGNAL libcurl leaves SIGPIPE to the program. */
	(void)signal(SIGPIPE, SIG_IGN);
	multi = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? curl_multi_init() : NULL;
	if (multi == NULL) {
		fputs("kith-check: cannot initialise libcurl\n", stderr);
		return EXIT_FAILURE;
	}
	kith_curl_never_queue_lookups(multi);
	while (turn())
		continue;
	/* The transfers stay allocated, because removing one can wait for its lookup. */
	return EXIT_SUCCESS;
}
