/* SPDX-License-Identifier: ISC */
#include "daemon/dev_ports.h"

#include "base/addr.h"
#include "host/sockets.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The file is one line with the three numbers. */
void kith_dev_ports_read(struct kith_dev_ports *p, const char *state)
{
	struct kith_report ignored = {0};
	char path[KITH_PATH_MAX], *text, *at;
	size_t len;

	snprintf(path, sizeof path, "%s/%s", state, KITH_STATE_DEV_PORTS);
	if (kith_file_read(path, 0, &text, &len, &ignored) == KITH_FILE_OK) {
		at = text;
		for (size_t i = 0; i < KITH_DEV_PORTS; i++) {
			const unsigned long port = strtoul(at, &at, 10);

			p->stored[i] = port <= UINT16_MAX ? (uint16_t)port : 0;
		}
		kith_file_free(&text, len);
	}
	kith_report_clear(&ignored);
}

static bool is_free(uint16_t port, int type)
{
	static const uint8_t loopback[] = {127, 0, 0, 1};
	const struct kith_addr a = kith_addr_make(4, loopback, port);
	const int fd = kith_socket_bind(&a, type);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

uint16_t kith_dev_ports_choose(struct kith_dev_ports *p, enum kith_dev_port which)
{
	const uint16_t port = p->stored[which];

	p->is_chosen[which] = true;
	if (port == 0 || !is_free(port, SOCK_STREAM))
		return 0;
	return which == KITH_DEV_HTTP || is_free(port, SOCK_DGRAM) ? port : 0;
}

static void write_ports(const struct kith_daemon *d, const uint16_t ports[KITH_DEV_PORTS])
{
	struct kith_report r = {0};
	char path[KITH_PATH_MAX], text[KITH_PATH_MAX + 128];

	snprintf(text, sizeof text, "%u %u %u\n", ports[KITH_DEV_GOSSIP], ports[KITH_DEV_DNS],
		 ports[KITH_DEV_HTTP]);
	kith_state_path(&d->state, KITH_STATE_DEV_PORTS, path);
	if (kith_file_write(path, 0, text, strlen(text), &r) != KITH_FILE_OK) {
		const char *why = kith_report_text(&r);

		snprintf(text, sizeof text, "%.*s", (int)strcspn(why, "\n"), why);
		kith_log(d->host.log, DEV_PORTS, kith_f_text("why", text));
	}
	kith_report_clear(&r);
}

void kith_dev_ports_store(const struct kith_dev_ports *p, const struct kith_daemon *d)
{
	const struct kith_listens *listens[] = {[KITH_DEV_GOSSIP] = &d->listens,
						[KITH_DEV_DNS] = &d->dns_listens,
						[KITH_DEV_HTTP] = &d->http_sockets.tcp};
	uint16_t ports[KITH_DEV_PORTS];

	for (size_t i = 0; i < KITH_DEV_PORTS; i++) {
		ports[i] = p->is_chosen[i] ? listens[i]->all[0].addr.port : p->stored[i];
		if (p->stored[i] != 0 && ports[i] != p->stored[i])
			kith_log(d->host.log, DEV_PORTS,
				 kith_f_text("why", "another program has the port"),
				 kith_f_number("old", p->stored[i]),
				 kith_f_number("new", ports[i]));
	}
	if (memcmp(ports, p->stored, sizeof ports) != 0)
		write_ports(d, ports);
}
