/* SPDX-License-Identifier: ISC */
/* Each call of <kith/client.h> once, against the kithd of KITH_SOCKET, which is alone in its cluster. As
 * `calls killed PID`: what becomes of an answer when that kithd is killed; as `calls slow PID`: of what is
 * offered while it stands still. As `calls pick NAME KEY...`: the id that each key belongs to. */
#include <kith/client.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	MS = 20000,     /* a bound for slow machines, no claim */
	IN_VAIN_MS = 50 /* for what does not come */
};

static struct kith_client *c;
static const struct kith_client_answer *answer;

#define CLAIM(what) \
	do { \
		if (!(what)) { \
			printf("line %d: %s (%s)\n", __LINE__, #what, kith_client_why(c)); \
			exit(1); \
		} \
	} while (0)

static void a_service_comes_back_as_it_was_said(void)
{
	const char *const addrs[] = {"127.0.0.1", NULL}, *const tags[] = {"v2", "blue", NULL};
	const struct kith_client_pair meta[] = {{"team", "a b"}, {NULL, NULL}};
	const struct kith_client_port ports[] = {{"admin", 9090}, {NULL, 0}};
	const struct kith_client_service api = {.name = "api", .id = "api-1", .addrs = addrs, .port = 80,
						.weight = 7, .health = KITH_SERVICE_WARNING, .note = "slow",
						.tags = tags, .meta = meta, .ports = ports};
	const struct kith_client_service *s;

	CLAIM(kith_client_register(c, &api, MS) == 0);
	CLAIM(kith_client_services(c, "api", MS, &answer) == 0 && answer->count == 1);
	s = answer->services;
	CLAIM(!answer->is_kept && !answer->is_isolated && *kith_client_why(c) == '\0');
	CLAIM(strcmp(s->name, "api") == 0 && strcmp(s->id, "api-1") == 0 && s->port == 80 && s->weight == 7);
	CLAIM(s->rtt_us == 0); /* it is of this host */
	CLAIM(strcmp(s->addrs[0], "127.0.0.1") == 0 && !s->addrs[1]);
	CLAIM(s->health == KITH_SERVICE_WARNING && strcmp(s->note, "slow") == 0);
	CLAIM(strcmp(s->tags[0], "v2") == 0 && strcmp(s->tags[1], "blue") == 0 && !s->tags[2]);
	CLAIM(strcmp(s->meta[0].key, "team") == 0 && strcmp(s->meta[0].value, "a b") == 0 && !s->meta[1].key);
	CLAIM(strcmp(s->ports[0].name, "admin") == 0 && s->ports[0].port == 9090 && !s->ports[1].name);
}

static void members_are_listed(void)
{
	const struct kith_client_member *m;

	CLAIM(kith_client_members(c, MS, &answer) == 0 && answer->count == 1);
	m = answer->members;
	CLAIM(m->is_self && m->status == KITH_STATUS_ALIVE && m->addrs[0] != NULL && strlen(m->id) == 32);
	CLAIM(strcmp(m->tags[0].key, "role") == 0 && strcmp(m->tags[0].value, "db") == 0);
}

/* One more of the name wakes who polls; what is not of the name does not. */
static void a_change_is_waited_for(void)
{
	const struct kith_client_service web = {.name = "web"}, other = {.name = "other"};
	struct pollfd p = {.events = POLLIN};

	CLAIM(kith_client_wait(c, "web", MS) == 1); /* it was never asked for */
	CLAIM(kith_client_services(c, "web", MS, &answer) == 0 && answer->count == 0);
	p.fd = kith_client_fd(c, MS);
	CLAIM(p.fd >= 0);
	CLAIM(kith_client_register(c, &other, MS) == 0);
	CLAIM(poll(&p, 1, MS) == 1);
	CLAIM(kith_client_wait(c, "web", 0) == 0);
	CLAIM(kith_client_register(c, &web, MS) == 0);
	CLAIM(kith_client_wait(c, "web", MS) == 1);
	CLAIM(kith_client_services(c, "web", MS, &answer) == 0 && answer->count == 1);
	CLAIM(kith_client_wait(c, "web", 0) == 0);
}

/* A loop of events waits in one place alone. */
static void who_gives_no_time_reaches_it_too(void)
{
	struct kith_client *other;
	int tries = 0, fd;

	CLAIM(kith_client_new(&other, NULL) == 0);
	while ((fd = kith_client_fd(other, 0)) < 0 && tries < 100)
		tries++;
	CLAIM(fd >= 0);
	kith_client_free(&other);
}

/*
 * The choice itself is tests/unit/base/test_base_rendezvous.c's, and that kithd makes the same,
 * client.sh's.
 */
static void a_key_has_its_place(void)
{
	CLAIM(kith_client_pick(c, "web", "anna", 0, MS, &answer) == KITH_EINVAL);
	CLAIM(kith_client_pick(c, "web", "anna", 2, MS, &answer) == 0 && answer->count == 1);
	CLAIM(strcmp(answer->services[0].id, "web") == 0);
	/* A key from the answer that this one replaces. */
	CLAIM(kith_client_pick(c, "web", answer->services[0].id, 1, MS, &answer) == 0);
	CLAIM(answer->count == 1);
}

static void it_is_withdrawn(void)
{
	CLAIM(kith_client_deregister(c, "web", MS) == 0);
	CLAIM(kith_client_deregister(c, "web", MS) == KITH_ENOTFOUND);
	CLAIM(kith_client_services(c, "web", MS, &answer) == 0 && answer->count == 0);
}

/* What a child does with the client it was born with leaves the parent's services alone. */
static void a_child_has_a_client_of_its_own(void)
{
	int status;
	pid_t child = fork();

	if (child == 0) {
		const bool works = kith_client_services(c, "api", MS, &answer) == 0 && answer->count == 1 &&
				   kith_client_deregister(c, "api-1", MS) == KITH_ENOTFOUND;

		kith_client_free(&c);
		_exit(works ? 0 : 1);
	}
	CLAIM(waitpid(child, &status, 0) == child && status == 0);
	CLAIM(kith_client_services(c, "api", MS, &answer) == 0 && answer->count == 1);
}

static void a_refusal_has_its_reason(void)
{
	const struct kith_client_service bad = {.name = ""};

	CLAIM(kith_client_register(c, &bad, MS) == KITH_EINVAL && *kith_client_why(c) != '\0');
}

static void an_answer_is_kept(pid_t kithd)
{
	const struct kith_client_service second = {.name = "web", .id = "web-2"};

	CLAIM(kith_client_services(c, "web", MS, &answer) == 0 && answer->count == 1 && !answer->is_kept);
	CLAIM(kith_client_register(c, &second, MS) == 0);
	CLAIM(kith_client_wait(c, "web", MS) == 1);
	CLAIM(kill(kithd, SIGKILL) == 0);
	do
		CLAIM(kith_client_services(c, "web", MS, &answer) == 0 && answer->count > 0);
	while (!answer->is_kept);
	CLAIM(strcmp(answer->services[0].node, "a") == 0 && *kith_client_why(c) != '\0');
	CLAIM(kith_client_wait(c, "web", IN_VAIN_MS) == 0); /* though something changed before */
	CLAIM(kith_client_services(c, "never asked", MS, &answer) == KITH_EUNREACHABLE);
}

/* What was offered in vain is offered again, whatever becomes of the others; and what kithd heard of late
 * is withdrawn all the same. */
static void an_answer_is_late(pid_t kithd)
{
	const struct kith_client_service bad = {.name = ""}, good = {.name = "good"};
	const struct kith_client_service late = {.name = "late"};

	CLAIM(kill(kithd, SIGSTOP) == 0);
	CLAIM(kith_client_register(c, &bad, IN_VAIN_MS) == KITH_ETIMEOUT);
	CLAIM(kith_client_register(c, &good, IN_VAIN_MS) == KITH_ETIMEOUT);
	CLAIM(kill(kithd, SIGCONT) == 0);
	CLAIM(kith_client_services(c, "good", MS, &answer) == 0 && answer->count == 1);
	CLAIM(kill(kithd, SIGSTOP) == 0);
	CLAIM(kith_client_register(c, &late, IN_VAIN_MS) == KITH_ETIMEOUT);
	CLAIM(kill(kithd, SIGCONT) == 0);
	CLAIM(kith_client_deregister(c, "late", MS) == 0);
	CLAIM(kith_client_services(c, "late", MS, &answer) == 0 && answer->count == 0);
	CLAIM(kill(kithd, SIGSTOP) == 0);
	CLAIM(kith_client_register(c, &late, IN_VAIN_MS) == KITH_ETIMEOUT);
	CLAIM(kith_client_deregister(c, "late", IN_VAIN_MS) == KITH_ETIMEOUT);
	CLAIM(kill(kithd, SIGCONT) == 0);
	while (kith_client_services(c, "late", MS, &answer) == 0 && answer->count > 0)
		CLAIM(kith_client_wait(c, "late", MS) == 1);
	CLAIM(kith_client_services(c, "good", MS, &answer) == 0 && answer->count == 1);
}

/* kithd restarts while this process is stopped. */
static void a_restored_service_is_withdrawn(const char *name)
{
	const struct kith_client_service service = {.name = name};

	CLAIM(kith_client_register(c, &service, MS) == 0);
	CLAIM(raise(SIGSTOP) == 0);
	CLAIM(kith_client_deregister(c, name, MS) == 0);
	CLAIM(kith_client_services(c, name, MS, &answer) == 0 && answer->count == 0);
}

/* kithd dies while this process is stopped, and is back after the second stop. */
static void a_withdrawal_waits_for_kithd(const char *name)
{
	const struct kith_client_service service = {.name = name};

	CLAIM(kith_client_register(c, &service, MS) == 0);
	CLAIM(raise(SIGSTOP) == 0);
	CLAIM(kith_client_deregister(c, name, MS) == KITH_EUNREACHABLE);
	CLAIM(kith_client_last_outcome(c) == KITH_CLIENT_NOT_SENT);
	CLAIM(puts("pending") >= 0 && fflush(stdout) == 0 && raise(SIGSTOP) == 0);
	CLAIM(kith_client_services(c, name, MS, &answer) == 0 && answer->count == 0);
	CLAIM(kith_client_deregister(c, name, MS) == KITH_ENOTFOUND);
}

static void pick(const char *name, char **keys)
{
	for (; *keys != NULL; keys++) {
		CLAIM(kith_client_pick(c, name, *keys, 1, MS, &answer) == 0 && answer->count == 1);
		puts(answer->services[0].id);
	}
}

int main(int argc, char **argv)
{
	if (kith_client_new(&c, "/nonexistent") != 0)
		return 1;
	CLAIM(kith_client_services(c, "web", MS, &answer) == KITH_EUNREACHABLE);
	CLAIM(strstr(kith_client_why(c), "/nonexistent") != NULL);
	CLAIM(kith_client_fd(c, MS) == KITH_EUNREACHABLE);
	CLAIM(kith_client_wait(c, "web", IN_VAIN_MS) == 0); /* else its caller asks all the time */
	kith_client_free(&c);
	if (kith_client_new(&c, NULL) != 0)
		return 1;
	if (argc > 2) {
		if (strcmp(argv[1], "pick") == 0)
			pick(argv[2], argv + 3);
		else if (strcmp(argv[1], "restart") == 0)
			a_restored_service_is_withdrawn(argv[2]);
		else if (strcmp(argv[1], "down") == 0)
			a_withdrawal_waits_for_kithd(argv[2]);
		else if (strcmp(argv[1], "slow") == 0)
			an_answer_is_late((pid_t)strtol(argv[2], NULL, 10));
		else
			an_answer_is_kept((pid_t)strtol(argv[2], NULL, 10));
		kith_client_free(&c);
		return 0;
	}
	a_service_comes_back_as_it_was_said();
	members_are_listed();
	a_change_is_waited_for();
	who_gives_no_time_reaches_it_too();
	a_key_has_its_place();
	it_is_withdrawn();
	a_child_has_a_client_of_its_own();
	a_refusal_has_its_reason();
	kith_client_free(&c);
	return 0;
}
