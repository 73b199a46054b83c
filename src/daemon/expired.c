/* SPDX-License-Identifier: ISC */
/* Holds back the start while the certificate has expired by a clock that may be wrong. */
#include "daemon/daemon.h"
#include "daemon/net/held.h"
#include "program/notify.h"
#include "host/clock.h"
#include <signal.h>
#include <string.h>

enum { SLACK_S = 3600 }; /* see CERTIFICATE in kith-protocol(7) */

static bool must_wait(const struct kith_setup *s)
{
	return (int64_t)s->certificate.not_after + SLACK_S < kith_clock_unix_ms() / 1000 &&
	       !kith_clock_is_trusted();
}

/* Returns false if a signal asks for a stop. Handles it here because process 1 has no default
 * action. */
static bool pause_a_second(void)
{
	static const struct timespec second = {.tv_sec = 1};
	sigset_t signals, before;
	int got;

	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGHUP);
	pthread_sigmask(SIG_BLOCK, &signals, &before);
	got = sigtimedwait(&signals, NULL, &second);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return got != SIGTERM && got != SIGINT;
}

/* Returns whether the wait is over; *code is then 0 or an exit code. */
static bool try_again(struct kith_daemon *d, struct kith_setup *s, int *code, struct kith_report *r)
{
	struct kith_report ignored = {0};
	char path[KITH_PATH_MAX];
	enum kith_file_result locked;

	*code = kith_setup_read(s, d->conf, &d->state, r, &ignored);
	kith_report_clear(&ignored);
	if (*code != 0 || must_wait(s))
		return *code != 0;
	memcpy(path, d->state.path, sizeof path);
	locked = kith_state_open(&d->state, path, r);
	if (locked == KITH_FILE_BUSY) { /* kith join is still writing */
		kith_report_clear(r);
		return false;
	}
	*code = kith_file_exit_code(locked);
	if (*code == 0) /* the epoch may have moved while the directory was unlocked */
		*code = kith_setup_read(s, d->conf, &d->state, r, &ignored);
	kith_report_clear(&ignored);
	return true;
}

int kith_expired_wait(struct kith_daemon *d, struct kith_setup *s, struct kith_report *r)
{
	char cure[KITH_NAME_MAX + 128];
	int code = 0;

	if (!must_wait(s))
		return 0;
	snprintf(cure, sizeof cure,
		 "set the clock; or on the host with the authority file: kith renew %s --file; "
		 "then here: "
		 "kith join FILE",
		 s->id.name);
	kith_log(d->host.log, CERTIFICATE_WAITING, kith_f_text("cure", cure));
	kith_held_discard_stored();
	kith_notify("READY=1\nSTATUS=waiting: the certificate has expired, or the clock is wrong");
	kith_state_close(&d->state);
	d->state.lock_fd = -1;
	do {
		kith_notify("WATCHDOG=1");
		if (!pause_a_second())
			return kith_setup_blame(KITH_EEXPIRED, s, r);
	} while (!try_again(d, s, &code, r));
	kith_notify("STATUS=");
	return code;
}
