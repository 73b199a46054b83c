/* SPDX-License-Identifier: ISC */
#include "daemon/net/refused.h"

#include "base/mem.h"
#include "codec/out.h"

#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static void answer(struct ev_loop *loop, ev_io *io, int)
{
	struct kith_writer w;
	struct kith_buf out;
	char handshake[512];

	if (!ev_is_active(io))
		return;
	ev_io_stop(loop, io);
	(void)recv(io->fd, handshake, sizeof(handshake), 0); /* unread bytes would cause a reset */
	kith_buf_init(&out, &kith_alloc_libc, sizeof(handshake));
	kith_write_init(&w, &kith_form_msgpack, &out);
	kith_write_map(&w);
	kith_write_key_text(&w, "Error", io->data);
	kith_write_key_u64(&w, "Seq", 1);
	kith_write_end(&w);
	if (kith_write_done(&w))
		(void)send(io->fd, out.p, out.len, MSG_NOSIGNAL);
	kith_buf_fini(&out);
	close(io->fd);
}

void kith_refused_add(struct kith_refused *r, struct ev_loop *loop, int fd, const char *reason)
{
	const unsigned place = r->next++ % KITH_REFUSED_MAX;
	ev_io *io = &r->clients[place].io;

	answer(loop, io, 0);
	snprintf(r->clients[place].reason, sizeof(r->clients[place].reason), "%s", reason);
	ev_io_init(io, answer, fd, EV_READ);
	io->data = r->clients[place].reason;
	ev_io_start(loop, io);
}

void kith_refused_fini(struct kith_refused *r, struct ev_loop *loop)
{
	for (unsigned i = 0; i < KITH_REFUSED_MAX; i++)
		answer(loop, &r->clients[i].io, 0);
}
