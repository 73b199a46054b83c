/* SPDX-License-Identifier: ISC */
/* Texts and names: the public calls that need no node. */
#include "base/addr.h"
#include "base/err.h"
#include "base/text.h"
#include "core/members/peer.h"
#include <config.h>
#include <kith/kith.h>
#include <string.h>

const char *kith_strerror(int err)
{
	return kith_err_text(err);
}

bool kith_err_is_fatal(int err)
{
	return kith_err_fatal(err);
}

const char *kith_status_name(enum kith_status s)
{
	return kith_peer_status_text(s);
}

const char *kith_service_health_name(enum kith_service_health h)
{
	static const char *const names[KITH_SERVICE_HEALTH_COUNT] = {
#define X(upper, lower, help) [KITH_SERVICE_##upper] = #lower,
		KITH_SERVICE_HEALTHS(X)
#undef X
	};

	return (unsigned)h < KITH_SERVICE_HEALTH_COUNT ? names[h] : "?";
}

const char *kith_event_name(enum kith_event_kind k)
{
	static const char *const names[KITH_EVENT_COUNT] = {
#define X(upper, lower, help) [KITH_EVENT_##upper] = #lower,
		KITH_EVENTS(X)
#undef X
	};

	return (unsigned)k < KITH_EVENT_COUNT ? names[k] : "?";
}

const char *kith_addr_text(const struct kith_addr *a, char *buf, size_t size)
{
	return kith_addr_print(a, buf, size);
}

int kith_addr_parse(const char *text, uint16_t default_port, struct kith_addr *a)
{
	return text == NULL || a == NULL ? KITH_EINVAL : kith_addr_scan(text, default_port, a);
}

const char *kith_version(void)
{
	return PACKAGE_VERSION;
}
