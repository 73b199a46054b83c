/* SPDX-License-Identifier: ISC */
/* Tells the stored entries of this boot from those of an earlier one. */
#include "base/time.h"
#include "registry/offers_in.h"

void kith_boot_write(const struct kith_offers *o, struct kith_writer *w)
{
	kith_write_key_u64(w, "uptime_us", (uint64_t)o->machine.uptime_us);
	kith_write_key_u64(w, "unix_ms", (uint64_t)o->machine.unix_ms);
}

/* The kernel's boot id is hidden from the systemd unit, so the clocks decide: an entry is from an
 * earlier boot if the uptime has gone back, or if the entry is older than the uptime. */
bool kith_boot_is_current(const struct kith_machine *machine, struct kith_value entry)
{
	const uint64_t uptime_us = (uint64_t)machine->uptime_us,
		       unix_ms = (uint64_t)machine->unix_ms;
	uint64_t then_us, then_ms;

	return kith_value_u64(kith_value_get(entry, "uptime_us"), &then_us) &&
	       kith_value_u64(kith_value_get(entry, "unix_ms"), &then_ms) && then_us <= uptime_us &&
	       (then_ms >= unix_ms || unix_ms - then_ms <= uptime_us / KITH_MS);
}
