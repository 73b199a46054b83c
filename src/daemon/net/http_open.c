/* SPDX-License-Identifier: ISC */
/* Where HTTP listens. */
#include "daemon/net/http.h"
#include "daemon/net/held.h"
#include "daemon/net/local.h"
#include "front/consul/consul.h"
#include <errno.h>
#include <microhttpd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Every user may connect, because kithd checks the groups of each client. Without any grant, this removes
 * the socket of an earlier configuration. Returns false with a message in `why`. */
static bool open_app(struct kith_http_sockets *s, const struct kith_conf *c, struct kith_report *why)
{
	struct stat st;

	if (!kith_grants_read(&s->grants, c)) {
		kith_held_discard_unix(s->app_path);
		if (lstat(s->app_path, &st) == 0 && S_ISSOCK(st.st_mode) && st.st_uid == geteuid() &&
		    kith_local_refuses(s->app_path))
			(void)unlink(s->app_path);
		return true;
	}
	s->has_app = kith_local_open(&s->app, s->app_path, c, why) == 0;
	if (!s->has_app || kith_held_is_activated(s->app) || chmod(s->app_path, 0666) == 0)
		return s->has_app;
	kith_report_add(why, s->app_path, 0, "cannot open the socket to all users: %s; remove it",
			strerror(errno));
	return false;
}

static void open_local(struct kith_http_sockets *s, const struct kith_conf *c, struct kith_log *log)
{
	const char *control = kith_conf_text(c, KITH_OPTION_CONTROL_SOCKET);
	struct kith_report why = {0};
	bool is_complete = false;

	if (!kith_socket_beside(control, "http", s->path, sizeof s->path) ||
	    !kith_socket_beside(control, "page", s->page_path, sizeof s->page_path) ||
	    !kith_socket_beside(control, "http-app", s->app_path, sizeof s->app_path))
		return; /* the control socket's path is too long, and refused for that */
	if (kith_local_open(&s->local, s->path, c, &why) == 0) {
		s->has_page = kith_local_open(&s->page, s->page_path, c, &why) == 0;
		is_complete = open_app(s, c, &why) && s->has_page;
	}
	if (!is_complete && log != NULL) {
		char text[512];

		snprintf(text, sizeof text, "%.*s", (int)strcspn(kith_report_text(&why), "\n"),
			 kith_report_text(&why));
		kith_log(log, HTTP_OFF, kith_f_text("why", text));
	}
	kith_report_clear(&why);
}

int kith_httpd_open(struct kith_http_sockets *s, const struct kith_conf *c, struct kith_log *log,
		    struct kith_report *r)
{
	int code;

	*s = (struct kith_http_sockets){.local = -1};
	code = kith_listens_open(&s->tcp, c, KITH_OPTION_HTTP_LISTEN, log, r);
	if (code == 0)
		open_local(s, c, log);
	return code;
}

void kith_httpd_close(struct kith_http_sockets *s)
{
	kith_local_close(&s->local, s->path);
	if (s->has_app)
		kith_local_close(&s->app, s->app_path);
	if (s->has_page)
		kith_local_close(&s->page, s->page_path);
	kith_listens_close(&s->tcp);
}

void (*const kith_httpd_import)(struct kith_request *r) = kith_consul_import;

bool kith_httpd_is_built(void)
{
	return true;
}

const char *kith_httpd_version(void)
{
	static char text[32]; /* as long as the process */

	snprintf(text, sizeof text, "libmicrohttpd %s", MHD_get_version());
	return text;
}
