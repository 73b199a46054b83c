/* SPDX-License-Identifier: ISC */
/*
 * model SEED STEPS KITHD ARGUMENT...
 *
 * Makes random calls, forks and changes while kithd restarts, freezes and crashes. Each name has at
 * most one instance, so a port stands for its whole answer. The claims are:
 *
 * - An answer that is not kept has every confirmed change.
 * - A loop that wakes only for the descriptor ends with kithd's view, and then sleeps.
 */
#include <kith/client.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NAMES = 80, BUSY_NAMES = 4, LONG_MS = 20000, QUIET_MS = 30, WAKES_MAX = 50 };

static struct kith_client *reader, *writer;
static int descriptor, loop, step;
static int ports[NAMES], seen[NAMES];
static char names[NAMES][8], **command;
static enum { DOWN, UP, FROZEN } state;
static pid_t kithd;
static uint64_t seed;

#define CLAIM(what) claim(what, #what, __LINE__)

static void claim(bool holds, const char *what, int line)
{
	if (holds)
		return;
	printf("step %d, line %d: %s (%s; %s)\n", step, line, what, kith_client_why(reader),
	       kith_client_why(writer));
	exit(1);
}

static int below(int n)
{
	seed = seed * 6364136223846793005u + 1442695040888963407u;
	return (int)((seed >> 33) % (uint64_t)n);
}

static int some_name(void)
{
	return below(below(4) > 0 ? BUSY_NAMES : NAMES);
}

static void bring_up(void)
{
	const struct kith_client_answer *a;

	if (state == DOWN && (kithd = fork()) == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		execv(command[0], command);
		_exit(127);
	}
	CLAIM(kithd > 0 && kill(kithd, SIGCONT) == 0);
	while (kith_client_members(writer, LONG_MS, &a) != 0 || a->is_kept)
		CLAIM(kith_client_wait(writer, NULL, LONG_MS) == 1);
	state = UP;
}

static void strike(int signal)
{
	int status;

	CLAIM(kill(kithd, signal) == 0 && waitpid(kithd, &status, WUNTRACED) == kithd);
	CLAIM(signal != SIGTERM || status == 0);
	state = signal == SIGSTOP ? FROZEN : DOWN;
}

/* Each instance has a new id, because kithd delays frequent changes of one. */
static void change(int i)
{
	char id[16];
	const struct kith_client_service s = {
		.name = names[i], .id = id, .port = (uint16_t)(step + 1)};

	snprintf(id, sizeof(id), "i%d", ports[i]);
	CLAIM(ports[i] == 0 || kith_client_deregister(writer, id, LONG_MS) == 0);
	ports[i] = below(4) > 0 ? s.port : 0;
	snprintf(id, sizeof(id), "i%d", ports[i]);
	CLAIM(ports[i] == 0 || kith_client_register(writer, &s, LONG_MS) == 0);
}

static void look(int i, int timeout_ms)
{
	struct kith_client_view *view = NULL;
	struct kith_client_answer own;
	const struct kith_client_answer *a = &own;
	const int way = (step + i) % 3;
	int rc;

	if (way == 0)
		rc = kith_client_services(reader, names[i], timeout_ms, &a);
	else if (way == 1)
		rc = kith_client_pick(reader, names[i], "key", 2, timeout_ms, &a);
	else if ((rc = kith_client_get_view(reader, names[i], NULL, timeout_ms, &view)) == 0)
		rc = kith_client_view_read(view, &own);
	CLAIM(timeout_ms < LONG_MS || (rc == 0 && !a->is_kept));
	seen[i] = -1;
	if (rc == 0 && !a->is_kept) {
		seen[i] = a->count > 0 ? a->services[0].port : 0;
		CLAIM(state != DOWN && a->count <= 1 && seen[i] == ports[i]);
	}
	kith_client_view_unref(&view);
}

static void serve(int i, int timeout_ms)
{
	if (kith_client_wait(reader, names[i], 0) == 1)
		look(i, timeout_ms);
}

static bool is_equal(void)
{
	for (int i = 0; i < NAMES; i++)
		if (seen[i] != ports[i])
			return false;
	return true;
}

static bool wakes(bool is_edge, int timeout_ms)
{
	return is_edge ? epoll_wait(loop, &(struct epoll_event){0}, 1, timeout_ms) == 1
		       : poll(&(struct pollfd){.fd = descriptor, .events = POLLIN}, 1,
			      timeout_ms) == 1;
}

static void converge(bool is_edge)
{
	for (int count = 0; wakes(is_edge, is_equal() ? QUIET_MS : LONG_MS); count++) {
		CLAIM(count < WAKES_MAX);
		for (int i = 0; i < NAMES; i++)
			serve(i, LONG_MS);
	}
	CLAIM(is_equal());
}

static void use_in_child(int i)
{
	const pid_t child = fork();
	int status;

	if (child == 0) {
		if (i % 2 == 0) {
			CLAIM(kith_client_descriptor(reader) == descriptor);
			converge(false);
		}
		kith_client_free(&reader);
		kith_client_free(&writer);
		_exit(0);
	}
	CLAIM(waitpid(child, &status, 0) == child && status == 0);
}

static void act(void)
{
	static const int signals[] = {SIGSTOP, SIGSTOP, SIGTERM, SIGKILL};
	const int draw = below(100), i = some_name();
	const int timeout_ms = state == UP && below(2) == 0 ? LONG_MS : 0;
	const struct kith_client_answer *a;

	if (draw < 30)
		look(i, timeout_ms);
	else if (draw < 55)
		serve(i, timeout_ms);
	else if (draw < 58) /* a query that the loop never waits for */
		(void)!kith_client_services(reader, "*", timeout_ms, &a);
	else if (state != UP)
		bring_up();
	else if (draw < 88)
		change(i);
	else if (draw < 92)
		strike(signals[below(4)]);
	else if (draw < 94)
		use_in_child(i);
	else
		converge(draw % 2 == 0);
}

int main(int argc, char **argv)
{
	if (argc < 4)
		return 2;
	seed = strtoull(argv[1], NULL, 10);
	command = argv + 3;
	for (int i = 0; i < NAMES; i++) {
		snprintf(names[i], sizeof(names[i]), "s%d", i % 100);
		seen[i] = -1;
	}
	CLAIM(kith_client_new(&reader, NULL) == 0 && kith_client_new(&writer, NULL) == 0);
	descriptor = kith_client_descriptor(reader);
	loop = epoll_create1(EPOLL_CLOEXEC);
	CLAIM(epoll_ctl(loop, EPOLL_CTL_ADD, descriptor,
			&(struct epoll_event){.events = EPOLLIN | EPOLLET}) == 0);
	bring_up();
	converge(true);
	for (step = 0; step < strtol(argv[2], NULL, 10); step++)
		act();
	bring_up();
	converge(true);
	CLAIM(kith_client_fd(reader, 0) == descriptor);
	kith_client_free(&reader);
	kith_client_free(&writer);
	strike(SIGTERM);
	return 0;
}
