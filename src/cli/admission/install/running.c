/* SPDX-License-Identifier: ISC */
#include "cli/admission/install/running.h"

#include "base/text.h"
#include "cli/admission/signer/calls.h"
#include "cli/admission/signer/delivery.h"
#include "cli/host/place.h"
#include "cli/rpc/ask.h"
#include "files/receipt.h"

#include <string.h>
#include <time.h>

static enum kith_exit await_receipt(struct kith_cli *c, const char *dir,
				    const struct kith_idfile *f, enum kith_receipt_line line)
{
	enum { POLL_MS = 20 };
	const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};

	for (int64_t waited_ms = 0; !kith_receipt_lists(dir, f, line); waited_ms += POLL_MS) {
		if (line == KITH_RECEIPT_CERTIFICATE &&
		    kith_receipt_lists(dir, f, KITH_RECEIPT_REFUSED))
			return kith_cli_fail(
				c, KITH_EXIT_REFUSED, "certificate",
				"the program received a warning with the reason; see its log",
				"the embedded member in %s refused the new certificate", dir);
		if (waited_ms >= c->timeout_ms)
			return kith_cli_fail(
				c, KITH_EXIT_TIMEOUT, "timeout",
				"check that its program calls kith_agent_next() and names no "
				"other identity file, then repeat the command",
				"the embedded member in %s did not confirm the change", dir);
		nanosleep(&pause, NULL);
	}
	return KITH_EXIT_YES;
}

static const char *id_of(const struct kith_idfile *f, char id[KITH_ID_TEXT])
{
	struct kith_certificate cert = {0};
	struct kith_mid mid;

	(void)kith_cert_read(f->certificate, f->certificate_len, &cert);
	kith_mid_make(&mid, cert.identity);
	kith_hex_write(mid.b, sizeof(mid.b), id);
	return id;
}

enum kith_exit kith_running_find(struct kith_cli *c, const char *dir, const struct kith_idfile *f)
{
	char id[KITH_ID_TEXT];
	struct kith_reply r;
	enum kith_exit got;

	if (kith_receipt_holder(dir) == KITH_HOLDER_EMBEDDED)
		return KITH_EXIT_YES;
	got = kith_ask_plain(c, "kith.status", NULL, NULL, &r);
	if (got == KITH_EXIT_YES &&
	    strcmp(kith_reply_text(&r, r.root, "self.id", ""), id_of(f, id)) != 0)
		got = KITH_EXIT_UNREACHABLE;
	kith_reply_fini(&r);
	if (got != KITH_EXIT_UNREACHABLE)
		return got;
	memset(&c->failure, 0, sizeof(c->failure));
	return kith_cli_fail(c, got, "daemon_down",
			     "if it has just stopped, its log says why\n"
			     "otherwise repeat the command with that member's --socket",
			     "%s runs and does not answer at %s", f->name, c->socket);
}

enum kith_exit kith_running_take_certificate(struct kith_cli *c, const char *dir,
					     const struct kith_idfile *f)
{
	struct kith_delivery d = {.has_arrived = false};
	char id[KITH_ID_TEXT];
	enum kith_exit got;

	if (kith_receipt_holder(dir) == KITH_HOLDER_EMBEDDED)
		return await_receipt(c, dir, f, KITH_RECEIPT_CERTIFICATE);
	got = kith_delivery_find(c, id_of(f, id), &d.member);
	if (got != KITH_EXIT_YES || d.member.cert.serial >= kith_admit_certificate(f).serial)
		return got;
	kith_delivery_set(&d, f);
	for (unsigned i = 0; got == KITH_EXIT_YES && i < f->vouching_count; i++)
		got = kith_vouch_tell(c, &f->vouchings[i]);
	return got == KITH_EXIT_YES ? kith_delivery_send(c, &d) : got;
}

enum kith_exit kith_running_take_keys(struct kith_cli *c, const char *dir,
				      const struct kith_idfile *f)
{
	KITH_SCOPED_REPLY(r);

	if (kith_receipt_holder(dir) == KITH_HOLDER_EMBEDDED)
		return await_receipt(c, dir, f, KITH_RECEIPT_KEYS);
	return kith_ask_plain(c, "kith.reload", NULL, NULL, &r);
}

enum kith_exit kith_running_lags(struct kith_cli *c, const char *path)
{
	return kith_cli_append(c, "; %s is changed, but not yet in effect", path);
}

enum kith_exit kith_running_undo(struct kith_cli *c, const struct kith_credentials *stored)
{
	const bool is_undone =
		kith_place_become_owner(stored->state->path) == 0 && kith_credentials_undo(stored);

	kith_place_return();
	return is_undone ? c->failure.exit : kith_running_lags(c, stored->path);
}
