/* SPDX-License-Identifier: ISC */
#include "daemon/config/setup.h"
#include "base/addr.h"
#include "base/crc.h"
#include "files/base64.h"
#include "files/epoch.h"
#include "files/secret.h"
#include "host/clock.h"
#include "host/identity.h"
#include <string.h>

enum { BAD = 78, SAFE_TOKEN_LEN = 12 };

/* --- identity -------------------------------------------------------------------------------- */

static bool matches(const struct kith_conf *c, enum kith_option_id option, const char *what,
		    const char *is, struct kith_report *r)
{
	if (!kith_conf_is_set(c, option) || strcmp(kith_conf_text(c, option), is) == 0)
		return true;
	kith_conf_blame(c, option, 0, r, "'%s', but %s has '%s'; correct the setting, or admit this host "
			"again", kith_conf_text(c, option), what, is);
	return false;
}

static int collect_authorities(struct kith_setup *s, const struct kith_conf *c,
			       struct kith_report *r)
{
	size_t count = kith_conf_count(c, KITH_OPTION_SECURITY_AUTHORITY);

	memcpy(s->authorities, s->id.authorities, sizeof s->authorities);
	s->authority_count = s->id.authority_count;
	for (size_t i = 0; i < count; i++) {
		uint8_t key[KITH_KEY_LEN];

		if (kith_key_read(kith_conf_item(c, KITH_OPTION_SECURITY_AUTHORITY, i), key) != 0)
			continue; /* it was judged when it was read */
		if (!kith_identity_trust(s->authorities, &s->authority_count, key)) {
			kith_conf_blame(c, KITH_OPTION_SECURITY_AUTHORITY, i, r,
					"more than %d authorities, including those in the identity "
					"file; remove some",
					KITH_AUTHORITIES_MAX);
			return BAD;
		}
	}
	return 0;
}

static bool is_signed_by(const struct kith_setup *s, const uint8_t authority[KITH_KEY_LEN])
{
	struct kith_certificate unused;

	return kith_certificate_verify(s->id.certificate, s->id.certificate_len, authority, s->id.cluster,
				       &unused) == 0;
}

/* Whether those whom others vouch for count is the node's to judge. */
static int check_signature(const struct kith_setup *s, const char *path, struct kith_report *r)
{
	struct kith_vouching v;

	for (uint8_t i = 0; i < s->authority_count; i++)
		if (is_signed_by(s, s->authorities[i]))
			return 0;
	for (uint8_t i = 0; i < s->id.vouching_count; i++)
		if (kith_vouching_read(s->id.vouchings[i].bytes, s->id.vouchings[i].len, &v, NULL) == 0 &&
		    is_signed_by(s, v.key))
			return 0;
	kith_report_add(r, path, 0,
			"the certificate is not signed by any of the cluster's authorities; admit this "
			"host again (here: kith init --identity; then: kith admit %s --key KEY)", s->id.name);
	return BAD;
}

static int check_certificate(struct kith_setup *s, const struct kith_conf *c, const char *path,
			     struct kith_report *r)
{
	struct kith_certificate *cert = &s->certificate;
	uint8_t public_key[KITH_KEY_LEN];
	int error;

	error = kith_certificate_read(s->id.certificate, s->id.certificate_len, cert);
	if (error == 0)
		error = kith_identity_public(s->id.identity, public_key, &s->mid);
	if (error != 0) {
		kith_report_add(r, path, 0, "%s", kith_strerror(error));
		return BAD;
	}
	if (memcmp(cert->identity, public_key, sizeof public_key) != 0 ||
	    strcmp(cert->name, s->id.name) != 0) {
		kith_report_add(r, path, 0, "the certificate, for %s, does not belong to this identity, %s; "
				"admit this host again", cert->name, s->id.name);
		return BAD;
	}
	/* All that does not fit, not only the first. */
	if (!matches(c, KITH_OPTION_CLUSTER_NAME, "the identity file", s->id.cluster, r) +
	    !matches(c, KITH_OPTION_NODE_NAME, "the certificate", cert->name, r) +
	    !matches(c, KITH_OPTION_NODE_ZONE, "the certificate", cert->zone, r) > 0)
		return BAD;
	error = collect_authorities(s, c, r);
	return error != 0 ? error : check_signature(s, path, r);
}

static int read_identity(struct kith_setup *s, const struct kith_conf *c,
			 const struct kith_state *state, bool *is_installed, struct kith_report *r)
{
	const char *path = kith_conf_text(c, KITH_OPTION_CLUSTER_JOIN_FILE);
	const enum kith_file_result result = kith_identity_read(&s->id, path, state, is_installed, r);

	return result != KITH_FILE_OK ? kith_file_exit_code(result) : check_certificate(s, c, path, r);
}

/* A self-signed identity with every right to offer services. It never leaves this process. */
static int invent_identity(struct kith_setup *s, struct kith_report *r)
{
	struct kith_idfile *id = &s->id;
	int error;

	s->certificate = (struct kith_certificate){
		.name = "draft",
		.roles = "*",
		.rights = KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL,
		.serial = (uint64_t)kith_clock_unix_ms(),
		.not_after = (uint32_t)(kith_clock_unix_ms() / 1000 + 86400)};
	*id = (struct kith_idfile){.name = "draft", .cluster = "draft", .cluster_key_count = 1,
				   .certificate_len = sizeof id->certificate};
	kith_clock_entropy(id->identity, sizeof id->identity);
	kith_clock_entropy(id->cluster_keys[0], sizeof id->cluster_keys[0]);
	error = kith_identity_public(id->identity, s->certificate.identity, &s->mid);
	memcpy(s->authorities[s->authority_count++], s->certificate.identity, KITH_KEY_LEN);
	if (error == 0)
		error = kith_certificate_sign(&s->certificate, id->identity, id->cluster, id->certificate,
					      &id->certificate_len);
	return error != 0 ? kith_setup_blame(error, s, r) : 0;
}

static int read_epoch(struct kith_setup *s, const struct kith_state *state, bool is_installed,
		      struct kith_report *r, struct kith_report *hints)
{
	const enum kith_file_result result =
		kith_identity_epoch(&s->epoch, s->id.name, &s->mid, state, is_installed, r, hints);

	s->is_first_start = result == KITH_FILE_ABSENT;
	return s->is_first_start ? 0 : kith_file_exit_code(result);
}

/* --- the rest -------------------------------------------------------------------------------- */

static void make_random_secret(char out[KITH_KEY_TEXT_LEN + 1])
{
	uint8_t key[KITH_KEY_LEN];

	kith_clock_entropy(key, sizeof key);
	kith_key_write(key, out);
	explicit_bzero(key, sizeof key);
}

/* The first line of the file that an option names, or "". */
static int read_secret(const struct kith_conf *c, enum kith_option_id option, char *out, size_t size,
		       struct kith_report *r, struct kith_report *hints)
{
	const char *path = kith_conf_text(c, option);
	enum kith_file_result result;
	char *text;
	struct kith_bytes secret;
	const char *wrong;
	size_t len;

	if (*path == '\0')
		return 0;
	result = kith_file_read(path, KITH_FILE_SECRET, &text, &len, r);
	if (result == KITH_FILE_ABSENT)
		kith_conf_blame(c, option, 0, r, "there is no such file%s", kith_conf_comment_hint(path));
	if (result != KITH_FILE_OK)
		return kith_file_exit_code(result);
	wrong = kith_secret_line(text, len, &secret);
	if (wrong != NULL && strcspn(text, "\r\n") > 0) {
		/* kithd still starts, but a few guessable bytes of the file must not become the key. */
		kith_conf_blame(c, option, 0, hints, "warning: no client can authenticate: %s: %s", path,
				wrong);
		make_random_secret(out);
	} else if (wrong != NULL || secret.len >= size || secret.p[0] == '\0') {
		kith_conf_blame(c, option, 0, r, "its first line must be the key, 1 to %zu characters%s%s",
				size - 1, wrong != NULL ? ": " : "", wrong != NULL ? wrong : "");
		result = KITH_FILE_BAD;
	} else {
		memcpy(out, secret.p, secret.len);
		out[secret.len] = '\0';
		out[strcspn(out, "\r")] = '\0';
	}
	kith_file_free(&text, len);
	return kith_file_exit_code(result);
}

int kith_secrets_read(struct kith_secrets *s, const struct kith_conf *c, struct kith_report *r,
		      struct kith_report *hints)
{
	int key, token, old;

	memset(s, 0, sizeof *s);
	key = read_secret(c, KITH_OPTION_RPC_AUTH_KEY_FILE, s->auth_key, sizeof s->auth_key, r,
			  hints);
	token = read_secret(c, KITH_OPTION_HTTP_TOKEN_FILE, s->http_token, sizeof s->http_token, r,
			    hints);
	old = read_secret(c, KITH_OPTION_HTTP_OLD_TOKEN_FILE, s->old_http_token,
			  sizeof s->old_http_token, r, hints);
	return key != 0 ? key : token != 0 ? token : old;
}

static void warn_if_short(const struct kith_conf *c, enum kith_option_id option, const char *token,
			  struct kith_report *hints)
{
	if (*token != '\0' && strlen(token) < SAFE_TOKEN_LEN)
		kith_conf_blame(
			c, option, 0, hints,
			"warning: a token of fewer than %d characters can be guessed; create "
			"one with: head -c 24 /dev/urandom | base64",
			SAFE_TOKEN_LEN);
}

void kith_secrets_warn(const struct kith_secrets *s, const struct kith_conf *c,
		       struct kith_report *hints)
{
	warn_if_short(c, KITH_OPTION_HTTP_TOKEN_FILE, s->http_token, hints);
	warn_if_short(c, KITH_OPTION_HTTP_OLD_TOKEN_FILE, s->old_http_token, hints);
}

/* A TCP listener that other hosts reach needs a secret. */
static int judge_listeners(const struct kith_conf *c, enum kith_option_id listen,
			   enum kith_option_id secret, const char *what, struct kith_report *r)
{
	const size_t count = *kith_conf_text(c, secret) == '\0' ? kith_conf_count(c, listen) : 0;

	for (size_t i = 0; i < count; i++) {
		const struct kith_addr a =
			kith_option_addr(&kith_options[listen], kith_conf_item(c, listen, i));

		if (kith_addr_is_loopback(&a))
			continue;
		kith_conf_blame(c, listen, i, r, "anyone who can connect could %s, or listen on 127.0.0.1",
				what);
		return BAD;
	}
	return 0;
}

int kith_setup_read(struct kith_setup *s, const struct kith_conf *c, const struct kith_state *state,
		    struct kith_report *r, struct kith_report *hints)
{
	bool is_installed = false;
	int identity, secrets, tags, rpc, http = 0, epoch = 0;

	memset(s, 0, sizeof *s);
	identity = state != NULL ? read_identity(s, c, state, &is_installed, r) : invent_identity(s, r);
	if (identity == 0 && state != NULL)
		epoch = read_epoch(s, state, is_installed, r, hints);
	secrets = kith_secrets_read(&s->secrets, c, r, hints);
	rpc = judge_listeners(c, KITH_OPTION_RPC_LISTEN, KITH_OPTION_RPC_AUTH_KEY_FILE,
			      "control this member; set rpc.auth-key-file", r);
	/* Without a token, such a listener serves the listed networks and refuses all other hosts. */
	if (kith_conf_count(c, KITH_OPTION_NETWORK_LOCAL) == 0 &&
	    kith_conf_count(c, KITH_OPTION_HTTP_MONITOR) == 0)
		http = judge_listeners(c, KITH_OPTION_HTTP_LISTEN, KITH_OPTION_HTTP_TOKEN_FILE,
				       "list all members and services; set http.token-file, or http.monitor "
				       "for clients that only read", r);
	tags = kith_tags_pack(&s->tags, c, r);
	return identity != 0 ? identity
	       : epoch != 0  ? epoch
	       : secrets != 0 ? secrets
	       : rpc != 0    ? rpc
	       : http != 0   ? http
			     : tags;
}

int kith_setup_begin(const struct kith_setup *s, const struct kith_state *state,
		     struct kith_report *r)
{
	if (!s->is_first_start)
		return 0;
	return kith_file_exit_code(kith_epoch_write(state->path, &s->mid, s->epoch, r));
}

static void set_timing(struct kith_timing *t, const struct kith_conf *c)
{
	static const enum kith_option_id options[] = {
		KITH_OPTION_TIMING_PROBE_INTERVAL, KITH_OPTION_TIMING_PROBE_TIMEOUT,
		KITH_OPTION_TIMING_RELAY_TIMEOUT, KITH_OPTION_TIMING_GOSSIP_INTERVAL};
	kith_us *const values[] = {&t->period, &t->probe_timeout, &t->relay_timeout,
				   &t->gossip_tick};

	for (size_t i = 0; i < sizeof options / sizeof *options; i++)
		if (kith_conf_is_set(c, options[i]))
			*values[i] = kith_conf_number(c, options[i]);
}

static void init_config(struct kith_config *out, const struct kith_conf *c)
{
	static const enum kith_profile profiles[] = {KITH_PROFILE_LAN, KITH_PROFILE_LOCAL,
						     KITH_PROFILE_WAN};

	kith_config_init(out, profiles[kith_conf_number(c, KITH_OPTION_TIMING_PROFILE)]);
	set_timing(&out->timing, c);
}

kith_us kith_setup_period_us(const struct kith_conf *c)
{
	struct kith_config config;

	init_config(&config, c);
	return config.timing.period;
}

void kith_setup_config(struct kith_config *out, const struct kith_setup *s,
		       const struct kith_conf *c)
{
	init_config(out, c);
	kith_identity_configure(out, &s->id, s->epoch);
	memcpy(out->authorities, s->authorities, sizeof out->authorities);
	out->authority_count = s->authority_count;
	out->tags = (struct kith_bytes){s->tags.bytes, s->tags.len};
	out->reap_after = kith_conf_number(c, KITH_OPTION_TIMING_FORGET_AFTER);
	out->max_members = (uint32_t)kith_conf_number(c, KITH_OPTION_LIMITS_MAX_MEMBERS);
}

int kith_setup_blame(int error, const struct kith_setup *s, struct kith_report *r)
{
	switch (error) {
	case KITH_EEXPIRED:
		kith_report_add(r, NULL, 0,
				"the certificate of %s has expired, or the clock is wrong (date); on the "
				"host with the authority file: kith renew %s --file; then here: kith join "
				"FILE",
				s->id.name, s->id.name);
		return BAD;
	case KITH_EINVAL:
		kith_report_add(r, NULL, 0,
				"timing.probe-timeout and timing.relay-timeout together must not exceed "
				"timing.probe-interval; lower them, or raise the interval");
		return BAD;
	case KITH_ENOMEM:
	case KITH_ECRYPTO:
		kith_report_add(r, NULL, 0, "%s", kith_strerror(error));
		return 71;
	default:
		kith_report_add(r, NULL, 0, "%s: %s", s->id.name, kith_strerror(error));
		return BAD;
	}
}

void kith_setup_wipe(struct kith_setup *s)
{
	explicit_bzero(s, sizeof *s);
}
