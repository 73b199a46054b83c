/* SPDX-License-Identifier: ISC */
#include "front/http/http_page.h"
#include "base/addr.h"
#include "base/check.h"
#include "codec/limits.h"
#include "api/state/absence.h"

#include <stdio.h>
#include <string.h>

/* ccache can miss an edit of these files, unless the source names __TIME__, as this line does. */
static const uint8_t page_html[] = {
#embed "page/page.html"
};
static const uint8_t page_css[] = {
#embed "page/page.css"
};
/* The scripts share one scope. The first makes all strict, and the last starts the page. */
static const uint8_t page_js[] = {
#embed "page/words.js" suffix(,)
#embed "page/elements.js" suffix(,)
#embed "page/ask.js" suffix(,)
#embed "page/layout.js" suffix(,)
#embed "page/map.js" suffix(,)
#embed "page/header.js" suffix(,)
#embed "page/members.js" suffix(,)
#embed "page/services.js" suffix(,)
#embed "page/proxy.js" suffix(,)
#embed "page/changes.js" suffix(,)
#embed "page/trends.js" suffix(,)
#embed "page/survey.js" suffix(,)
#embed "page/focus.js" suffix(,)
#embed "page/page.js"
};

#define FILE_BYTES(name) ((struct kith_bytes){name, sizeof(name)})

static void answer(struct kith_http_call *c, const char *type)
{
	kith_http_answer(c, 200, type);
	kith_http_header(c, "Cache-Control", "no-cache");
	kith_http_header(c, "X-Content-Type-Options", "nosniff");
	kith_http_header(c, "Referrer-Policy", "no-referrer");
	kith_http_header(c, "Content-Security-Policy",
			 "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; "
			 "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'");
}

static void cell(struct kith_buf *out, const char *text)
{
	kith_buf_add(out, "<td>", 4);
	for (; *text != '\0'; text++) {
		if (*text == '<' || *text == '&')
			kith_buf_add(out, *text == '<' ? "&lt;" : "&amp;", *text == '<' ? 4 : 5);
		else
			kith_buf_add(out, text, 1);
	}
}

/* In the columns of the table in page.html; members.js writes them anew. */
static void row(struct kith_buf *out, const struct kith_app *app, const struct kith_member *m)
{
	char addr[KITH_ADDR_TEXT_MAX];

	kith_buf_add(out, "<tr>", 4);
	cell(out, kith_shown_state(app, m));
	cell(out, m->name);
	cell(out, m->zone);
	cell(out, "");
	cell(out, "");
	cell(out, m->addr_count > 0 ? kith_addr_print(kith_directory_addr(m), addr, sizeof(addr)) : "");
	cell(out, "");
}

static void html(struct kith_http_call *c)
{
	static const char mark[] = "<!--members-->";
	const struct kith_directory *d = c->host->directory;
	const struct kith_bytes page = FILE_BYTES(page_html);
	uint32_t count = 0;
	size_t at = 0;
	char more[64];

	while (memcmp(page.p + at, mark, sizeof(mark) - 1) != 0)
		KITH_ASSERT(++at + sizeof(mark) <= page.len);
	answer(c, "text/html; charset=utf-8");
	kith_buf_add(&c->body, page.p, at);
	for (uint32_t i = 0; i < d->member_count; i++) {
		const struct kith_member *m = kith_directory_by_name(d, i);

		if (m->status != KITH_STATUS_LEFT && ++count <= KITH_HTTP_PAGE_ROWS)
			row(&c->body, c->host->app, m);
	}
	if (count > KITH_HTTP_PAGE_ROWS) {
		snprintf(more, sizeof(more), "<tr><td colspan=8>and %u more", count - KITH_HTTP_PAGE_ROWS);
		kith_buf_add(&c->body, more, strlen(more));
	}
	kith_buf_add(&c->body, page.p + at, page.len - at);
}

static void css(struct kith_http_call *c)
{
	answer(c, "text/css; charset=utf-8");
	kith_buf_add(&c->body, page_css, sizeof(page_css));
}

static void js(struct kith_http_call *c)
{
	answer(c, "text/javascript; charset=utf-8");
	kith_buf_add(&c->body, page_js, sizeof(page_js));
}

const struct kith_http_route kith_http_page_routes[] = {
	{KITH_HTTP_GET, "/", false, html, "the status page", .call = NULL},
	{KITH_HTTP_GET, "/page.css", false, css, "the status page's style sheet", .call = NULL},
	{KITH_HTTP_GET, "/page.js", false, js, "the status page's script", .call = NULL},
	{.path = NULL},
};
