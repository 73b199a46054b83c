/* SPDX-License-Identifier: ISC */
#include "daemon/daemon.h"
#include "base/mem.h"
#include "daemon/addresses.h"
#include "daemon/net/held.h"
#include "daemon/net/local.h"
#include "daemon/net/own_names.h"
#include "daemon/harden.h"
#include "daemon/runtime/notify.h"
#include "daemon/config/paths.h"
#include "host/clock.h"
#include <string.h>
#include <unistd.h>

/* What start and check have in common: where the configuration is, and what it says. */
struct plan {
	struct kith_paths paths;
	const char *state_path;
	char join_path[KITH_PATH_MAX];
	struct kith_conf_source source;
	struct kith_conf *conf;
};

static int verify(struct kith_conf *conf, const char *state_path, struct kith_report *r);

static int load(struct plan *p, const struct kith_args *args, struct kith_report *r)
{
	int code;

	if (!kith_paths_default(&p->paths) &&
	    (args->config == NULL || args->state == NULL)) {
		kith_report_add(r, "kithd", 0, "no home directory; use -c FILE and --state DIR");
		return 78;
	}
	p->state_path = args->state != NULL ? args->state : p->paths.state;
	p->source = (struct kith_conf_source){
		.path = args->config != NULL ? args->config : p->paths.config,
		.must_exist = args->config != NULL,
		.environment = args->dev ? NULL : environ,
		.overrides = args->overrides,
		.override_count = args->override_count,
		.override_origin = "command line",
		.verify = verify,
		.state_path = p->state_path,
	};
	code = snprintf(p->join_path, sizeof p->join_path, "%s/%s", p->state_path, KITH_STATE_JOIN);
	if (code < 0 || (size_t)code >= sizeof p->join_path) {
		kith_report_add(r, p->state_path, 0, "the path is too long");
		return 78;
	}
	code = kith_conf_load(&p->conf, &p->source, r);
	if (code != 0)
		return code;
	kith_conf_preset(p->conf, KITH_OPTION_CONTROL_SOCKET, p->paths.socket);
	kith_conf_preset(p->conf, KITH_OPTION_CLUSTER_JOIN_FILE, p->join_path);
	return 0;
}

int kith_daemon_print_config(const struct kith_args *args, FILE *out, struct kith_report *r)
{
	struct plan p = {.conf = NULL};
	int code = load(&p, args, r);

	if (code == 0) {
		fputs(kith_conf_warnings(p.conf), stderr);
		kith_conf_print(p.conf, out);
	}
	kith_conf_free(&p.conf);
	return code;
}

/* --- the node -------------------------------------------------------------------------------- */

/* Chooses the first addresses, from the literal seeds alone. 0, or an exit code. */
static int first_addresses(struct kith_advertised *own, const struct kith_setup *s,
			   const struct kith_conf *c, const struct kith_listens *l, struct kith_log *log,
			   struct kith_report *r)
{
	struct kith_addr seeds[KITH_SEEDS_MAX];
	struct kith_advertise_inputs in = kith_addresses_inputs(c, l, log);
	struct kith_seeds_list list;

	kith_reload_seeds(&list, &s->id, c);
	in.seeds = seeds;
	in.seed_count = kith_seeds_list_addrs(&list, seeds, KITH_SEEDS_MAX);
	if (kith_advertise(own, &in) && own->count > 0)
		return 0;
	kith_conf_blame(c, KITH_OPTION_NETWORK_ADVERTISE, 0, r,
			"found no address that other hosts can reach; set one");
	return 78;
}

/* A node from all that was read. 0, or an exit code. */
static int make_node(struct kith_node **node, const struct kith_setup *s, const struct kith_conf *c,
		     const struct kith_listens *l, struct kith_log *log, struct kith_report *r)
{
	struct kith_advertised own = {0};
	struct kith_config config;
	int code = first_addresses(&own, s, c, l, log, r), error;

	if (code != 0)
		return code;
	kith_setup_config(&config, s, c);
	config.trace = log != NULL && kith_log_wants(log, KITH_LOG_DEBUG);
	memcpy(config.addrs, own.addrs, sizeof config.addrs);
	config.addr_count = own.count;
	error = kith_node_new(node, &config, kith_clock_now(), kith_clock_unix_ms());
	explicit_bzero(&config, sizeof config);
	if (error != 0)
		return kith_setup_blame(error, s, r);
	/* Before anything is given back or offered, which has times in it. */
	kith_node_clock(*node, kith_clock_now(), kith_clock_unix_ms(), kith_clock_is_trusted());
	kith_node_certificate_stored(*node, kith_clock_now());
	return 0;
}

/* --- check ----------------------------------------------------------------------------------- */

static int check_sockets(struct kith_listens *l, const struct kith_conf *c, struct kith_report *r)
{
	struct kith_control_sockets sockets;
	int code = kith_listens_open(l, c, KITH_OPTION_NETWORK_LISTEN, NULL, r), dns, control, http;
	struct kith_http_sockets http_sockets;
	struct kith_listens dns_listens;

	dns = kith_dns_open(&dns_listens, c, NULL, r);
	if (dns == 0)
		kith_listens_close(&dns_listens);
	control = kith_control_open(&sockets, c, r);
	if (control == 0)
		kith_control_close(&sockets);
	http = kith_httpd_open(&http_sockets, c, NULL, r);
	kith_httpd_close(&http_sockets);
	return code != 0 ? code : dns != 0 ? dns : control != 0 ? control : http;
}

/* Tries a configuration without opening a socket or writing a file. */
static int verify(struct kith_conf *conf, const char *state_path, struct kith_report *r)
{
	struct kith_state state = {.lock_fd = -1};
	struct kith_report hints = {0};
	struct kith_listens listens;
	struct kith_node *node = NULL;
	struct kith_setup setup;
	char join_path[KITH_PATH_MAX];
	const size_t reported = r->count;
	int code;

	snprintf(state.path, sizeof state.path, "%s", state_path);
	kith_state_path(&state, KITH_STATE_JOIN, join_path);
	kith_conf_preset(conf, KITH_OPTION_CLUSTER_JOIN_FILE, join_path);
	kith_listens_pretend(&listens, conf);
	code = kith_setup_read(&setup, conf, &state, r, &hints);
	if (code == 0)
		code = make_node(&node, &setup, conf, &listens, NULL, r);
	if (code == 0)
		code = kith_offering_check(node, setup.id.cluster, conf, r, r);
	if (code == 0 && r->count > reported)
		code = KITH_CONF_WITHHOLDS;
	kith_node_free(&node);
	kith_setup_wipe(&setup);
	kith_report_clear(&hints);
	return code;
}

int kith_daemon_rehearse(const struct kith_daemon *d, const struct kith_conf *conf, struct kith_report *r)
{
	struct kith_report aside = {0}; /* what a start needs is not what a reload needs */
	struct kith_node *node = NULL;
	struct kith_setup setup;
	struct kith_member self;
	int code = 0;

	kith_node_self(d->host.node, &self);
	if (kith_setup_read(&setup, conf, &d->state, &aside, &aside) == 0 &&
	    make_node(&node, &setup, conf, &d->listens, NULL, &aside) == 0 &&
	    kith_node_advertise(node, kith_clock_now(), self.addrs, self.addr_count) == 0)
		code = kith_offering_check(node, setup.id.cluster, conf, r, &aside);
	kith_node_free(&node);
	kith_setup_wipe(&setup);
	kith_report_clear(&aside);
	return code;
}

/* Reads the configuration again after root has become the daemon's user. An unreadable file is an
 * error only at the default path: another one may be a draft that is not installed yet. */
static int check_access(const struct plan *p, struct kith_report *r, struct kith_report *hints)
{
	const bool is_installed = strcmp(p->source.path, p->paths.config) == 0;
	struct kith_conf *conf = NULL;
	const int code = kith_conf_load(&conf, &p->source, is_installed ? r : hints);

	fputs(kith_conf_warnings(code == 0 ? conf : p->conf), stderr);
	kith_conf_free(&conf);
	return is_installed ? code : 0;
}

int kith_daemon_check_draft(const struct kith_args *args, struct kith_report *r, struct kith_report *hints)
{
	struct plan p = {.conf = NULL};
	struct kith_listens listens;
	struct kith_node *node = NULL;
	struct kith_setup setup;
	int code = load(&p, args, r);

	if (code == 0) {
		fputs(kith_conf_warnings(p.conf), stderr);
		kith_listens_pretend(&listens, p.conf);
		code = kith_setup_read(&setup, p.conf, NULL, r, hints);
	}
	if (code == 0)
		code = make_node(&node, &setup, p.conf, &listens, NULL, r);
	if (code == 0)
		code = kith_offering_check(node, setup.id.cluster, p.conf, r, hints);
	kith_node_free(&node);
	kith_setup_wipe(&setup);
	kith_conf_free(&p.conf);
	return code;
}

int kith_daemon_check(const struct kith_args *args, struct kith_report *r,
		      struct kith_report *hints)
{
	struct plan p = {.conf = NULL};
	struct kith_state state = {.lock_fd = -1}; /* a daemon may be running there */
	struct kith_listens listens = {.count = 0};
	struct kith_node *node = NULL;
	struct kith_setup setup;
	struct kith_dns_domains_notice notice;
	const uid_t caller = geteuid();
	int code = load(&p, args, r);

	if (code == 0)
		code = kith_harden_drop(
			p.state_path,
			args->mode == KITH_MODE_CHECK_BIND
				? kith_conf_text(p.conf, KITH_OPTION_CONTROL_SOCKET) : "", r);
	if (code != 0) {
		kith_conf_free(&p.conf);
		return code;
	}
	memcpy(state.path, p.state_path, strlen(p.state_path) + 1);
	code = kith_setup_read(&setup, p.conf, &state, r, hints);
	if (args->mode == KITH_MODE_CHECK_BIND) {
		int sockets = check_sockets(&listens, p.conf, r);

		code = code != 0 ? code : sockets;
	} else {
		const int local = kith_local_check(p.conf, r, hints),
			  absent = kith_listens_check(p.conf, r);

		code = code != 0 ? code : local != 0 ? local : absent;
		kith_listens_pretend(&listens, p.conf);
	}
	if (code == 0)
		code = make_node(&node, &setup, p.conf, &listens, NULL, r);
	if (code == 0)
		code = kith_offering_check(node, setup.id.cluster, p.conf, r, hints);
	if (code == 0 && geteuid() == caller)
		fputs(kith_conf_warnings(p.conf), stderr);
	else if (code == 0)
		code = check_access(&p, r, hints);
	if (geteuid() != caller)
		kith_harden_explain(p.state_path, code != 0 ? r : hints);
	kith_secrets_warn(&setup.secrets, p.conf, hints);
	if (kith_dns_domains_refused(p.conf, &notice))
		kith_report_add(hints, NULL, 0, "dns.domain: %s; %s", notice.text, notice.hint);
	kith_node_free(&node);
	kith_listens_close(&listens);
	kith_setup_wipe(&setup);
	kith_conf_free(&p.conf);
	return code;
}

/* --- start ----------------------------------------------------------------------------------- */

static int no_memory(struct kith_report *r)
{
	kith_report_add(r, "kithd", 0, "out of memory");
	return 71;
}

static void log_hints(struct kith_daemon *d, struct kith_report *hints)
{
	const char *text = kith_report_text(hints);

	while (*text != '\0') {
		size_t len = strcspn(text, "\n");
		char line[1024];

		snprintf(line, sizeof line, "%.*s", (int)len, text);
		kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", line));
		text += len + (text[len] != '\0');
	}
	kith_report_clear(hints);
}

static void log_warnings(struct kith_daemon *d, const char *text)
{
	while (*text != '\0') {
		const size_t len = strcspn(text, "\n");
		char line[1024];

		snprintf(line, sizeof line, "%.*s", (int)len, text);
		kith_log(d->host.log, CONFIG_WARNING, kith_f_text("what", line));
		text += len + (text[len] != '\0');
	}
}

void kith_daemon_use_secrets(struct kith_daemon *d, const struct kith_secrets *secrets,
			     struct kith_report *warnings)
{
	d->secrets = *secrets;
	kith_secrets_warn(secrets, d->conf, warnings);
	log_warnings(d, kith_report_text(warnings));
	kith_report_clear(warnings);
}

void kith_daemon_conf_loaded(struct kith_daemon *d)
{
	log_warnings(d, kith_conf_warnings(d->conf));
	kith_monitors_read(&d->monitors, d->conf);
	d->host.monitors = &d->monitors;
	kith_networks_read(&d->local_networks, d->conf);
	d->host.local_networks = &d->local_networks;
	/* A later mistake must fail the reload instead of changing how all files are read. */
	if (!kith_conf_is_literal(d->conf))
		d->source.verify = NULL;
}

static void on_log_line(void *ctx, enum kith_log_level level, const char *text)
{
	static const enum kith_rpc_level levels[] = {KITH_RPC_ERR, KITH_RPC_WARN, KITH_RPC_INFO,
						     KITH_RPC_DEBUG};
	struct kith_daemon *d = ctx;

	kith_rpc_log(d->rpc, kith_control_time(), levels[level], text);
}

/* Everything that may be refused by the system or by a file: before this nothing was written. */
static int open_all(struct kith_daemon *d, struct kith_setup *setup, struct kith_report *r)
{
	int code;

	code = kith_listens_open(&d->listens, d->conf, KITH_OPTION_NETWORK_LISTEN, d->host.log, r);
	if (code == 0)
		code = kith_dns_open(&d->dns_listens, d->conf, d->host.log, r);
	if (code == 0)
		code = kith_control_open(&d->sockets, d->conf, r);
	if (code == 0)
		code = kith_httpd_open(&d->http_sockets, d->conf, d->host.log, r);
	if (code == 0)
		code = kith_setup_begin(setup, &d->state, r);
	if (code == 0)
		code = make_node(&d->host.node, setup, d->conf, &d->listens, d->host.log, r);
	if (code == 0) /* a new certificate may have ended the revocation */
		kith_state_mark_revoked(&d->state, false);
	return code;
}

static bool is_own_name(void *ctx, const char *name)
{
	struct kith_daemon *d = ctx;
	struct kith_own_names names = {d->host.node, d->id.cluster, d->conf, &d->own_addrs};

	if (d->own_addrs_turn != ev_iteration(d->host.loop))
		kith_own_addrs_clear(&d->own_addrs);
	d->own_addrs_turn = ev_iteration(d->host.loop);
	return kith_is_own_name(&names, name);
}

static bool is_listed_name(void *ctx, const char *name)
{
	const struct kith_daemon *d = ctx;

	return kith_is_listed_name(d->conf, name);
}

static int start_http(struct kith_daemon *d)
{
	const struct kith_http_host lent = {
		.node = d->host.node,
		.directory = &d->directory,
		.offers = d->offering.offers,
		.app = &d->app,
		.cluster = d->id.cluster,
		.version = kith_version(),
		.token = d->secrets.http_token,
		.old_token = d->secrets.old_http_token,
		.is_loopback_trusted = kith_conf_number(d->conf, KITH_OPTION_HTTP_LOCAL_CHANGES) != 0,
		.is_listed_name = is_listed_name,
		.ctx = d,
	};

	return kith_httpd_start(&d->http, &d->host, &d->http_sockets, &lent);
}

static int make_parts(struct kith_daemon *d, const struct kith_setup *setup, struct kith_report *r)
{
	struct kith_rpc_host rpc_host;

	d->id = setup->id;
	explicit_bzero(d->id.identity, sizeof d->id.identity);
	explicit_bzero(d->id.cluster_keys, sizeof d->id.cluster_keys);
	kith_daemon_use_secrets(d, &setup->secrets, &(struct kith_report){0});
	d->started_unix_ms = kith_clock_unix_ms();
	kith_directory_init(&d->directory, d->host.node, &kith_alloc_libc, d->started_unix_ms);
	d->host.directory = &d->directory;
	d->host.cluster = d->id.cluster;
	d->offering.offers = kith_offers_new(d->host.node, &kith_alloc_libc);
	if (d->offering.offers == NULL)
		return no_memory(r);
	kith_offers_set_own_test(d->offering.offers, is_own_name, d);
	kith_rpchost_fill(d, &rpc_host);
	if (kith_app_init(&d->app, &rpc_host, kith_control_time()) != 0 ||
	    kith_rpc_new(&d->rpc, &d->app) != 0)
		return no_memory(r);
	kith_routing_configure(d);
	d->dns = kith_dns_start(&d->host, &d->dns_listens, d->conf);
	d->control = d->host.control = kith_control_new(&d->host, d->rpc, &d->sockets);
	d->resolver = kith_resolver_new(d->host.loop);
	kith_addresses_start(d);
	d->checker = kith_checker_new(&d->host, kith_offers_checks(d->offering.offers), d->resolver);
	if (!kith_transport_start(&d->transport, &d->host, &d->listens) ||
	    d->control == NULL || d->seeder == NULL ||
	    d->checker == NULL || (d->dns == NULL && d->dns_listens.count > 0) || start_http(d) != 0 ||
	    d->host.netwatch == NULL || !kith_keep_start(d, &setup->mid))
		return no_memory(r);
	kith_log_sink(d->host.log, on_log_line, d);
	kith_signals_start(d);
	kith_turn_start(d);
	return 0;
}

static void begin(struct kith_daemon *d)
{
	struct kith_seeds_list list;
	struct kith_member self;

	kith_node_self(d->host.node, &self);
	kith_log(d->host.log, START, kith_f_text("node", self.name),
		 kith_f_text("cluster", d->id.cluster), kith_f_addr("addr", &self.addrs[0]),
		 kith_f_text("socket", d->sockets.path), kith_f_text("state", d->state.path),
		 kith_f_text("version", kith_version()));
	kith_tick_start(d);
	kith_reload_seeds(&list, &d->id, d->conf);
	kith_addresses_set_seeds(d, &list);
	kith_netwatch_choose(d->host.netwatch); /* by the restored members, before the first record */
	kith_held_commit(d->host.log);
	kith_notify("READY=1");
}

static int start_with(struct kith_daemon *d, struct kith_setup *setup, struct kith_report *r)
{
	struct kith_report hints = {0};
	int code;

	d->host.log = kith_log_new(
		STDERR_FILENO, (enum kith_log_level)kith_conf_number(d->conf, KITH_OPTION_LOG_LEVEL),
		(enum kith_log_format)kith_conf_number(d->conf, KITH_OPTION_LOG_FORMAT));
	d->host.loop = ev_loop_new(EVFLAG_NOENV | EVFLAG_AUTO);
	if (d->host.log == NULL || d->host.loop == NULL)
		return no_memory(r);
	kith_daemon_conf_loaded(d);
	code = kith_setup_read(setup, d->conf, &d->state, r, &hints);
	log_hints(d, &hints);
	if (code == 0)
		code = kith_expired_wait(d, setup, r);
	if (code == 0)
		code = open_all(d, setup, r);
	if (code == 0)
		code = make_parts(d, setup, r);
	if (code == 0)
		code = kith_offering_start(d, r);
	if (code == 0)
		begin(d);
	return code;
}

int kith_daemon_start(struct kith_daemon *d, const struct kith_args *args, struct kith_report *r)
{
	struct plan p = {.conf = NULL};
	struct kith_setup setup;
	int code;

	memset(d, 0, sizeof *d);
	d->state.lock_fd = d->sockets.local = d->sockets.tcp = d->http_sockets.local = d->jump.fd = -1;
	d->args = args;
	code = load(&p, args, r);
	if (code != 0)
		return code;
	d->conf = p.conf;
	d->source = p.source;
	snprintf(d->config_path, sizeof d->config_path, "%s", p.source.path);
	d->source.path = d->config_path;
	d->source.state_path = d->state.path;
	snprintf(d->socket_path, sizeof d->socket_path, "%s", p.paths.socket);
	snprintf(d->join_path, sizeof d->join_path, "%s", p.join_path);
	code = kith_harden_drop(p.state_path, kith_conf_text(d->conf, KITH_OPTION_CONTROL_SOCKET), r);
	if (code == 0)
		code = kith_file_exit_code(kith_state_open(&d->state, p.state_path, r));
	if (code != 0)
		return code;
	code = start_with(d, &setup, r);
	kith_setup_wipe(&setup);
	return code;
}

/* Whatever a start that failed has left is freed here, too. */
void kith_daemon_end(struct kith_daemon *d)
{
	if (d->prepare.data != NULL) {
		kith_log_sink(d->host.log, NULL, NULL);
		kith_turn_stop(d);
		kith_signals_stop(d);
		if (d->minute.data != NULL)
			kith_tick_stop(d);
	}
	kith_drill_end(d, "kithd stops");
	kith_keep_stop(d);
	kith_checker_free(&d->checker);
	kith_resolver_free(&d->resolver);
	kith_addresses_stop(d);
	d->host.control = NULL;
	kith_httpd_stop(&d->http);
	kith_control_free(&d->control);
	kith_transport_stop(&d->transport);
	kith_dns_stop(&d->dns);
	kith_rpc_free(&d->rpc);
	kith_app_fini(&d->app);
	kith_offers_free(&d->offering.offers);
	kith_own_addrs_clear(&d->own_addrs);
	kith_switches_fini(&d->switches);
	kith_directory_fini(&d->directory);
	kith_node_free(&d->host.node);
	kith_control_close(&d->sockets);
	kith_httpd_close(&d->http_sockets);
	kith_listens_close(&d->listens);
	kith_listens_close(&d->dns_listens);
	kith_conf_free(&d->conf);
	if (d->state.lock_fd >= 0)
		kith_state_close(&d->state);
	if (d->host.loop != NULL)
		ev_loop_destroy(d->host.loop);
	kith_log_free(&d->host.log);
	explicit_bzero(&d->secrets, sizeof d->secrets);
}
