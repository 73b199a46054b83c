/* SPDX-License-Identifier: ISC */
#include "daemon/net/http_admit.h"
#include "query/front/http/http.h"

#include <stdio.h>
#include <sys/resource.h>
#include <sys/socket.h>

enum { CONNECTIONS_OF_HOST = 200 }; /* as many as Consul takes */

/* HTTP gets half of the descriptor limit. The rest is for checks, gossip and the control socket. */
static uint32_t connections_max(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur > UINT32_MAX)
		return UINT32_MAX;
	return (uint32_t)(files.rlim_cur / 2);
}

/* Answers without waiting for the request, so that a refused client holds no descriptor. */
static void refuse(int fd, const char *status, const char *message)
{
	char body[200], answer[400];
	const int body_len = snprintf(body, sizeof(body),
				      "{\"v\":1,\"ok\":false,\"error\":{\"code\":\"refused\","
				      "\"message\":\"%s\",\"hint\":\"close idle connections\"}}",
				      message);
	const int len = snprintf(answer, sizeof(answer),
				 "HTTP/1.1 %s\r\nContent-Type: " KITH_HTTP_JSON "\r\n"
				 "Content-Length: %d\r\nConnection: close\r\n\r\n%s",
				 status, body_len, body);

	(void)send(fd, answer, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
}

bool kith_httpd_admit(struct kith_host *host, int fd, const uint32_t open[2], bool is_tcp,
		      uint32_t same_host)
{
	const uint32_t max = connections_max();

	if (same_host >= CONNECTIONS_OF_HOST) {
		host->limits.http_host_connections++;
		refuse(fd, "429 Too Many Requests",
		       "your host already has 200 connections to kithd");
		return false;
	}
	/* TCP and the unix socket each leave an eighth to the other. */
	if (open[is_tcp] >= KITH_HTTPD_CONNECTIONS || open[is_tcp] >= max - max / 8 ||
	    open[0] + open[1] >= max) {
		host->limits.http_connections++;
		refuse(fd, "503 Service Unavailable", "kithd has too many HTTP connections");
		return false;
	}
	return true;
}
