/* SPDX-License-Identifier: ISC */
#include "api/state/relief.h"

#include "api/state/absence.h"
#include "base/time.h"

static const kith_us listed_us =
	660 * KITH_SECOND;			  /* by then the core has forgotten a young host */
static const kith_us lead_us = 600 * KITH_SECOND; /* a replacement may start before the failure */
static const kith_us scan_gap_us = 5 * KITH_SECOND, scan_gap_per_failure_us = 50 * KITH_MS;

/* A running member has joined neither after its certificate was signed, nor after its status began.
 * Each date alone would mislead: a renewal resets the first, and a restart the second. */
static bool has_joined_since(const struct kith_app *s, const struct kith_member *m, kith_us from)
{
	const int64_t from_unix_ms = s->t.unix_ms - (s->t.now - from) / KITH_MS;
	struct kith_certificate c;
	struct kith_member whole;

	return m->status == KITH_STATUS_ALIVE && !m->unconfirmed && m->since >= from &&
	       kith_node_member(s->host.node, &m->mid, &whole) == 0 &&
	       kith_certificate_read(whole.certificate.p, whole.certificate.len, &c) == 0 &&
	       (int64_t)c.serial >= from_unix_ms;
}

static bool has_new_instance(const struct kith_app *s, struct kith_bytes service, kith_us from)
{
	const struct kith_offer_range range = kith_directory_offers(s->host.directory, service);

	for (uint32_t i = 0; i < range.count; i++)
		if (has_joined_since(s, kith_range_offer(&range, i)->member, from))
			return true;
	return false;
}

static bool has_new_host_without_services(const struct kith_app *s, kith_us from)
{
	for (uint32_t i = 0; i < s->host.directory->member_count; i++) {
		const struct kith_member *m = kith_directory_by_id(s->host.directory, i);

		if (has_joined_since(s, m, from) && kith_directory_offer_of(m, 0) == NULL &&
		    kith_member_is_transient(s->host.node, m))
			return true;
	}
	return false;
}

static bool is_relieved(const struct kith_app *s, const struct kith_member *failed)
{
	const kith_us from = failed->since - lead_us;
	const struct kith_offer *o;
	uint32_t count = 0;

	for (; (o = kith_directory_offer_of(failed, count)) != NULL; count++)
		if (!has_new_instance(s, o->service.name, from))
			return false;
	return count > 0 || has_new_host_without_services(s, from);
}

void kith_relief_tick(struct kith_app *s)
{
	const struct kith_directory *d = s->host.directory;
	struct kith_view view;

	if (s->t.now < s->next_relief_at || kith_alone_is_keeping(&d->alone))
		return;
	kith_node_view(s->host.node, &view);
	s->next_relief_at = s->t.now + scan_gap_us + view.failed * scan_gap_per_failure_us;
	for (uint32_t i = 0; view.failed > 0 && i < d->member_count; i++) {
		const struct kith_member *m = kith_directory_by_id(d, i);

		if (m->status == KITH_STATUS_FAILED &&
		    kith_us_elapsed(m->since, s->t.now) >= listed_us &&
		    kith_member_is_transient(s->host.node, m) && is_relieved(s, m))
			(void)kith_node_forget(s->host.node, s->t.now, &m->mid);
	}
}
