/* SPDX-License-Identifier: ISC */
#include <config.h>

#include "fetch/tls.h"
#include "fetch/words.h"
#include <glob.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A file of the hashed directory can be rewritten without a change to the directory itself. */
enum { TRUST_MAX_AGE_MS = 60000 };

static struct {
	X509_STORE *store; /* owned; NULL if loading failed */
	struct stat bundle, directory;
	int64_t expires_ms;
} trust;

static const char *bundle_path(void)
{
	/* A static libcurl knows only the layout of the system that built it. */
	static const char *const layouts[] = {
		"/etc/pki/tls/certs/ca-bundle.crt",		     /* RHEL */
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL 10 */
		"/etc/ssl/ca-bundle.pem",			     /* SUSE */
		"/etc/ssl/cert.pem",				     /* Alpine */
		NULL,
	};
	const char *named = getenv("SSL_CERT_FILE");
	const char *preset = curl_version_info(CURLVERSION_NOW)->cainfo;

	if (named != NULL && *named != '\0')
		return named;
	if (preset == NULL || access(preset, F_OK) == 0)
		return preset;
	for (const char *const *path = layouts; *path != NULL; path++)
		if (access(*path, F_OK) == 0)
			return *path;
	/* A host with its own directory needs no bundle. */
	return getenv("SSL_CERT_DIR") != NULL ? NULL : preset;
}

/* OpenSSL takes a list with colons. */
static const char *directory_path(void)
{
	const char *named = getenv("SSL_CERT_DIR");

	return named != NULL && *named != '\0' ? named : curl_version_info(CURLVERSION_NOW)->capath;
}

/* Returns true if libcurl's TLS contexts are those of the OpenSSL that kith-check links. */
static bool shares_openssl(void)
{
	static const char name[] = "OpenSSL/";
	const char *used = curl_version_info(CURLVERSION_NOW)->ssl_version;

	return used != NULL && strncmp(used, name, sizeof(name) - 1) == 0 &&
	       strtoul(used + sizeof(name) - 1, NULL, 10) == OpenSSL_version_num() >> 28;
}

static bool shares_trust(void)
{
	return shares_openssl() && (bundle_path() != NULL || directory_path() != NULL);
}

/* Compares a file with its last known status, and updates that status. */
static bool has_changed(const char *path, struct stat *known)
{
	const struct stat old = *known;

	if (path == NULL || stat(path, known) != 0)
		*known = (struct stat){0};
	return old.st_ino != known->st_ino || old.st_size != known->st_size ||
	       old.st_ctim.tv_sec != known->st_ctim.tv_sec ||
	       old.st_ctim.tv_nsec != known->st_ctim.tv_nsec;
}

/* Like Consul, trusts every file in the directories of SSL_CERT_DIR, also without a hashed name. */
static void load_named_directories(X509_STORE *store)
{
	for (const char *list = getenv("SSL_CERT_DIR"); list != NULL && *list != '\0';) {
		const int len = (int)strcspn(list, ":");
		char pattern[PATH_MAX];
		glob_t files = {0};
		struct stat file;

		(void)snprintf(pattern, sizeof(pattern), "%.*s/*", len, list);
		if (len > 0 && glob(pattern, 0, NULL, &files) == 0)
			for (char **path = files.gl_pathv; *path != NULL; path++)
				if (stat(*path, &file) == 0 && S_ISREG(file.st_mode))
					(void)X509_STORE_load_locations(store, *path, NULL);
		globfree(&files);
		list += len + (list[len] == ':');
	}
	ERR_clear_error();
}

/* The flags are libcurl's: a trusted intermediate certificate needs no root. */
static X509_STORE *load_store(void)
{
	X509_STORE *store = X509_STORE_new();

	if (store != NULL &&
	    X509_STORE_load_locations(store, bundle_path(), directory_path()) == 1 &&
	    X509_STORE_set_flags(store, X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN) ==
		    1) {
		load_named_directories(store);
		return store;
	}
	X509_STORE_free(store);
	ERR_clear_error();
	return NULL;
}

const char *kith_tls_refresh_trust(int64_t now_ms)
{
	if (!shares_trust())
		return NULL;
	if (has_changed(bundle_path(), &trust.bundle))
		trust.expires_ms = 0;
	if (has_changed(directory_path(), &trust.directory))
		trust.expires_ms = 0;
	if (now_ms >= trust.expires_ms) {
		X509_STORE_free(trust.store);
		trust.store = load_store();
		if (trust.store != NULL || !kith_lacks_descriptors())
			trust.expires_ms = now_ms + TRUST_MAX_AGE_MS;
	}
	if (trust.store != NULL)
		return NULL;
	return bundle_path() != NULL ? bundle_path() : directory_path();
}

static CURLcode on_context(CURL *, void *context, void *ctx)
{
	static const unsigned char h2[] = {2, 'h', '2'};
	const struct kith_fetch_request *request = ctx;

	/* gRPC exists only over HTTP/2, but libcurl before 8.10 also offers HTTP/1.1. */
	if (request->kind == KITH_FETCH_GRPC &&
	    SSL_CTX_set_alpn_protos(context, h2, sizeof(h2)) != 0)
		return CURLE_OUT_OF_MEMORY;
	if (trust.store != NULL && SSL_CTX_set1_verify_cert_store(context, trust.store) != 1)
		return CURLE_OUT_OF_MEMORY;
	return CURLE_OK;
}

bool kith_tls_configure(CURL *easy, const struct kith_fetch_request *request)
{
#define SET(option, value) (curl_easy_setopt(easy, CURLOPT_##option, value) == CURLE_OK)
	/* A resumed session would skip the verification. */
	if (!SET(SSL_SESSIONID_CACHE, 0L))
		return false;
	if (request->is_insecure && !(SET(SSL_VERIFYPEER, 0L) && SET(SSL_VERIFYHOST, 0L)))
		return false;
	if (shares_openssl() && !(SET(SSL_CTX_FUNCTION, on_context) && SET(SSL_CTX_DATA, request)))
		return false;
	if (!shares_trust()) {
		if (directory_path() != NULL)
			(void)SET(CAPATH, directory_path()); /* some TLS libraries take none */
		return bundle_path() == NULL || SET(CAINFO, bundle_path());
	}
	/* Without any location, some builds of libcurl would load OpenSSL's default bundle. */
	return SET(CAINFO, NULL) && SET(CAPATH, "/dev/null");
#undef SET
}
