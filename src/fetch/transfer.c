/* SPDX-License-Identifier: ISC */
#include "fetch/transfer.h"
#include "fetch/grpc.h"
#include "fetch/machine.h"
#include "fetch/tls.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>

enum { REDIRECTS_MAX = 10, LINE_SIZE = 640 /* two host names and a port */ };
enum { HTTP_OK = 200, HTTP_SEE_OTHER = 303 };
enum { BODY_WAIT_MS = 1000, BODY_BYTES_MAX = 16 << 20, DAY_S = 86400 };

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

/* Returns a copy of a header's value, or NULL unless the line has this name and colon. */
static char *value_of(const char *line, size_t len, const char *name)
{
	size_t at = strlen(name);

	if (!starts_with(line, len, name))
		return NULL;
	while (at < len && (line[at] == ' ' || line[at] == '\t'))
		at++;
	return strndup(line + at, len - at);
}

static bool is_redirect(const struct kith_transfer *t)
{
	return t->head_ms != 0 && t->status / 100 == 3 && !t->request.ignores_redirects &&
	       t->location != NULL && *t->location != '\0';
}

static void read_grpc_header(struct kith_transfer *t, const char *line, size_t len)
{
	char *status = value_of(line, len, "grpc-status:");
	char *message = value_of(line, len, "grpc-message:");

	if (status != NULL)
		t->grpc_status = strtol(status, NULL, 10);
	if (message != NULL)
		kith_grpc_decode_message(message, t->error, sizeof t->error);
	free(status);
	free(message);
}

/* Keeps the status line and the location. An interim response (1xx) is followed by another. */
static void read_http_header(struct kith_transfer *t, const char *line, size_t len)
{
	(void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &t->status);
	t->has_coding |= starts_with(line, len, "Content-Encoding:");
	if (starts_with(line, len, "HTTP/")) {
		t->len = 0;
		add(t, line, len);
		add(t, "\n", 1);
	} else if (t->status >= HTTP_OK && len == 0) {
		t->head_ms = kith_transfer_now_ms();
	} else if (t->status >= HTTP_OK && t->location == NULL) {
		t->location = value_of(line, len, "Location:");
	}
}

/* libcurl passes trailers here too. */
static size_t on_header(char *p, size_t size, size_t count, void *ctx)
{
	struct kith_transfer *t = ctx;
	size_t len = size * count;

	while (len > 0 && strchr("\r\n\t ", p[len - 1]) != NULL)
		len--;
	if (t->request.kind == KITH_FETCH_GRPC)
		read_grpc_header(t, p, len);
	else if (t->head_ms == 0)
		read_http_header(t, p, len);
	return size * count;
}

/* Reads on when the text is full, because a server logs an error if its client hangs up early. */
static size_t on_body(char *p, size_t size, size_t count, void *ctx)
{
	struct kith_transfer *t = ctx;

	add(t, p, size * count);
	kith_search_feed(&t->search, p, size * count);
	t->body_bytes += size * count;
	if (t->request.kind == KITH_FETCH_GRPC ? t->is_full : t->body_bytes > BODY_BYTES_MAX)
		return 0;
	return size * count;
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
	snprintf(what, sizeof what, "gRPC error %ld: ", t->grpc_status);
	return conclude(t, 0, what,
			t->error[0] != '\0' ? t->error : kith_grpc_status_name(t->grpc_status));
}

static bool has_fallen_behind(const struct kith_transfer *t)
{
	return t->lost_ms > t->request.timeout_ms / 4;
}

/* A request without a response counts against the service, unless kith-check may be the cause. */
static bool conclude_failure(struct kith_transfer *t, CURLcode code, const char *detail)
{
	const bool needed_file = code == CURLE_COULDNT_RESOLVE_HOST ||
				 code == CURLE_SSL_CACERT_BADFILE ||
				 code == CURLE_PEER_FAILED_VERIFICATION;
	const bool is_refused =
		code == CURLE_COULDNT_CONNECT || code == CURLE_PEER_FAILED_VERIFICATION;
	long error = 0;

	if (t->lacked_socket || (needed_file && kith_lacks_descriptors()))
		return conclude(t, KITH_FETCH_SKIPPED, "kith-check cannot open a socket", "");
	if (t->refused_machine && code == CURLE_COULDNT_CONNECT)
		return conclude(t, 0, "redirected to another machine", "");
	if (!is_refused && has_fallen_behind(t))
		return conclude(t, KITH_FETCH_SKIPPED, "kith-check fell behind", "");
	if (code == CURLE_COULDNT_CONNECT && t->redirects == 0)
		(void)curl_easy_getinfo(t->easy, CURLINFO_OS_ERRNO, &error);
	return conclude(t, error == ECONNREFUSED ? KITH_FETCH_REFUSED : 0,
			t->error[0] != '\0' ? t->error : curl_easy_strerror(code), detail);
}

/* --- requests -------------------------------------------------------------------------------- */

static curl_socket_t open_socket(void *ctx, curlsocktype, struct curl_sockaddr *to)
{
	struct kith_transfer *t = ctx;
	int fd;

	if (t->is_abandoned)
		return CURL_SOCKET_BAD;
	t->is_resolved = true;
	if (t->redirects == 0)
		memcpy(&t->first_peer, &to->addr, to->addrlen);
	if (t->request.stays_on_machine && t->has_left_host &&
	    !kith_is_same_machine((struct sockaddr *)&t->first_peer, &to->addr)) {
		t->refused_machine = true;
		return CURL_SOCKET_BAD;
	}
	fd = socket(to->family, to->socktype, to->protocol);
	if (fd < 0 && kith_is_shortage(errno))
		t->lacked_socket = true;
	return fd;
}

static bool set_basics(struct kith_transfer *t)
{
	const long left_ms = t->request.timeout_ms - (long)(kith_transfer_now_ms() - t->started_ms);

	return SET(t, PRIVATE, t) && SET(t, ERRORBUFFER, t->error) &&
	       SET(t, HEADERFUNCTION, on_header) && SET(t, HEADERDATA, t) &&
	       SET(t, WRITEFUNCTION, on_body) && SET(t, WRITEDATA, t) &&
	       SET(t, OPENSOCKETFUNCTION, open_socket) && SET(t, OPENSOCKETDATA, t) &&
	       SET(t, TIMEOUT_MS, left_ms > 0 ? left_ms : 1L) && SET(t, USERAGENT, "kith-check") &&
	       kith_curl_allow_only_http(t->easy) && SET(t, NOSIGNAL, 1L) &&
	       /* A check tests whether the service accepts a new client, */
	       SET(t, FRESH_CONNECT, 1L) && SET(t, FORBID_REUSE, 1L) &&
	       /* and tests the service itself, whatever the environment says. */
	       SET(t, PROXY, "") &&
	       /* libcurl would keep an address for a minute, whatever its TTL. */
	       SET(t, DNS_CACHE_TIMEOUT, 0L) &&
	       /* Waiting for a slow lookup to end would stop all other checks. */
	       kith_curl_never_await_lookup(t->easy);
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

/* Any header may be a credential, so none follows a redirect to another host. As in curl, the two
 * that always are one stay with their port and scheme too. */
static bool is_withheld(const struct kith_transfer *t, const char *line, size_t len)
{
	if (starts_with(line, len, "Authorization:") || starts_with(line, len, "Cookie:"))
		return t->has_left_origin;
	return t->has_left_host;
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

	/* RFC 9112, section 9.3, requires this header of a client that keeps no connection. */
	if (!add_headers(t) || !add_default_header(t, "Connection: close"))
		return false;
	if (*r->contains != '\0' && (!add_default_header(t, "Accept-Encoding: identity") ||
				     (t->decodes && !SET(t, ACCEPT_ENCODING, ""))))
		return false;
	if (strcmp(r->method, "HEAD") == 0)
		return SET(t, NOBODY, 1L);
	if (strcmp(r->method, "GET") == 0 && *r->body == '\0')
		return true;
	/* An empty header keeps libcurl from declaring the body a form. */
	return add_default_header(t, "Content-Type:") && SET(t, POSTFIELDS, r->body) &&
	       SET(t, CUSTOMREQUEST, r->method);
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

static bool uses_tls(const struct kith_transfer *t)
{
	char scheme[LINE_SIZE];

	return strcmp(part_of(t->url, CURLUPART_SCHEME, 0, scheme), "https") == 0;
}

static bool set_url(struct kith_transfer *t)
{
	CURLU *url = curl_url_dup(t->url);
	char *text = NULL;
	bool is_set = url != NULL;

	if (is_set && *t->request.tls_name != '\0' && uses_tls(t))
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
	free(t->location);
	t->location = NULL;
	t->easy = NULL;
	t->headers = t->connect_to = NULL;
	t->len = t->body_bytes = 0;
	t->search = (struct kith_body_search){.text = t->request.contains};
	t->head_ms = 0;
	t->is_full = t->is_resolved = t->refused_machine = t->has_coding = false;
}

static bool send_request(struct kith_transfer *t, CURLM *multi)
{
	const bool is_verified = uses_tls(t) && !t->request.is_insecure;
	const char *bad_file = is_verified ? kith_tls_refresh_trust(kith_transfer_now_ms()) : NULL;

	forget_request(t);
	if (bad_file != NULL) {
		snprintf(t->error, sizeof t->error, "cannot load the trusted certificates from ");
		return conclude_failure(t, CURLE_SSL_CACERT_BADFILE, bad_file);
	}
	t->easy = curl_easy_init();
	if (t->easy != NULL && set_basics(t) && set_kind(t) && set_url(t) &&
	    (!uses_tls(t) || kith_tls_configure(t->easy, &t->request)) &&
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

static bool follow(struct kith_transfer *t, CURLM *multi)
{
	const CURLUcode code = move_to(t, t->location);

	if (code != CURLUE_OK)
		return conclude(t, 0, "invalid redirect: ", kith_curl_url_error(code));
	if (++t->redirects > REDIRECTS_MAX)
		return conclude(t, 0, "more than 10 redirects", "");
	if (t->status == HTTP_SEE_OTHER && strcmp(t->request.method, "HEAD") != 0) {
		t->request.method = "GET";
		t->request.body = "";
	}
	if (t->has_left_origin)
		t->request.body = "";
	return send_request(t, multi);
}

/* --- the whole ------------------------------------------------------------------------------- */

int64_t kith_transfer_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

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
	t->started_ms = kith_transfer_now_ms();
	t->grpc_status = -1;
	t->url = curl_url();
	t->first_url = curl_url();
	if (t->url != NULL && t->first_url != NULL)
		code = curl_url_set(t->url, CURLUPART_URL, t->request.url, 0);
	if (code == CURLUE_OK)
		code = curl_url_set(t->first_url, CURLUPART_URL, t->request.url, 0);
	if (code != CURLUE_OK)
		return conclude(t, 0, "invalid URL: ", kith_curl_url_error(code));
	return send_request(t, multi);
}

bool kith_transfer_end(struct kith_transfer *t, CURLM *multi, CURLcode code)
{
	(void)curl_multi_remove_handle(multi, t->easy);
	(void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &t->status);
	if (is_redirect(t))
		return follow(t, multi);
	/* Only a second request decodes, because some servers label a plain body wrongly. */
	if (t->has_coding && !t->decodes && !kith_search_is_found(&t->search) &&
	    code != CURLE_OPERATION_TIMEDOUT) {
		t->decodes = true;
		return send_request(t, multi);
	}
	if (code == CURLE_OPERATION_TIMEDOUT && !kith_search_is_over(&t->search) &&
	    has_fallen_behind(t))
		return conclude_failure(t, code, "");
	if (t->request.kind == KITH_FETCH_GRPC &&
	    (code == CURLE_GOT_NOTHING || code == CURLE_HTTP2))
		return conclude_failure(t, code, " (does the port serve gRPC?)");
	/* The status of an HTTP response and the search decide, whatever happens to the body. */
	if (code != CURLE_OK && t->head_ms == 0 && !(code == CURLE_WRITE_ERROR && t->is_full))
		return conclude_failure(t, code, "");
	if (t->request.kind == KITH_FETCH_HANDSHAKE)
		return conclude(t, HTTP_OK, "connected with TLS", "");
	if (t->request.kind == KITH_FETCH_GRPC)
		return conclude_grpc(t, t->status);
	if (t->status == KITH_FETCH_SKIPPED)
		t->status = 0;
	if (!kith_search_is_found(&t->search))
		t->status += KITH_FETCH_LACKS_TEXT;
	return false;
}

/* Lifts libcurl's timeouts, so that the lookup ends in the background; see fetch/compat.h. */
static bool abandon_lookup(struct kith_transfer *t)
{
	(void)(SET(t, TIMEOUT, (long)DAY_S) && SET(t, CONNECTTIMEOUT, (long)DAY_S));
	t->is_abandoned = true;
	snprintf(t->error, sizeof t->error, "Resolving timed out after %ld milliseconds",
		 t->request.timeout_ms);
	return conclude_failure(t, CURLE_OPERATION_TIMEDOUT, "");
}

bool kith_transfer_watch(struct kith_transfer *t, CURLM *multi, int64_t now_ms, int64_t lag_ms)
{
	const int64_t age_ms = now_ms - t->started_ms, brief_ms = t->request.timeout_ms / 32;

	if (t->is_abandoned)
		return true;
	/* A request waits for kith-check only a few times, so brief delays cannot make it time out.
	 * Counting them would let a busy kith-check excuse a service that hangs. */
	if (lag_ms > brief_ms)
		t->lost_ms += lag_ms < age_ms ? lag_ms : age_ms;
	if (t->head_ms != 0 && now_ms - t->head_ms >= BODY_WAIT_MS &&
	    kith_search_is_over(&t->search))
		return kith_transfer_end(t, multi, CURLE_OK);
	/* The body of a redirect must leave time for the next request. */
	if (is_redirect(t) && now_ms - t->head_ms >= brief_ms)
		return kith_transfer_end(t, multi, CURLE_OK);
	return t->is_resolved || age_ms < t->request.timeout_ms - brief_ms || abandon_lookup(t);
}
