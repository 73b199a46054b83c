/* SPDX-License-Identifier: ISC */
/* A library for LD_PRELOAD that gives each socket the CALL_MARK of judge.py. */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int domain, int type, int protocol)
{
	const int fd = (int)syscall(SYS_socket, domain, type, protocol), mark = 1;

	if (fd >= 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_MARK, &mark, sizeof(mark));
	return fd;
}
