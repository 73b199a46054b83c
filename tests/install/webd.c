/* SPDX-License-Identifier: ISC */
/* A server on port 8080 for images without a C library. It exits with 0 at SIGTERM or SIGWINCH, at
 * once. */
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

static void stop(int number)
{
	(void)number;
	_exit(0);
}

int main(void)
{
	static const char answer[] = "HTTP/1.0 200 OK\r\n\r\n";
	const struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(8080)};
	const int server = socket(AF_INET, SOCK_STREAM, 0);

	(void)signal(SIGTERM, stop);
	(void)signal(SIGWINCH, stop);
	if (bind(server, (const struct sockaddr *)&any, sizeof(any)) != 0 ||
	    listen(server, 64) != 0)
		return 1;
	for (;;) {
		const int client = accept(server, NULL, NULL);
		char request[1024];

		if (read(client, request, sizeof(request)) > 0)
			(void)send(client, answer, sizeof(answer) - 1, MSG_NOSIGNAL);
		close(client);
	}
}
