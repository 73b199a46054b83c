/* SPDX-License-Identifier: ISC */
/* For LD_PRELOAD: refuses sock_diag(7), as a sandbox does. */
#define _GNU_SOURCE 1
#include <errno.h>
#include <linux/netlink.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int domain, int type, int protocol)
{
	if (domain != AF_NETLINK || protocol != NETLINK_SOCK_DIAG)
		return (int)syscall(SYS_socket, domain, type, protocol);
	errno = EPROTONOSUPPORT;
	return -1;
}
