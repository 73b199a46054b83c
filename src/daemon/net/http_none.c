/* SPDX-License-Identifier: ISC */
/* The HTTP of a kithd that was built without it: there is quietly none, a wish is refused. */
#include "daemon/net/http.h"
#include <stddef.h>

int kith_httpd_open(struct kith_http_sockets *s, const struct kith_conf *c, struct kith_log *,
		    struct kith_report *r)
{
	*s = (struct kith_http_sockets){.local = -1};
	if (!kith_conf_is_set(c, KITH_OPTION_HTTP_LISTEN))
		return 0;
	kith_conf_blame(c, KITH_OPTION_HTTP_LISTEN, 0, r,
			"this kithd was built without HTTP; remove the setting, or build it with libmicrohttpd");
	return 78;
}

void kith_httpd_close(struct kith_http_sockets *)
{
}

int kith_httpd_start(struct kith_httpd **out, struct kith_host *, const struct kith_http_sockets *,
		     const struct kith_http_host *)
{
	*out = NULL;
	return 0;
}

void kith_httpd_stop(struct kith_httpd **h)
{
	*h = NULL;
}

bool kith_httpd_flush(struct kith_httpd *)
{
	return false;
}

kith_us kith_httpd_deadline(const struct kith_httpd *)
{
	return KITH_NEVER;
}

bool kith_httpd_is_flushed(const struct kith_httpd *)
{
	return true;
}

struct kith_http_counters kith_httpd_counted(const struct kith_httpd *)
{
	return (struct kith_http_counters){0};
}

void (*const kith_httpd_import)(struct kith_request *r) = NULL;

bool kith_httpd_is_built(void)
{
	return false;
}

const char *kith_httpd_version(void)
{
	return "no HTTP";
}
