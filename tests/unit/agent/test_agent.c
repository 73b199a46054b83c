/* SPDX-License-Identifier: ISC */
#include "agent/agent.h"
#include "base/crc.h"
#include "support/tmpdir.h"
#include "support/omit.h"
#include <fcntl.h>
#include <kith/broadcast.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

static struct tmpdir dirs[2];
static struct kith_agent *agents[2];
static struct kith_agent_config configs[2];
static char why[512];
static int fds_before;

static int count_fds(void)
{
	int count = 0;

	for (int fd = 0; fd < 256; fd++)
		count += fcntl(fd, F_GETFD) >= 0;
	return count;
}

/* Writes the join file of member "a" or "b". */
static void admit(int i, time_t days, uint8_t cluster_key)
{
	static const uint8_t authority[KITH_KEY_LEN] = {9};
	struct kith_certificate cert = {
		.rights = KITH_RIGHT_SERVICE | KITH_RIGHT_QUERY, .serial = 1, .roles = "web"};
	struct kith_idfile id = {
		.cluster = "test",
		.authority_count = 1,
		.cluster_keys = {{cluster_key}},
		.cluster_key_count = 1,
		.certificate_len = KITH_CERTIFICATE_MAX,
		.identity = {(uint8_t)(1 + i)},
		.has_identity = true,
	};
	struct kith_report r = {0};

	cert.name[0] = id.name[0] = (char)('a' + i);
	cert.not_after = (uint32_t)(time(NULL) + days * 86400);
	assert_int_equal(kith_identity_public(authority, id.authorities[0], NULL), 0);
	assert_int_equal(kith_identity_public(id.identity, cert.identity, NULL), 0);
	assert_int_equal(kith_certificate_sign(&cert, authority, "test", id.certificate,
					       &id.certificate_len),
			 0);
	assert_int_equal(kith_idfile_write(tmpdir_file(&dirs[i], KITH_STATE_JOIN), 0, &id, &r), 0);
}

static int setup(void **state)
{
	(void)state;
	fds_before = count_fds();
	for (int i = 0; i < 2; i++) {
		tmpdir_make(&dirs[i]);
		admit(i, 100, 1);
		configs[i] = (struct kith_agent_config){
			.size = sizeof configs[i],
			.state_dir = dirs[i].path,
			.listen = "127.0.0.1:0",
			.profile = KITH_PROFILE_LOCAL,
		};
	}
	return 0;
}

/* Closes without a leave, which the other agent of this thread could not confirm. */
static void vanish(int i)
{
	if (agents[i] != NULL)
		agents[i]->end = KITH_ESTATE;
	kith_agent_close(&agents[i]);
}

static int teardown(void **state)
{
	(void)state;
	for (int i = 0; i < 2; i++) {
		vanish(i);
		tmpdir_remove(&dirs[i]);
	}
	return count_fds() == fds_before ? 0 : -1;
}

static void start(int i)
{
	if (kith_agent_open(&agents[i], &configs[i], why, sizeof why) != 0)
		fail_msg("%s", why);
}

static struct kith_member self_of(int i)
{
	struct kith_member self;

	kith_node_self(kith_agent_node(agents[i]), &self);
	return self;
}

static void start_both(void)
{
	struct kith_member first;
	char seed[56];

	start(0);
	first = self_of(0);
	configs[1].seeds = LIST(kith_addr_text(&first.addrs[0], seed, sizeof seed));
	start(1);
	configs[1].seeds = NULL;
}

/* Runs the agents, each only when its descriptor is readable, until one has this event. */
static const struct kith_agent_event *await(int observer, const char *name, const char *text)
{
	static const struct kith_agent_event none;
	const kith_us deadline = kith_agent_now() + 30 * KITH_SECOND;

	while (kith_agent_now() < deadline) {
		struct pollfd fds[2] = {{.events = POLLIN}, {.events = POLLIN}};
		const struct kith_agent_event *e;

		for (int i = 0; i < 2; i++)
			fds[i].fd = agents[i] != NULL ? kith_agent_fd(agents[i]) : -1;
		assert_true(poll(fds, 2, 1000) >= 0);
		for (int i = 0; i < 2; i++)
			if (fds[i].revents != 0 && kith_agent_next(agents[i], 0, &e) == 1 &&
			    i == observer && strcmp(e->name, name) == 0 &&
			    strstr(e->text, text) != NULL)
				return e;
	}
	fail_msg("no event '%s %s'", name, text);
	return &none;
}

static void refuses(const struct kith_agent_config *c, int error, const char *text)
{
	struct kith_agent *a = NULL;

	assert_int_equal(kith_agent_open(&a, c, NULL, 0), error);
	assert_int_equal(kith_agent_open(&a, c, why, sizeof why), error);
	assert_null(a);
	if (strstr(why, text) == NULL)
		fail_msg("'%s' lacks '%s'", why, text);
}

#define REFUSES(field, value, error, text)                                                         \
	do {                                                                                       \
		struct kith_agent_config wrong = configs[0];                                       \
		wrong.field = value;                                                               \
		refuses(&wrong, error, text);                                                      \
	} while (0)

static void bad_settings_write_nothing(void **state)
{
	char long_text[2000] = "k=";

	(void)state;
	memset(long_text + 2, 'v', sizeof long_text - 3);
	refuses(NULL, KITH_EINVAL, "size");
	REFUSES(size, 0, KITH_EINVAL, "sizeof");
	REFUSES(state_dir, NULL, KITH_EINVAL, "state_dir");
	REFUSES(state_dir, long_text, KITH_EINVAL, "too long");
	REFUSES(profile, KITH_PROFILE_COUNT, KITH_EINVAL, "profile");
	REFUSES(listen, "10.0.0", KITH_EINVAL, "listen: '10.0.0'");
	REFUSES(listen, "[ff01::1]:0", KITH_EINVAL, "unicast");
	REFUSES(advertise, LIST("0.0.0.0"), KITH_EINVAL, "'0.0.0.0'");
	REFUSES(advertise, LIST("::1", "::1", "::1", "::1", "::1"), KITH_EINVAL, "at most 4");
	REFUSES(seeds, LIST("a b"), KITH_EINVAL, "'a b'");
	REFUSES(mesh, (enum kith_mesh)2, KITH_EINVAL, "2 is unknown");
	REFUSES(authorities, LIST("prod"), KITH_EINVAL, "'prod' is not a key");
	REFUSES(tags, LIST("a=b", "role"), KITH_EINVAL, "'role'");
	REFUSES(tags, LIST(long_text), KITH_ETOOBIG, "512");
	REFUSES(join_file, tmpdir_file(&dirs[1], "absent"), KITH_ENOTFOUND, "absent");
	REFUSES(join_file, tmpdir_write(&dirs[1], "junk", "x\n"), KITH_EMALFORMED, "junk:1");
	assert_int_not_equal(access(tmpdir_file(&dirs[0], KITH_STATE_LOCK), F_OK), 0);
}

static void conflicts_and_disk_errors_fail_the_open(void **state)
{
	struct kith_member other;
	char taken[56];
	int error;

	(void)state;
	start(1);
	other = self_of(1);
	refuses(&configs[1], KITH_ESTATE, "in use");
	REFUSES(listen, kith_addr_text(other.addrs, taken, sizeof taken), KITH_ESYSTEM, taken);
	tmpdir_limit(8);
	error = kith_agent_open(&agents[0], &configs[0], why, sizeof why);
	tmpdir_limit(0);
	assert_int_equal(error, KITH_ESYSTEM);
	admit(0, -2, 1);
	refuses(&configs[0], KITH_EEXPIRED, "expired");
}

static void tags_and_services_reach_the_peer(void **state)
{
	struct kith_agent_service web = {.name = "web", .port = 80};
	struct kith_member m;
	char role[8];

	(void)state;
	start_both();
	assert_int_equal(await(0, "b", "joined")->kind, KITH_AGENT_MEMBER);
	assert_int_equal(kith_agent_set_tags(agents[1], LIST("=db")), KITH_EINVAL);
	assert_int_equal(kith_agent_set_tags(agents[1], LIST("role=db")), 0);
	assert_non_null(await(0, "b", "updated")->member);
	m = agents[0]->events.member;
	assert_int_equal(kith_tag_get(m.tags, "role", role, sizeof role), 0);
	assert_string_equal(role, "db");
	assert_int_equal(kith_agent_register(agents[1], &web), 0);
	assert_int_equal(await(0, "b", "added")->kind, KITH_AGENT_SERVICE);
	assert_int_equal(kith_agent_deregister(agents[1], "web"), 0);
	await(0, "b", "removed");
	assert_int_equal(kith_agent_deregister(agents[1], "web"), KITH_ENOTFOUND);
	web.name = "db";
	assert_int_equal(kith_agent_register(agents[1], &web), KITH_ERIGHT);
	web.name = NULL;
	assert_int_equal(kith_agent_register(agents[1], &web), KITH_EINVAL);

	assert_int_equal(kith_node_leave(kith_agent_node(agents[1]), kith_agent_now()), 0);
	await(0, "b", "left");
	assert_int_equal(kith_node_forget(kith_agent_node(agents[0]), kith_agent_now(), &m.mid), 0);
	assert_null(await(0, "b", "reaped")->member);
}

static void a_removal_names_its_owner_after_that_is_forgotten(void **)
{
	const struct kith_member *owner;
	struct kith_member m;

	start_both();
	assert_int_equal(
		kith_agent_register(agents[1], &(struct kith_agent_service){.name = "web"}), 0);
	await(0, "b", "added");
	kith_node_self(kith_agent_node(agents[1]), &m);
	vanish(1);
	await(0, "b", "failed");
	assert_int_equal(kith_node_forget(kith_agent_node(agents[0]), kith_agent_now(), &m.mid), 0);
	owner = await(0, "b", "removed")->member;
	assert_non_null(owner);
	assert_string_equal(owner->name, "b");
	assert_non_null(owner->zone);
	assert_int_equal(owner->status, KITH_STATUS_LEFT);
}

static void a_service_without_addresses_has_its_members(void **state)
{
	static const uint8_t empty_array[] = {0x90}; /* as older agents send it */
	const struct kith_service_def old = {.name = "web", .id = "old", .addrs = {empty_array, 1}};
	struct kith_service s;
	int count = 0;

	(void)state;
	start_both();
	assert_int_equal(
		kith_agent_register(agents[1], &(struct kith_agent_service){.name = "web"}), 0);
	assert_int_equal(kith_node_service_put(kith_agent_node(agents[1]), kith_agent_now(), &old),
			 0);
	await(0, "b", "added");
	await(0, "b", "added");
	for (uint64_t cursor = 0; kith_node_services(kith_agent_node(agents[0]), &cursor, &s);
	     count++)
		assert_int_equal(s.addrs.len, 0);
	assert_int_equal(count, 2);
}

static void a_restart_restores_members_and_raises_the_epoch(void **state)
{
	uint32_t epoch;

	(void)state;
	start_both();
	assert_int_equal(
		kith_agent_register(agents[0], &(struct kith_agent_service){.name = "web"}), 0);
	await(1, "a", "added");
	epoch = self_of(1).epoch;
	vanish(0);
	vanish(1);
	start(1);
	await(1, "a", "joined");
	await(1, "a", "added");
	assert_true(self_of(1).epoch > epoch);
}

static int run_without_clock_calls(void)
{
	struct sock_filter rules[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_adjtimex, 2, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ, SYS_clock_adjtime, 1, 0),
		BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
		BPF_STMT(BPF_RET, SECCOMP_RET_KILL_PROCESS),
	};
	const struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
	const struct kith_agent_event *e;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0 ||
	    kith_agent_open(&agents[0], &configs[0], why, sizeof why) != 0 ||
	    kith_agent_next(agents[0], 0, &e) < 0)
		return 1;
	kith_agent_close(&agents[0]);
	return 0;
}

static void a_system_call_filter_does_not_kill_it(void **state)
{
	const pid_t child = fork();
	int status;

	(void)state;
	if (child == 0)
		_exit(run_without_clock_calls());
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

static void a_forked_worker_holds_neither_lock_nor_ports(void **state)
{
	struct kith_member self;
	char listen[56], byte;
	int pair[2];
	pid_t worker;

	(void)state;
	start_both();
	await(0, "b", "joined");
	self = self_of(0);
	configs[0].listen = kith_addr_text(self.addrs, listen, sizeof listen);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	worker = fork();
	if (worker == 0) {
		close(pair[0]);
		_exit(write(pair[1], "x", 1) != 1 || read(pair[1], &byte, 1) != 0);
	}
	close(pair[1]);
	assert_int_equal(read(pair[0], &byte, 1), 1);
	vanish(0);
	start(0);
	close(pair[0]);
	assert_int_equal(waitpid(worker, NULL, 0), worker);
}

/* Puts a socket of its own on every number, as a daemon might. Returns the step that failed. */
static int run_with_reused_descriptors(void)
{
	/* A child cannot free its copy, so agents[0] keeps that reachable for valgrind. */
	struct kith_agent *inherited = agents[0];
	const struct kith_agent_event *e;
	int pair[2];
	char byte;

	for (int fd = 3; fd < 256; fd++)
		close(fd);
	if (socketpair(AF_UNIX, SOCK_DGRAM, 0, pair) != 0)
		return 1;
	for (int fd = pair[1] + 1; fd < 256; fd++)
		dup2(pair[1], fd);
	if (kith_agent_next(agents[0], 0, &e) != KITH_ESTATE ||
	    kith_agent_leave(agents[0], 0) != KITH_ESTATE ||
	    kith_agent_set_tags(agents[0], LIST("k=v")) != KITH_ESTATE ||
	    kith_agent_register(agents[0], &(struct kith_agent_service){.name = "web"}) !=
		    KITH_ESTATE ||
	    kith_agent_deregister(agents[0], "web") != KITH_ESTATE ||
	    kith_agent_reload_keys(agents[0]) != KITH_ESTATE)
		return 2;
	kith_agent_close(&inherited);
	return count_fds() == 256 && recv(pair[0], &byte, 1, MSG_DONTWAIT) < 0 ? 0 : 3;
}

static void a_forked_child_keeps_its_own_descriptors(void **state)
{
	pid_t child;
	int status;

	(void)state;
	start_both();
	await(0, "b", "joined");
	child = fork();
	if (child == 0)
		_exit(run_with_reused_descriptors());
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

static void a_wrong_key_warns_until_it_is_reloaded(void **state)
{
	(void)state;
	admit(1, 2, 7);
	start_both();
	await(1, "", "certificate of b ends");
	assert_int_equal(await(1, "", "another cluster key")->kind, KITH_AGENT_WARNING);
	admit(1, 2, 1);
	assert_int_equal(kith_agent_reload_keys(agents[1]), 0);
	await(1, "a", "joined");
}

static void the_first_size_of_the_configuration_still_opens(void **state)
{
	(void)state;
	configs[0].size = offsetof(struct kith_agent_config, name);
	start(0);
	assert_string_equal(self_of(0).name, "a");
}

static void the_size_of_1_2_0_has_no_authorities(void **state)
{
	(void)state;
	configs[0].size = offsetof(struct kith_agent_config, authorities);
	configs[0].authorities = LIST("beyond the end");
	start(0);
	assert_string_equal(self_of(0).name, "a");
}

static void the_size_of_1_5_0_has_no_mesh(void **state)
{
	(void)state;
	configs[0].size = offsetof(struct kith_agent_config, mesh);
	configs[0].mesh = configs[1].mesh = KITH_MESH_PARTIAL;
	start_both();
	assert_int_equal(kith_node_mesh(kith_agent_node(agents[0])), KITH_MESH_FULL);
	assert_int_equal(kith_node_mesh(kith_agent_node(agents[1])), KITH_MESH_PARTIAL);
}

static void the_size_of_1_6_0_has_no_absence(void **state)
{
	(void)state;
	configs[0].size = offsetof(struct kith_agent_config, absence);
	configs[0].absence = configs[1].absence = "nap";
	start(0);
	assert_int_equal(self_of(0).absence_mode, KITH_ABSENCE_MODE_AUTO);
	assert_int_equal(kith_agent_open(&agents[1], &configs[1], why, sizeof why), KITH_EINVAL);
	assert_non_null(strstr(why, "'nap' is unknown: use auto, failure or sleep"));
	configs[1].absence = "sleep";
	start(1);
	assert_int_equal(self_of(1).absence_mode, KITH_ABSENCE_MODE_SLEEP);
}

static bool is_metered(int i)
{
	return kith_node_is_metered(kith_agent_node(agents[i]), NULL);
}

static void the_size_of_1_7_0_is_not_metered(void **state)
{
	(void)state;
	configs[0].size = offsetof(struct kith_agent_config, metered);
	configs[0].metered = configs[1].metered = "maybe";
	start(0);
	assert_false(is_metered(0));
	assert_int_equal(kith_agent_open(&agents[1], &configs[1], why, sizeof why), KITH_EINVAL);
	assert_non_null(strstr(why, "'maybe' is unknown: use yes or no"));
	configs[1].metered = "yes";
	start(1);
	assert_true(is_metered(1));
}

static void the_authority_of_the_file_counts_towards_the_limit(void **state)
{
	char texts[KITH_AUTHORITIES_MAX][KITH_KEY_TEXT_LEN + 1];

	(void)state;
	for (int i = 0; i < KITH_AUTHORITIES_MAX; i++) {
		const uint8_t seed[KITH_KEY_LEN] = {(uint8_t)(20 + i)};
		uint8_t key[KITH_KEY_LEN];

		assert_int_equal(kith_identity_public(seed, key, NULL), 0);
		kith_key_write(key, texts[i]);
	}
	REFUSES(authorities, LIST(texts[0], texts[1], texts[2], texts[3]), KITH_EINVAL,
		"more than 4");
	configs[0].authorities = LIST(texts[0], texts[1], texts[2], texts[0]);
	start(0);
}

static void await_outcome(uint32_t token, enum kith_outcome outcome)
{
	struct kith_query_result result;

	assert_int_equal(await(0, "", "message")->kind, KITH_AGENT_MESSAGE);
	assert_int_equal(kith_node_query_result_next(agents[0]->node, token, &result), 1);
	assert_int_equal(result.outcome, outcome);
}

static void results_and_the_timeout_of_a_query_end_the_wait(void **state)
{
	struct kith_mid target;
	struct kith_query query = {{.name = {(const uint8_t *)"q", 1}}, &target, 1, 20000, 0};
	uint64_t messages;
	uint32_t token;

	(void)state;
	start_both();
	target = await(0, "b", "joined")->member->mid;
	assert_int_equal(kith_node_query(agents[0]->node, kith_agent_now(), &query, &token), 0);
	await_outcome(token, KITH_OUTCOME_ACK);
	await_outcome(token, KITH_OUTCOME_EMPTY); /* b reads no queries */
	vanish(1);
	query.timeout_ms = 50;
	messages = kith_node_messages(agents[0]->node);
	assert_int_equal(kith_node_query(agents[0]->node, kith_agent_now(), &query, &token), 0);
	await_outcome(token, KITH_OUTCOME_END);
	assert_int_equal(kith_node_messages(agents[0]->node), messages + 1);
}

static void a_full_queue_reports_the_loss_after_its_last_event(void **state)
{
	const struct kith_agent_event *e;

	(void)state;
	start(0);
	for (int i = 0; i <= KITH_AGENT_QUEUE_MAX; i++)
		kith_agent_warn(&agents[0]->events, "filler");
	assert_int_equal(kith_agent_leave(agents[0], 301), KITH_EINVAL);
	assert_int_equal(kith_agent_leave(agents[0], 0), 0);
	assert_int_equal(kith_agent_leave(agents[0], 0), KITH_ESTATE);
	for (int i = 0; i < KITH_AGENT_QUEUE_MAX; i++)
		assert_non_null(kith_agent_events_take(&agents[0]->events, agents[0]->node));
	assert_int_equal(kith_agent_next(agents[0], -1, &e), 1);
	assert_int_equal(e->kind, KITH_AGENT_LOST);
	assert_int_equal(kith_agent_next(agents[0], -1, &e), KITH_ESTATE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(bad_settings_write_nothing, setup, teardown),
		cmocka_unit_test_setup_teardown(conflicts_and_disk_errors_fail_the_open, setup,
						teardown),
		cmocka_unit_test_setup_teardown(tags_and_services_reach_the_peer, setup, teardown),
		cmocka_unit_test_setup_teardown(a_service_without_addresses_has_its_members, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_removal_names_its_owner_after_that_is_forgotten,
						setup, teardown),
		cmocka_unit_test_setup_teardown(a_restart_restores_members_and_raises_the_epoch,
						setup, teardown),
		cmocka_unit_test_setup_teardown(a_system_call_filter_does_not_kill_it, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_forked_worker_holds_neither_lock_nor_ports, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_forked_child_keeps_its_own_descriptors, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_wrong_key_warns_until_it_is_reloaded, setup,
						teardown),
		cmocka_unit_test_setup_teardown(the_first_size_of_the_configuration_still_opens,
						setup, teardown),
		cmocka_unit_test_setup_teardown(the_size_of_1_5_0_has_no_mesh, setup, teardown),
		cmocka_unit_test_setup_teardown(the_size_of_1_6_0_has_no_absence, setup, teardown),
		cmocka_unit_test_setup_teardown(the_size_of_1_2_0_has_no_authorities, setup,
						teardown),
		cmocka_unit_test_setup_teardown(the_size_of_1_7_0_is_not_metered, setup, teardown),
		cmocka_unit_test_setup_teardown(the_authority_of_the_file_counts_towards_the_limit,
						setup, teardown),
		cmocka_unit_test_setup_teardown(results_and_the_timeout_of_a_query_end_the_wait,
						setup, teardown),
		cmocka_unit_test_setup_teardown(a_full_queue_reports_the_loss_after_its_last_event,
						setup, teardown),
	};

	return RUN_TESTS_OMITTING(
		tests, a_system_call_filter_does_not_kill_it,
		prctl(PR_GET_SECCOMP) >= 0 ? NULL : "this system has no system call filters");
}
