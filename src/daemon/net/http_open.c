/* SPDX-License-Identifier: ISC */
/* Where HTTP listens. */
#include "daemon/net/http.h"
#include "daemon/net/local.h"
#include <stdio.h>
#include <string.h>

static void open_local(struct kith_http_sockets *s, const struct kith_conf *c, struct kith_log *log)
{
	struct kith_report why = {0};

	if (!kith_socket_beside(kith_conf_text(c, KITH_OPTION_CONTROL_SOCKET), "http", s->path,
				sizeof s->path))
		return; /* the control socket's path is too long, and refused for that */
	if (kith_local_open(&s->local, s->path, c, &why) != 0 && log != NULL) {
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
	kith_listens_close(&s->tcp);
}
