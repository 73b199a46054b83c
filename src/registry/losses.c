/* SPDX-License-Identifier: ISC */
#include "registry/losses.h"
#include "base/text.h"

#include <string.h>

struct clause {
	struct kith_text text;
	const char *service; /* NULL after the first item */
};

static void begin_item(struct clause *c, const char *words)
{
	if (c->service != NULL) {
		kith_text_str(&c->text, c->text.len > 0 ? "; " : "");
		kith_text_str(&c->text, c->service);
	}
	kith_text_str(&c->text, c->service != NULL ? ": dropped " : ", ");
	kith_text_str(&c->text, words);
	c->service = NULL;
}

static bool has_port(const struct kith_definition *d, struct kith_bytes wanted)
{
	struct kith_service_def def;
	struct kith_bytes name;
	uint16_t port;

	kith_definition_def(d, &def);
	for (size_t at = 0; kith_port_next(def.ports, &at, &name, &port);)
		if (kith_bytes_equal(name, wanted))
			return true;
	return false;
}

static void add_endpoints(struct clause *c, const struct kith_definition *old,
			  const struct kith_definition *d)
{
	struct kith_service_def def;
	struct kith_bytes text;
	uint16_t port;

	kith_definition_def(old, &def);
	if (old->port != 0 && d->port == 0) {
		begin_item(c, "port ");
		kith_text_u64(&c->text, old->port);
	}
	for (size_t at = 0; kith_port_next(def.ports, &at, &text, &port);) {
		if (has_port(d, text))
			continue;
		begin_item(c, "port ");
		kith_text_mem(&c->text, (const char *)text.p, text.len);
	}
	for (size_t at = 0; d->addrs_len == 0 && kith_text_next(def.addrs, &at, &text);) {
		begin_item(c, "address ");
		kith_text_mem(&c->text, (const char *)text.p, text.len);
	}
}

/* Default ids follow the order of the checks, so only the kind and the target identify one. */
static uint32_t count_alike(const struct kith_check *checks, uint32_t count,
			    const struct kith_check *check)
{
	uint32_t alike = 0;

	for (uint32_t i = 0; i < count; i++)
		alike += checks[i].kind == check->kind &&
			 strcmp(checks[i].target, check->target) == 0;
	return alike;
}

/* A URL or a command can hold a secret, and the text reaches the log. */
static void add_checks(struct clause *c, const struct kith_definition *old,
		       const struct kith_definition *d)
{
	for (uint32_t i = 0; i < old->check_count; i++) {
		const struct kith_check *check = &old->checks[i];
		const bool shows_target =
			check->kind != KITH_CHECK_TTL && !kith_check_target_is_secret(check);
		const bool is_inherited =
			old->origin == KITH_OFFER_CONFIGURED && !check->is_configured;

		if (is_inherited || count_alike(old->checks, i, check) <
					    count_alike(d->checks, d->check_count, check))
			continue;
		begin_item(c, shows_target ? "the " : "the former ");
		kith_text_str(&c->text, kith_check_kind_name(check->kind));
		kith_text_str(&c->text, shows_target ? " check of " : " check ");
		kith_text_str(&c->text, shows_target ? check->target : check->id);
	}
}

void kith_losses_add(struct kith_losses *losses, const struct kith_definition *old,
		     const struct kith_definition *d)
{
	static const char more[] = "...";
	struct clause c = {.text = {.buf = losses->text,
				    .size = sizeof(losses->text),
				    .len = strlen(losses->text)},
			   .service = d->id};
	size_t end = sizeof(losses->text) - sizeof(more);

	if (old == NULL)
		return;
	add_endpoints(&c, old, d);
	add_checks(&c, old, d);
	if (!c.text.cut)
		return;
	while (!kith_text_is_valid(losses->text, end))
		end--;
	memcpy(losses->text + end, more, sizeof(more));
}
