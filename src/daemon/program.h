/* SPDX-License-Identifier: ISC */
/*
 * daemon/program.h: recognises the client of a session after a restart of kithd.
 *
 * The systemd unit hides other users' entries in /proc, so the start time of a process is out of
 * reach. Two other marks need no privilege:
 * - The client's socket, through sock_diag(7), within kithd's network namespace. It also shows
 *   that a running program has freed its client or called exec.
 * - The inode of the client's pidfd, since Linux 6.9, within and below kithd's pid namespace.
 *   It also serves without the kernel module unix_diag. If such a program frees its client while
 *   kithd is down, the service stays until the process ends.
 */
#ifndef KITH_DAEMON_PROGRAM_H
#define KITH_DAEMON_PROGRAM_H

#include "registry/definition.h"

/* Stores the best available mark of the peer of a unix socket. */
void kith_program_identify(int fd, uint32_t pid, struct kith_program *program);
/* Also returns true if kithd lacks the descriptors or the memory to find out. */
bool kith_program_exists(uint32_t pid, const struct kith_program *program);

#endif
