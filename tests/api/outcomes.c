/* SPDX-License-Identifier: ISC */
/* outcomes PID: provokes each outcome of a change. PID is the kithd behind KITH_SOCKET. */
#include <kith/client.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

enum { PATIENCE_MS = 20000 };

static struct kith_client *c;

static void expect(const char *step, int rc, int wanted_rc, enum kith_client_outcome outcome)
{
	if (rc == wanted_rc && kith_client_last_outcome(c) == outcome &&
	    !kith_client_last_unstored(c))
		return;
	fprintf(stderr, "%s: %d, outcome %d: %s\n", step, rc, (int)kith_client_last_outcome(c),
		kith_client_why(c));
	exit(1);
}

static int drain(bool on, const char *key)
{
	return kith_client_drain(c, "retried", on, NULL, key, PATIENCE_MS);
}

int main(int argc, char **argv)
{
	const struct kith_client_service service = {.name = "retried"};
	const pid_t pid = argc == 2 ? (pid_t)strtol(argv[1], NULL, 10) : 0;
	const struct kith_client_answer *answer;
	int rc;

	if (pid <= 0 || kith_client_new(&c, NULL) != 0)
		return 2;
	expect("register", kith_client_register(c, &service, PATIENCE_MS), 0, KITH_CLIENT_DONE);
	expect("drain", drain(true, "k"), 0, KITH_CLIENT_DONE);
	expect("reused key", drain(false, "k"), KITH_EREFUSED, KITH_CLIENT_REFUSED);
	expect("invalid key", drain(false, ""), KITH_EINVAL, KITH_CLIENT_NOT_SENT);
	expect("undrain", drain(false, NULL), 0, KITH_CLIENT_DONE);
	expect("repeat", drain(true, "k"), 0, KITH_CLIENT_DONE);
	rc = kith_client_services(c, service.name, PATIENCE_MS, &answer);
	expect("still usable", rc == 0 ? (int)answer->count : rc, 1, KITH_CLIENT_DONE);

	kill(pid, SIGSTOP);
	while ((rc = kith_client_register(c, &service, 50)) == 0)
		continue;
	kill(pid, SIGCONT);
	expect("stalled", rc, KITH_ETIMEOUT, KITH_CLIENT_UNKNOWN);
	expect("deregister", kith_client_deregister(c, service.name, PATIENCE_MS), 0,
	       KITH_CLIENT_DONE);
	kith_client_free(&c);
	return 0;
}
