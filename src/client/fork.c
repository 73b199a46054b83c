/* SPDX-License-Identifier: ISC */
#include "client/fork.h"

#include "client/client.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { HANDOVER_MS = 1000, HANDOVER_POLL_MS = 10 };

static void verify_session(struct kith_client_session *s)
{
	if (s->is_open && kith_socket_inode(s->x.fd) != s->x.inode)
		s->x.fd = -1;
	if (s->has_former && kith_socket_inode(s->former_fd) != s->former_inode)
		s->former_fd = -1;
}

void kith_fork_verify(struct kith_client *c)
{
	verify_session(&c->inherited);
	if (c->pid == getpid())
		return;
	verify_session(&c->session);
	kith_wake_verify(&c->wake);
	if (kith_socket_inode(c->watch.x.fd) != c->watch.x.inode)
		c->watch.x.fd = -1;
}

/* Only a pidfd tells a zombie from a running process. */
static bool has_ended(pid_t pid)
{
	struct pollfd p = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
	bool is_zombie;

	if (p.fd < 0)
		return kill(pid, 0) != 0 && errno == ESRCH;
	is_zombie = poll(&p, 1, 0) > 0;
	close(p.fd);
	return is_zombie;
}

bool kith_fork_is_orphan(const struct kith_client *c)
{
	return c->inherited.all != NULL && has_ended(c->inherited.pid);
}

static void part(struct kith_client *c)
{
	struct kith_client_session *s = &c->session;

	kith_fork_verify(c);
	c->pid = getpid();
	kith_wake_after_fork(&c->wake);
	kith_client_watch_close(c);
	if (s->all != NULL && s->sid != getsid(0)) {
		kith_session_free(&c->inherited);
		c->inherited = *s;
		*s = (struct kith_client_session){.all = NULL};
	} else if (s->all != NULL && has_ended(s->pid)) {
		snprintf(c->why, sizeof(c->why),
			 "%s ends with the parent process; register it after fork()", s->all->id);
	}
	kith_session_free(s);
}

static void move_registrations(struct kith_client *c)
{
	for (struct kith_registration *o; (o = c->inherited.all) != NULL;) {
		c->inherited.all = o->next;
		o->state = KITH_REGISTRATION_UNSENT;
		o->is_heir = o->is_arriving = !o->is_withdrawn && (c->inherited.has_registered ||
								   c->inherited.has_former);
		o->next = c->session.all;
		c->session.all = o;
	}
	c->session.pid = c->pid;
	c->session.sid = getsid(0);
}

void kith_fork_enter(struct kith_client *c)
{
	if (c->pid != getpid())
		part(c);
	/* The parent never reached kithd, so the daemon's calls must repeat its registrations. */
	if (!c->inherited.has_registered && !c->inherited.has_former && kith_fork_is_orphan(c)) {
		move_registrations(c);
		kith_fork_settle(c);
	}
}

/* kithd needs a moment to notice that the inherited socket is closed. */
static void await_id(struct kith_client *c, struct kith_registration *o, int64_t deadline_ms)
{
	const int64_t until_ms =
		kith_earlier_ms(deadline_ms - KITH_PROMPT_MS, kith_client_until(HANDOVER_MS));

	if (o == NULL || !o->is_arriving || o->is_withdrawn)
		return;
	o->is_arriving = false;
	while (o->state == KITH_REGISTRATION_QUEUED && c->session.pending == KITH_SESSION_IDLE &&
	       kith_now_ms() < until_ms) {
		(void)poll(NULL, 0, HANDOVER_POLL_MS);
		(void)kith_session_sync(c, o, deadline_ms);
	}
}

void kith_fork_take_over(struct kith_client *c, const char *id, int64_t deadline_ms)
{
	if (kith_session_find(&c->inherited, id) != NULL) {
		move_registrations(c);
		kith_client_offer_all(c, deadline_ms);
	}
	await_id(c, kith_session_find(&c->session, id), deadline_ms);
}

/* The child joins the queue for the ids before it closes the socket, so kithd leaves no gap. */
void kith_fork_settle(struct kith_client *c)
{
	struct kith_client_session *old = &c->inherited;

	if (old->all != NULL || old->pid == 0)
		return;
	for (const struct kith_registration *o = c->session.all; o != NULL; o = o->next)
		if (o->is_heir)
			return;
	verify_session(old);
	if (old->is_open && has_ended(old->pid))
		kith_fork_end_socket(old->x.fd);
	kith_session_free(old);
}

/* O_APPEND means nothing to a socket, but all processes that share the socket see the flag. */
void kith_fork_end_socket(int fd)
{
	(void)fcntl(fd, F_SETFL, O_NONBLOCK | O_APPEND);
	(void)shutdown(fd, SHUT_WR);
}

static bool is_lost(const struct kith_exchange *x)
{
	return poll(&(struct pollfd){.fd = x->fd, .events = POLLRDHUP}, 1, 0) > 0 &&
	       kith_socket_inode(x->fd) == x->inode && (fcntl(x->fd, F_GETFL) & O_APPEND) == 0;
}

/* After a second fork, as in musl's daemon(), the leader's child is the first process of the
 * session. */
static bool heads_session(pid_t pid)
{
	const pid_t sid = getsid(0);

	return sid == pid || (getsid(getppid()) != sid && has_ended(sid));
}

/* Only the daemon itself does this, because the services must not end with one of its workers. */
void kith_fork_recover(struct kith_client *c)
{
	const struct kith_client_session *old = &c->inherited;

	if (old->all != NULL && (!old->has_registered || is_lost(&old->x)) &&
	    heads_session(c->pid) && has_ended(old->pid))
		move_registrations(c);
}
