/* SPDX-License-Identifier: ISC */
/* The row kith.chaos: validates a fault for this host's gossip and passes it to the daemon. */
#include "api/calls/native.h"

#include <inttypes.h>
#include <stdio.h>

enum { PERCENT, DELAY_MS, FOR_MS, SETTINGS, WHY_BYTES = 160 };

static const struct {
	const char *name, *noun, *unit, *range;
	uint32_t max;
} settings[SETTINGS] = {
	[PERCENT] = {"percent", "loss", "%", "1% to 100%", 100},
	[DELAY_MS] = {"delay_ms", "delay", "ms", "1ms to 10s", 10000},
	[FOR_MS] = {"for_ms", "duration", "ms", "1ms to 1h", 3600000},
};

static const struct fault {
	const char *name;
	unsigned accepted; /* one bit for each setting */
	uint32_t values[SETTINGS];
} faults[] = {
	{"loss", 1 << PERCENT | 1 << FOR_MS, {20, 0, 60000}},
	{"delay", 1 << DELAY_MS | 1 << FOR_MS, {0, 200, 60000}},
	{"cut", 1 << FOR_MS, {100, 0, 60000}},
	{"off", 0, {0, 0, 0}},
};

static bool read_settings(struct kith_value args, struct fault *f, char why[WHY_BYTES])
{
	for (int i = 0; i < SETTINGS; i++) {
		uint64_t value;

		if (!kith_value_u64(kith_value_get(args, settings[i].name), &value))
			continue;
		if ((f->accepted & 1U << i) == 0) {
			snprintf(why, WHY_BYTES, "'%s' takes no %s: omit it", f->name,
				 settings[i].noun);
			return false;
		}
		if (value == 0 || value > settings[i].max) {
			snprintf(why, WHY_BYTES, "a %s of %" PRIu64 "%s is out of range: use %s",
				 settings[i].noun, value, settings[i].unit, settings[i].range);
			return false;
		}
		f->values[i] = (uint32_t)value;
	}
	return true;
}

static bool read_fault(struct kith_value args, struct fault *f, char why[WHY_BYTES])
{
	struct kith_bytes name = {0};

	(void)kith_value_text(kith_value_get(args, "fault"), &name);
	for (size_t i = 0; i < sizeof(faults) / sizeof(*faults); i++) {
		*f = faults[i];
		if (kith_bytes_are(name, f->name))
			return read_settings(args, f, why);
	}
	snprintf(why, WHY_BYTES, "'%.*s' is not a fault: use loss, delay, cut or off",
		 name.len < 32 ? (int)name.len : 32, (const char *)name.p);
	return false;
}

void kith_chaos_call(struct kith_request *r)
{
	const struct kith_rpc_host *host = &r->s->host;
	struct kith_gossip_fault fault;
	char why[WHY_BYTES];
	struct fault f;

	if (!read_fault(r->args, &f, why)) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
		return;
	}
	fault = (struct kith_gossip_fault){f.values[PERCENT], f.values[DELAY_MS], f.values[FOR_MS]};
	r->is_unchanged = host->chaos == NULL || !host->chaos(host->ctx, &fault);
	if (r->is_unchanged && fault.for_ms > 0) {
		kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED,
				  "chaos.allow is off on this host; nothing changed",
				  "set allow = yes under [chaos] in kith.conf, then: kith reload");
		return;
	}
	kith_reply_ok(r);
	kith_write_key_map(&r->w, "chaos");
	kith_write_key_text(&r->w, "fault", f.name);
	for (int i = 0; i < SETTINGS; i++)
		kith_write_key_u64(&r->w, settings[i].name, f.values[i]);
	kith_write_end(&r->w);
	kith_reply_end(r);
}
