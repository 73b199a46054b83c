/* SPDX-License-Identifier: ISC */
#include "host/home.h"

#include "base/addr.h"
#include <stdio.h>
#include <string.h>

void kith_home_restore(struct kith_home *h)
{
	struct kith_report ignored = {0};
	char path[KITH_PATH_MAX], *text;
	size_t len;

	h->moved_at = KITH_NEVER;
	kith_state_path(h->state, KITH_STATE_HOME, path);
	if (kith_file_read(path, 0, &text, &len, &ignored) == KITH_FILE_OK) {
		text[strcspn(text, "\n")] = '\0';
		if (kith_addr_scan(text, 0, &h->addr) != 0)
			h->addr = (struct kith_addr){0};
		kith_file_free(&text, len);
	}
	kith_report_clear(&ignored);
}

/* Runs in the saver's thread. */
static void write_file(void *home)
{
	const struct kith_home *h = home;
	char path[KITH_PATH_MAX], addr[KITH_ADDR_TEXT_MAX], line[KITH_ADDR_TEXT_MAX + 1];
	struct kith_report ignored = {0};

	snprintf(line, sizeof line, "%s\n", kith_addr_print(&h->addr, addr, sizeof addr));
	kith_state_path(h->state, KITH_STATE_HOME, path);
	(void)kith_file_write(path, 0, line, strlen(line), &ignored);
	kith_report_clear(&ignored);
}

static void on_written(void *home)
{
	struct kith_home *h = home;

	h->is_writing = false;
}

/* A host without an address may only wait for its DHCP lease. A written address of a router in front
 * of the host can change while the host stays. */
static void follow_address(struct kith_home *h, kith_us now)
{
	const struct kith_addr a = kith_netwatch_ipv4(h->netwatch);

	if (a.family == 0 || kith_addr_eq(&a, &h->advertised))
		return;
	h->advertised = a;
	if (!kith_netwatch_is_local(h->netwatch, &a))
		return;
	h->present = a;
	h->present_at = now;
}

/* An embedded member moves with this host, and its record may still have the old address. */
static bool is_on_this_host(const struct kith_home *h, const struct kith_member *m)
{
	for (const struct kith_addr *a = m->addrs; a < m->addrs + m->addr_count; a++)
		if (kith_addr_same_host(a, &h->addr) || kith_netwatch_is_local(h->netwatch, a))
			return true;
	return false;
}

/* Returns whether another host has reached the present address. Only a new answer starts the search. */
static bool has_new_contact(struct kith_home *h)
{
	struct kith_member m;
	struct kith_view view;

	kith_node_view(h->node, &view);
	if (view.answered == h->answered_at)
		return false;
	h->answered_at = view.answered;
	for (uint32_t cursor = 0; kith_node_members(h->node, &cursor, &m);)
		if (!m.self && m.heard != KITH_NEVER && m.heard > h->present_at &&
		    !is_on_this_host(h, &m))
			return true;
	return false;
}

void kith_home_tick(struct kith_home *h, kith_us now)
{
	const bool was_away = h->is_away;
	bool is_new;

	follow_address(h, now);
	is_new = h->present.family != 0 && !kith_addr_eq(&h->present, &h->addr);
	h->is_away =
		is_new && h->addr.family != 0 && !kith_netwatch_is_local(h->netwatch, &h->addr);
	if (h->is_away != was_away)
		h->moved_at = h->is_away ? now : KITH_NEVER;
	if (!is_new || h->is_writing || !has_new_contact(h))
		return;
	h->addr = h->present;
	h->is_away = false;
	h->is_writing = true;
	h->task = (struct kith_saver_task){.work = write_file, .done = on_written, .ctx = h};
	kith_saver_run(h->saver, &h->task);
}
