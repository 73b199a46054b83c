/* SPDX-License-Identifier: ISC */
#include "daemon/config/forwards.h"
#include "base/addr.h"

#include <strings.h>

enum { PORT_DNS = 53 };

static struct kith_addr addr_of(const struct kith_conf *c, enum kith_option_id id, size_t i)
{
	return kith_option_addr(&kith_options[id], kith_conf_item(c, id, i));
}

void kith_forwards_read(struct kith_forwards *f, const struct kith_conf *c)
{
	*f = (struct kith_forwards){.named_count = kith_conf_count(c, KITH_OPTION_DNS_FORWARD),
				    .listener_count = kith_conf_count(c, KITH_OPTION_DNS_LISTEN)};
	for (size_t i = 0; i < f->listener_count; i++)
		f->listeners[i] = addr_of(c, KITH_OPTION_DNS_LISTEN, i);
	for (size_t i = 0; i < f->named_count; i++) {
		if (strcasecmp(kith_conf_item(c, KITH_OPTION_DNS_FORWARD, i),
			       KITH_FORWARD_SYSTEM) == 0)
			f->follows_system = true;
		else
			f->named[i] = addr_of(c, KITH_OPTION_DNS_FORWARD, i);
	}
}

/* Another address of this host behind a wildcard shows at run time, when kithd's probe comes back. */
static bool is_own_listener(const struct kith_forwards *f, const struct kith_addr *server)
{
	for (const struct kith_addr *own = f->listeners; own < f->listeners + f->listener_count;
	     own++)
		if (kith_addr_eq(own, server) ||
		    (kith_addr_is_unspecified(own) && kith_addr_is_loopback(server) &&
		     own->port == server->port && own->family >= server->family))
			return true;
	return false;
}

/* Skips a server with a scope, such as fe80::1%eth0, which struct kith_addr cannot hold. */
static size_t add_system(const struct kith_forwards *f, FILE *resolv_conf,
			 struct kith_addr *servers, size_t count)
{
	char line[256], text[KITH_ADDR_TEXT_MAX + 8];
	struct kith_addr a;

	while (count < KITH_DNS_FORWARD_MAX && fgets(line, sizeof(line), resolv_conf) != NULL)
		if (sscanf(line, "nameserver%*[ \t]%63[^ \t\r\n#;]", text) == 1 &&
		    kith_addr_scan(text, PORT_DNS, &a) == 0 && !kith_addr_is_unspecified(&a) &&
		    !is_own_listener(f, &a) && !kith_addr_is_among(&a, servers, count))
			servers[count++] = a;
	return count;
}

size_t kith_forwards_list(const struct kith_forwards *f, FILE *resolv_conf,
			  struct kith_addr servers[KITH_DNS_FORWARD_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < f->named_count && count < KITH_DNS_FORWARD_MAX; i++) {
		if (f->named[i].family != 0)
			servers[count++] = f->named[i];
		else if (resolv_conf != NULL)
			count = add_system(f, resolv_conf, servers, count);
	}
	return count;
}

void kith_forwards_check(const struct kith_conf *c, struct kith_report *r)
{
	struct kith_forwards f;

	kith_forwards_read(&f, c);
	for (size_t i = 0; i < f.named_count; i++)
		if (f.named[i].family != 0 && is_own_listener(&f, &f.named[i]))
			kith_conf_blame(c, KITH_OPTION_DNS_FORWARD, i, r,
					"'%s' is kithd's own dns.listen; name another server",
					kith_conf_item(c, KITH_OPTION_DNS_FORWARD, i));
}

void kith_forwards_serve_bridges(struct kith_conf *c, struct kith_addr listener)
{
	char text[KITH_ADDR_TEXT_MAX];
	struct kith_forwards f;

	if (listener.family == 0)
		return;
	kith_forwards_read(&f, c);
	if (!kith_addr_is_among(&listener, f.listeners, f.listener_count))
		kith_conf_extend(c, KITH_OPTION_DNS_LISTEN,
				 kith_addr_print(&listener, text, sizeof(text)),
				 "kithd-bridges.socket");
	kith_conf_preset(c, KITH_OPTION_DNS_FORWARD, KITH_FORWARD_SYSTEM);
}
