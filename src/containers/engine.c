/* SPDX-License-Identifier: ISC */
#include "containers/engine.h"
#include "base/check.h"
#include "base/mem.h"
#include "containers/process.h"
#include "program/say.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define DOCKER_SOCKET "/run/docker.sock"
#define PODMAN_SOCKET "/run/podman/podman.sock"
#define VERSION_HEADER "Api-Version:"

/* The list of 10,000 containers fits. */
enum { REPLY_BYTES_MAX = 32 << 20, LINE_BYTES_MAX = 4 << 20, REPLY_MS = 20'000, STATUS_OK = 200 };

/* Returns 0 or an errno value. libcurl would hide that value, and the process at the other end. */
static int test_socket(const char *path, int *pid)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	struct ucred peer = {};
	int fd, error = 0;

	if (strlen(path) >= sizeof(to.sun_path))
		return ENAMETOOLONG;
	memcpy(to.sun_path, path, strlen(path));
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return errno;
	if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) != 0 ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)}) != 0)
		error = errno;
	close(fd);
	*pid = peer.pid;
	return error;
}

static const char *choose_path(const struct kith_engine *e)
{
	if (e->path[0] != '\0' || e->given[0] != '\0')
		return e->path[0] != '\0' ? e->path : e->given;
	if (access(DOCKER_SOCKET, F_OK) == 0)
		return DOCKER_SOCKET;
	return access(PODMAN_SOCKET, F_OK) == 0 || errno == EACCES ? PODMAN_SOCKET : NULL;
}

bool kith_engine_find(struct kith_engine *e, char *why, size_t size)
{
	const char *path = choose_path(e);
	int pid = 0;
	const int error = path != NULL ? test_socket(path, &pid) : ENOENT;

	if (error == 0 && (e->path[0] != '\0' || realpath(path, e->path) != NULL)) {
		e->shares_pids = kith_process_shares_pids(pid);
		e->version[0] = '\0';
		return true;
	}
	if (error == EACCES || error == EPERM)
		snprintf(why, size,
			 "this user may not open %.200s; use sudo, join the socket's group, or "
			 "give a "
			 "rootless engine's socket with --engine",
			 path);
	else if (e->path[0] != '\0')
		snprintf(why, size,
			 "waiting for the engine at %.200s; its running containers stay registered",
			 path);
	else
		snprintf(why, size,
			 "no engine answers at %.200s (%s); run 'systemctl start docker' or "
			 "'systemctl "
			 "start podman.socket', or give another socket with --engine",
			 path != NULL ? path : DOCKER_SOCKET " or " PODMAN_SOCKET, strerror(error));
	return false;
}

static size_t on_header(char *line, size_t, size_t len, void *ctx)
{
	struct kith_engine_request *q = ctx;
	char text[64], number[12];
	long status = 0;

	snprintf(text, sizeof(text), "%.*s", (int)len, line);
	if (strncasecmp(text, VERSION_HEADER, strlen(VERSION_HEADER)) == 0 &&
	    sscanf(text + strlen(VERSION_HEADER), " %11[0-9.]", number) == 1)
		snprintf(q->engine->version, sizeof(q->engine->version), "/v%s", number);
	curl_easy_getinfo(q->easy, CURLINFO_RESPONSE_CODE, &status);
	q->is_open = status == STATUS_OK && (text[0] == '\r' || text[0] == '\n');
	return len;
}

static size_t on_data(char *data, size_t, size_t len, void *ctx)
{
	struct kith_engine_request *q = ctx;
	const uint8_t *end;

	kith_buf_add(&q->body, data, len);
	while (q->on_line != NULL && q->is_open && q->body.len > 0 &&
	       (end = memchr(q->body.p, '\n', q->body.len)) != NULL) {
		q->on_line(q->ctx, (struct kith_bytes){q->body.p, (size_t)(end - q->body.p)});
		kith_buf_skip(&q->body, (size_t)(end - q->body.p) + 1);
	}
	return q->body.bad ? 0 : len;
}

void kith_engine_get(struct kith_engine *e, struct kith_engine_request *q, const char *target)
{
	char url[512];

	KITH_ASSERT(q->easy == NULL);
	snprintf(url, sizeof(url), "http://localhost%s%s", e->version, target);
	kith_buf_init(&q->body, &kith_alloc_libc,
		      q->on_line != NULL ? LINE_BYTES_MAX : REPLY_BYTES_MAX);
	q->engine = e;
	q->is_open = false;
	q->easy = curl_easy_init();
	if (q->easy == NULL ||
	    curl_easy_setopt(q->easy, CURLOPT_UNIX_SOCKET_PATH, e->path) != CURLE_OK ||
	    curl_easy_setopt(q->easy, CURLOPT_URL, url) != CURLE_OK ||
	    curl_easy_setopt(q->easy, CURLOPT_PROXY, "") != CURLE_OK)
		kith_exit_without_memory();
	curl_easy_setopt(q->easy, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(q->easy, CURLOPT_TIMEOUT_MS, q->on_line != NULL ? 0L : (long)REPLY_MS);
	curl_easy_setopt(q->easy, CURLOPT_HEADERFUNCTION, on_header);
	curl_easy_setopt(q->easy, CURLOPT_HEADERDATA, q);
	curl_easy_setopt(q->easy, CURLOPT_WRITEFUNCTION, on_data);
	curl_easy_setopt(q->easy, CURLOPT_WRITEDATA, q);
	curl_easy_setopt(q->easy, CURLOPT_PRIVATE, q);
	if (curl_multi_add_handle(e->multi, q->easy) != CURLM_OK)
		kith_exit_without_memory();
}

static void detach(struct kith_engine_request *q)
{
	curl_multi_remove_handle(q->engine->multi, q->easy);
	curl_easy_cleanup(q->easy);
	q->easy = NULL;
	q->is_open = false;
}

void kith_engine_cancel(struct kith_engine_request *q)
{
	if (q->easy == NULL)
		return;
	detach(q);
	kith_buf_fini(&q->body);
}

void kith_engine_run(struct kith_engine *e)
{
	const struct CURLMsg *message;
	int count;

	if (curl_multi_perform(e->multi, &count) != CURLM_OK)
		kith_exit_without_memory();
	while ((message = curl_multi_info_read(e->multi, &count)) != NULL) {
		struct kith_engine_request *q;
		struct kith_buf body;
		long status = 0;
		char *ctx;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &ctx);
		q = (void *)ctx;
		if (message->data.result == CURLE_OK)
			curl_easy_getinfo(q->easy, CURLINFO_RESPONSE_CODE, &status);
		body = q->body;
		detach(q);
		q->on_done(q->ctx, status, (struct kith_bytes){body.p, body.len});
		kith_buf_fini(&body);
	}
}
