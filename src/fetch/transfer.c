/* SPDX-License-Identifier: ISC */
#include "fetch/transfer.h"
#include "fetch/grpc.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

enum { REDIRECTS_MAX = 10, LINE_SIZE = 640 /* two host names and a port */ };
enum { HTTP_OK = 200, HTTP_SEE_OTHER = 303 };

#define SET(t, option, value) (curl_easy_setopt((t)->easy, CURLOPT_##option, value) == CURLE_OK)

/* --- responses ------------------------------------------------------------------------------- */

static void add(struct kith_transfer *t, const char *p, size_t len)
{
	const size_t room = sizeof t->text - t->len;

	t->is_full = len >= room;
	memcpy(t->text + t->len, p, t->is_full ? room : len);
	t->len += t->is_full ? room : len;
}

/* Sets the result. Returns false, as no request is under way. */
static bool conclude(struct kith_transfer *t, long status, const char *what, const char *detail)
{
	t->status = status;
	t->len = 0;
	add(t, what, strlen(what));
	add(t, detail, strlen(detail));
	return false;
}

static bool starts_with(const char *line, size_t len, const char *prefix)
{
	return len >= strlen(prefix) && strncasecmp(line, prefix, strlen(prefix)) == 0;
}

/* Copies a header's value, if the line has this name and colon. */
static bool read_header(const char *line, size_t len, const char *name, char *out, size_t size)
{
	size_t at = strlen(name);

	if (!starts_with(line, len, name))
		return false;
	while (at < len && line[at] == ' ')
		at++;
	snprintf(out, size, "%.*s", (int)(len - at), line + at);
	return true;
}

/* Returns NULL unless the response is a redirect to follow. */
static const char *location_of(const struct kith_transfer *t)
{
	struct curl_header *location = NULL;
	long status = 0;

	(void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
	if (t->request.kind != KITH_FETCH_HTTP || t->request.ignores_redirects ||
	    status / 100 != 3 ||
	    curl_easy_header(t->easy, "Location", 0, CURLH_HEADER, -1, &location) != CURLHE_OK)
		return NULL;
	return location->value[strspn(location->value, " \t\r\n")] != '\0' ? location->value : NULL;
}

/* Keeps HTTP's status line, or gRPC's status. libcurl passes trailers here too. */
static size_t on_header(char *p, size_t size, size_t count, void *ctx)
{
	struct kith_transfer *t = ctx;
	size_t len = size * count;
	char number[8];

	while (len > 0 && strchr("\r\n ", p[len - 1]) != NULL)
		len--;
	if (t->request.kind == KITH_FETCH_GRPC) {
		if (read_header(p, len, "grpc-status:", number, sizeof number))
			t->grpc_status = strtol(number, NULL, 10);
		(void)read_header(p, len, "grpc-message:", t->error, sizeof t->error);
	} else if (starts_with(p, len, "HTTP/")) {
		t->len = 0;
		add(t, p, len);
		add(t, "\n", 1);
	} else if (len == 0 && location_of(t) != NULL) {
		return 0; /* the body of a redirect may be slow or broken, and does not matter */
	}
	return size * count;
}

/* Ends the request once the text is full. */
static size_t on_body(char *p, size_t size, size_t count, void *ctx)
{
	struct kith_transfer *t = ctx;

	add(t, p, size * count);
	return t->is_full ? 0 : size * count;
}

static bool conclude_grpc(struct kith_transfer *t, long http_status)
{
	const enum kith_grpc_health health = kith_grpc_read_response((uint8_t *)t->text, t->len);
	char what[96];

	if (t->grpc_status == 0)
		return conclude(t, health == KITH_GRPC_SERVING ? HTTP_OK : 0,
				"gRPC health: ", kith_grpc_health_name(health));
	if (t->grpc_status < 0) {
		snprintf(what, sizeof what, "not a gRPC response: HTTP status %ld", http_status);
		return conclude(t, 0, what, "");
	}
	snprintf(what, sizeof what, "gRPC error %ld%s", t->grpc_status,
		 t->error[0] != '\0' ? ": " : "");
	return conclude(t, 0, what, t->error);
}

/* --- requests -------------------------------------------------------------------------------- */

static curl_socket_t open_socket(void *ctx, curlsocktype purpose, struct curl_sockaddr *to)
{
	const int fd = socket(to->family, to->socktype, to->protocol);
	struct kith_transfer *t = ctx;

	(void)purpose;
	if (fd < 0 && kith_is_shortage(errno))
		t->lacked_socket = true;
	return fd;
}

static bool set_basics(struct kith_transfer *t)
{
	const long left_ms = t->request.timeout_ms - t->elapsed_ms;

	return SET(t, PRIVATE, t) && SET(t, ERRORBUFFER, t->error) &&
	       SET(t, HEADERFUNCTION, on_header) && SET(t, HEADERDATA, t) &&
	       SET(t, WRITEFUNCTION, on_body) && SET(t, WRITEDATA, t) &&
	       SET(t, OPENSOCKETFUNCTION, open_socket) && SET(t, OPENSOCKETDATA, t) &&
	       SET(t, TIMEOUT_MS, left_ms > 0 ? left_ms : 1L) && SET(t, USERAGENT, "kith-check") &&
	       SET(t, PROTOCOLS_STR, "http,https") && SET(t, NOSIGNAL, 1L) &&
	       /* A check tests whether the service accepts a new client, */
	       SET(t, FRESH_CONNECT, 1L) && SET(t, FORBID_REUSE, 1L) &&
	       /* and tests the service itself, whatever the environment says. */
	       SET(t, PROXY, "") &&
	       /* libcurl would keep an address for a minute, whatever its TTL. */
	       SET(t, DNS_CACHE_TIMEOUT, 0L) &&
	       /* Waiting for a slow lookup to end would stop all other checks. */
	       SET(t, QUICK_EXIT, 1L);
}

static bool set_trust(struct kith_transfer *t)
{
	const char *file = getenv("SSL_CERT_FILE");

	if (t->request.is_insecure)
		return SET(t, SSL_VERIFYPEER, 0L) && SET(t, SSL_VERIFYHOST, 0L);
	return file == NULL || *file == '\0' || SET(t, CAINFO, file);
}

static bool append(struct curl_slist **list, const char *line)
{
	struct curl_slist *longer = curl_slist_append(*list, line);

	if (longer != NULL)
		*list = longer;
	return longer != NULL;
}

/* Adds a header, unless the check has set its own. */
static bool add_default_header(struct kith_transfer *t, const char *line)
{
	for (const struct curl_slist *h = t->headers; h != NULL; h = h->next)
		if (strncasecmp(h->data, line, strcspn(line, ":") + 1) == 0)
			return true;
	return append(&t->headers, line);
}

/* A redirect must not carry credentials or the Host header to another server. */
static bool is_withheld(const struct kith_transfer *t, const char *line, size_t len)
{
	if (starts_with(line, len, "Authorization:") || starts_with(line, len, "Cookie:"))
		return t->has_left_origin;
	return t->has_left_host && starts_with(line, len, "Host:");
}

static bool add_headers(struct kith_transfer *t)
{
	char line[KITH_FETCH_REQUEST_MAX];

	for (const char *p = t->request.headers; *p != '\0'; p += *p == '\n') {
		const size_t len = strcspn(p, "\n");

		snprintf(line, sizeof line, "%.*s", (int)len, p);
		if (!is_withheld(t, line, len) && !append(&t->headers, line))
			return false;
		p += len;
	}
	return true;
}

static bool set_http(struct kith_transfer *t)
{
	const struct kith_fetch_request *r = &t->request;

	if (!add_headers(t))
		return false;
	if (strcmp(r->method, "HEAD") == 0)
		return SET(t, NOBODY, 1L);
	if (strcmp(r->method, "GET") == 0 && *r->body == '\0')
		return true;
	/* An empty header keeps libcurl from declaring the body a form. */
	return (*r->body == '\0' || add_default_header(t, "Content-Type:")) &&
	       SET(t, POSTFIELDS, r->body) && SET(t, CUSTOMREQUEST, r->method);
}

static bool set_grpc(struct kith_transfer *t)
{
	uint8_t message[KITH_FETCH_REQUEST_MAX + KITH_GRPC_OVERHEAD];
	const size_t len = kith_grpc_write_request(t->request.body, message);

	return curl_url_set(t->url, CURLUPART_PATH, KITH_GRPC_PATH, 0) == CURLUE_OK &&
	       append(&t->headers, "Content-Type: application/grpc") &&
	       append(&t->headers, "TE: trailers") && SET(t, POSTFIELDSIZE, (long)len) &&
	       SET(t, COPYPOSTFIELDS, message) &&
	       SET(t, HTTP_VERSION, (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
}

static bool set_kind(struct kith_transfer *t)
{
	if (t->request.kind == KITH_FETCH_HANDSHAKE)
		return SET(t, CONNECT_ONLY, 1L) && SET(t, SSL_ENABLE_ALPN, 0L);
	return t->request.kind == KITH_FETCH_GRPC ? set_grpc(t) : set_http(t);
}

/* Copies a part of a URL; "" if it has none. */
static const char *part_of(CURLU *url, CURLUPart part, unsigned flags, char out[LINE_SIZE])
{
	char *text = NULL;

	(void)curl_url_get(url, part, &text, flags);
	snprintf(out, LINE_SIZE, "%s", text != NULL ? text : "");
	curl_free(text);
	return out;
}

/* libcurl takes the server name from the URL. So the name goes there, and the real host becomes the
 * address to connect to, and HTTP's Host header. */
static bool use_tls_name(struct kith_transfer *t, CURLU *url)
{
	char host[LINE_SIZE], port[LINE_SIZE], line[2 * LINE_SIZE + 16];
	const char *name = t->request.tls_name;

	part_of(url, CURLUPART_HOST, 0, host);
	part_of(url, CURLUPART_PORT, 0, port);
	snprintf(line, sizeof line, "Host: %s%s%s", host, *port != '\0' ? ":" : "", port);
	if (t->request.kind == KITH_FETCH_HTTP && !add_default_header(t, line))
		return false;
	snprintf(line, sizeof line, "::%s:", host);
	if (!append(&t->connect_to, line))
		return false;
	snprintf(line, sizeof line, strchr(name, ':') != NULL ? "[%s]" : "%s", name);
	return curl_url_set(url, CURLUPART_HOST, line, 0) == CURLUE_OK &&
	       SET(t, CONNECT_TO, t->connect_to);
}

static bool set_url(struct kith_transfer *t)
{
	CURLU *url = curl_url_dup(t->url);
	char scheme[LINE_SIZE], *text = NULL;
	bool is_set = url != NULL;

	if (is_set && *t->request.tls_name != '\0' &&
	    strcmp(part_of(url, CURLUPART_SCHEME, 0, scheme), "https") == 0)
		is_set = use_tls_name(t, url);
	is_set = is_set && curl_url_get(url, CURLUPART_URL, &text, 0) == CURLUE_OK &&
		 SET(t, URL, text);
	curl_free(text);
	curl_url_cleanup(url);
	return is_set;
}

static void forget_request(struct kith_transfer *t)
{
	curl_easy_cleanup(t->easy);
	curl_slist_free_all(t->headers);
	curl_slist_free_all(t->connect_to);
	t->easy = NULL;
	t->headers = t->connect_to = NULL;
	t->len = 0;
	t->is_full = false;
}

static bool send_request(struct kith_transfer *t, CURLM *multi)
{
	forget_request(t);
	t->easy = curl_easy_init();
	if (t->easy != NULL && set_basics(t) && set_trust(t) && set_kind(t) && set_url(t) &&
	    SET(t, HTTPHEADER, t->headers) && curl_multi_add_handle(multi, t->easy) == CURLM_OK)
		return true;
	return conclude(t, 0, "kith-check is out of memory, or libcurl lacks HTTP/2 or TLS", "");
}

/* --- redirects ------------------------------------------------------------------------------- */

static bool differ(CURLU *a, CURLU *b, CURLUPart part)
{
	char of_a[LINE_SIZE], of_b[LINE_SIZE];

	return strcasecmp(part_of(a, part, CURLU_DEFAULT_PORT, of_a),
			  part_of(b, part, CURLU_DEFAULT_PORT, of_b)) != 0;
}

static CURLUcode copy_part(CURLU *to, CURLU *from, CURLUPart part)
{
	char *text = NULL;
	CURLUcode code = curl_url_get(from, part, &text, 0);

	if (code != CURLUE_OUT_OF_MEMORY)
		code = curl_url_set(to, part, text, 0);
	curl_free(text);
	return code;
}

/* An absolute location lacks the user and password of the first URL. It may bring its own. */
static CURLUcode restore_credentials(struct kith_transfer *t)
{
	char user[LINE_SIZE];
	CURLUcode code;

	if (t->has_left_origin || *part_of(t->url, CURLUPART_USER, 0, user) != '\0')
		return CURLUE_OK;
	code = copy_part(t->url, t->first_url, CURLUPART_USER);
	return code != CURLUE_OK ? code : copy_part(t->url, t->first_url, CURLUPART_PASSWORD);
}

/* Resolves the location against the current URL. */
static CURLUcode move_to(struct kith_transfer *t, const char *location)
{
	const CURLUcode code =
		curl_url_set(t->url, CURLUPART_URL, location, CURLU_URLENCODE | CURLU_ALLOW_SPACE);

	if (code != CURLUE_OK)
		return code;
	t->has_left_host = differ(t->first_url, t->url, CURLUPART_HOST);
	t->has_left_origin = t->has_left_host || differ(t->first_url, t->url, CURLUPART_PORT) ||
			     differ(t->first_url, t->url, CURLUPART_SCHEME);
	return restore_credentials(t);
}

static bool follow(struct kith_transfer *t, CURLM *multi, const char *location)
{
	const CURLUcode code = move_to(t, location);
	curl_off_t elapsed_us = 0;

	if (code != CURLUE_OK)
		return conclude(t, 0, "invalid redirect: ", curl_url_strerror(code));
	if (++t->redirects > REDIRECTS_MAX)
		return conclude(t, 0, "more than 10 redirects", "");
	if (t->status == HTTP_SEE_OTHER && strcmp(t->request.method, "HEAD") != 0) {
		t->request.method = "GET";
		t->request.body = "";
	}
	if (t->has_left_origin)
		t->request.body = "";
	(void)curl_easy_getinfo(t->easy, CURLINFO_TOTAL_TIME_T, &elapsed_us);
	t->elapsed_ms += (long)(elapsed_us / 1000);
	return send_request(t, multi);
}

/* --- the whole ------------------------------------------------------------------------------- */

struct kith_transfer *kith_transfer_new(const char *packet)
{
	const size_t size = strlen(packet) + 1;
	struct kith_transfer *t = calloc(1, sizeof *t + size);

	if (t != NULL)
		memcpy(t->packet, packet, size);
	return t;
}

void kith_transfer_free(struct kith_transfer *t)
{
	forget_request(t);
	curl_url_cleanup(t->url);
	curl_url_cleanup(t->first_url);
	free(t);
}

bool kith_transfer_start(struct kith_transfer *t, CURLM *multi)
{
	CURLUcode code = CURLUE_OUT_OF_MEMORY;

	if (!kith_fetch_request_parse(t->packet, &t->request))
		return conclude(t, 0, "kith-check got a malformed request", "");
	t->grpc_status = -1;
	t->url = curl_url();
	t->first_url = curl_url();
	if (t->url != NULL && t->first_url != NULL)
		code = curl_url_set(t->url, CURLUPART_URL, t->request.url, 0);
	if (code == CURLUE_OK)
		code = curl_url_set(t->first_url, CURLUPART_URL, t->request.url, 0);
	if (code != CURLUE_OK)
		return conclude(t, 0, "invalid URL: ", curl_url_strerror(code));
	return send_request(t, multi);
}

bool kith_transfer_end(struct kith_transfer *t, CURLM *multi, CURLcode code)
{
	const char *location = location_of(t);

	(void)curl_multi_remove_handle(multi, t->easy);
	(void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &t->status);
	if (location != NULL && (code == CURLE_OK || code == CURLE_WRITE_ERROR))
		return follow(t, multi, location);
	if (code != CURLE_OK && !(code == CURLE_WRITE_ERROR && t->is_full)) {
		if (t->lacked_socket ||
		    (code == CURLE_COULDNT_RESOLVE_HOST && kith_lacks_descriptors()))
			return conclude(t, KITH_FETCH_SKIPPED, "kith-check cannot open a socket",
					"");
		return conclude(t, 0, t->error[0] != '\0' ? t->error : curl_easy_strerror(code),
				"");
	}
	if (t->request.kind == KITH_FETCH_HANDSHAKE)
		return conclude(t, HTTP_OK, "connected with TLS", "");
	if (t->request.kind == KITH_FETCH_GRPC)
		return conclude_grpc(t, t->status);
	if (t->status == KITH_FETCH_SKIPPED)
		t->status = 0;
	return false;
}
