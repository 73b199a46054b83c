/* SPDX-License-Identifier: ISC */
#include "daemon/program.h"

#include "host/tcp.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

enum { PIDFS_TYPE = 0x50494446 };

/* Finds a unix socket. Returns 0 or an errno. *peer_inode is 0 if it has no peer. */
static int find_socket(uint64_t inode, uint64_t *cookie, uint64_t *peer_inode)
{
	const struct {
		struct nlmsghdr head;
		struct unix_diag_req body;
	} request = {{.nlmsg_len = sizeof(request),
		      .nlmsg_type = SOCK_DIAG_BY_FAMILY,
		      .nlmsg_flags = NLM_F_REQUEST},
		     {.sdiag_family = AF_UNIX,
		      .udiag_ino = (uint32_t)inode,
		      .udiag_show = UDIAG_SHOW_PEER,
		      .udiag_cookie = {UINT32_MAX, UINT32_MAX}}};
	struct {
		struct nlmsghdr head;
		union {
			int error;
			struct unix_diag_msg found;
		};
		struct nlattr first;
		uint32_t value;
	} answer = {.value = 0};
	const int fd =
		socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG);
	int error = 0;

	if (fd < 0)
		return errno;
	if (send(fd, &request, sizeof(request), 0) < 0 || recv(fd, &answer, sizeof(answer), 0) < 0)
		error = errno;
	else if (answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
		error = answer.error < 0 ? -answer.error : ENOENT;
	close(fd);
	if (error == 0) {
		*cookie =
			(uint64_t)answer.found.udiag_cookie[1] << 32 | answer.found.udiag_cookie[0];
		*peer_inode = answer.first.nla_type == UNIX_DIAG_PEER ? answer.value : 0;
	}
	return error;
}

/* Finds a running process. Returns 0 or an errno. The pidfd of a zombie is readable. */
static int find_process(uint32_t pid, uint64_t *inode)
{
	struct pollfd p = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
	struct statfs fs;
	struct stat st;
	bool is_found;

	if (p.fd < 0)
		return errno;
	is_found = fstatfs(p.fd, &fs) == 0 && fs.f_type == PIDFS_TYPE && fstat(p.fd, &st) == 0 &&
		   poll(&p, 1, 0) <= 0;
	close(p.fd);
	if (is_found)
		*inode = st.st_ino;
	return is_found ? 0 : ESRCH;
}

void kith_program_identify(int fd, uint32_t pid, struct kith_program *program)
{
	uint64_t peer_inode = 0, unused;
	struct stat st;

	if (fstat(fd, &st) == 0 && find_socket(st.st_ino, &unused, &peer_inode) == 0 &&
	    peer_inode != 0 && find_socket(peer_inode, &program->socket_cookie, &unused) == 0)
		program->socket_inode = peer_inode;
	else
		(void)find_process(pid, &program->process_inode);
}

bool kith_program_exists(uint32_t pid, const struct kith_program *program)
{
	const bool has_socket = program->socket_inode != 0;
	uint64_t mark = 0, unused;
	const int error = has_socket ? find_socket(program->socket_inode, &mark, &unused)
				     : find_process(pid, &mark);

	if (error != 0)
		return kith_tcp_is_exhausted(error);
	return mark == (has_socket ? program->socket_cookie : program->process_inode);
}
