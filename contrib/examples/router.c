/* SPDX-License-Identifier: ISC */
/* Redirects each HTTP request to the instance of "cache" that owns its path.
 * It listens on loopback; a real server would listen on the address of its host. */
#include <kith/client.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct kith_client_follower *caches;
static int listener;

static void answer(int fd, const char *path)
{
	const struct kith_client_service *s;
	struct kith_client_view *view = NULL;
	char why[512];

	if (kith_client_follower_view(caches, 1000, &view) != 0)
		dprintf(fd, "HTTP/1.0 503 Unknown\r\n\r\n%s\n",
			kith_client_follower_why(caches, why, sizeof(why)));
	else if (kith_client_view_pick(view, path, 1, &s) != 1)
		dprintf(fd, "HTTP/1.0 503 No cache\r\n\r\n");
	else
		dprintf(fd, "HTTP/1.0 307 There\r\nLocation: http://%s%s%s:%u%s\r\n\r\n",
			strchr(s->addrs[0], ':') ? "[" : "", s->addrs[0],
			strchr(s->addrs[0], ':') ? "]" : "", s->port, path);
	kith_client_view_unref(&view);
}

static void *work(void *unused)
{
	for (int fd; (fd = accept(listener, NULL, NULL)) >= 0; close(fd)) {
		char request[4096] = "", path[1024];

		if (read(fd, request, sizeof(request) - 1) > 0 &&
		    sscanf(request, "GET %1023s", path) == 1 && path[0] == '/')
			answer(fd, path);
	}
	return unused;
}

int main(void)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct kith_client_service self = {.name = "router"};
	socklen_t len = sizeof(at);
	struct kith_client *c;
	pthread_t thread;

	signal(SIGPIPE, SIG_IGN);
	listener = socket(AF_INET, SOCK_STREAM, 0);
	if (bind(listener, (struct sockaddr *)&at, len) != 0 || listen(listener, 128) != 0 ||
	    getsockname(listener, (struct sockaddr *)&at, &len) != 0 ||
	    kith_client_follower_start(&caches, NULL, "cache", NULL) != 0 ||
	    kith_client_new(&c, NULL) != 0)
		return 1;
	for (int i = 0; i < 8; i++)
		pthread_create(&thread, NULL, work, NULL);
	self.port = ntohs(at.sin_port);
	while (kith_client_register(c, &self, 1000) != 0) {
		fprintf(stderr, "not registered yet: %s\n", kith_client_why(c));
		sleep(1);
	}
	return pthread_join(thread, NULL);
}
