/* SPDX-License-Identifier: ISC */
#include "cli/host/init_system.h"

#include "cli/host/place.h"
#include "cli/host/spawn.h"

#include <string.h>
#include <unistd.h>

static const struct kith_init_system systemd = {
	.marker = "/run/systemd/system",
	.enable = "systemctl enable --now kithd",
	.start = "systemctl start kithd",
	.stop = "systemctl stop kithd",
	.show_log = "journalctl -u kithd -n 20",
	.is_active = "systemctl is-active --quiet kithd",
	.begin_restart = "systemctl try-restart --no-block kithd",
};

static const struct kith_init_system openrc = {
	.marker = "/run/openrc/softlevel",
	.enable = "rc-update -q add kithd default && rc-service kithd start",
	.start = "rc-service kithd start",
	.stop = "rc-service --nodeps kithd stop", /* a start would not restore its dependants */
	.show_log = "grep -hs kithd /var/log/messages /var/log/syslog | tail -n 20",
};

const struct kith_init_system *kith_init_system(void)
{
	return access(openrc.marker, F_OK) == 0 ? &openrc : &systemd;
}

bool kith_init_system_runs(void)
{
	return access(kith_init_system()->marker, F_OK) == 0;
}

const char *kith_init_system_start(const struct kith_cli *c)
{
	return kith_place_is_users_member(c) ? "kithd &" : kith_init_system()->start;
}

void kith_init_system_amend(const struct kith_cli *c, FILE *out, int indent, const char *hint)
{
	if (strstr(hint, "systemctl ") != NULL && kith_place_is_users_member(c))
		fprintf(out, "%*sa user's own member stops on SIGTERM, and starts with: kithd &\n",
			indent, "");
	if (strstr(hint, "journalctl ") != NULL && kith_place_is_users_member(c))
		fprintf(out, "%*sa user's own member logs to the terminal that started it\n",
			indent, "");
}

bool kith_init_system_renews(void)
{
	return access(systemd.marker, F_OK) == 0 &&
	       kith_init_system_run("systemctl is-enabled --quiet kith-renew.timer 2>/dev/null");
}

bool kith_init_system_run(const char *command)
{
	const char *const argv[] = {"/bin/sh", "-c", "eval \"$1\" >&2", "sh", command, NULL};

	return kith_spawn_wait(argv, STDIN_FILENO) == 0;
}
