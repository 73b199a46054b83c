/* SPDX-License-Identifier: ISC */
#include "cli/admission/ssh/scripted.h"

#include "base/crc.h"
#include "base/text.h"
#include "cli/host/ssh.h"
#include "seal/identity.h"

#include <string.h>

static const char repeat[] = "remove the cause above, then repeat this command";
static const struct kith_ssh_script describing = {
	"cannot run the admission on", "kith init --identity --describe", KITH_SSH_NEEDS};
static const struct kith_ssh_script joining = {"cannot install the certificate on",
					       "kith join --quiet -", repeat};
static const struct kith_ssh_script founding = {"cannot install the certificate on",
						"kith join --quiet --first -", repeat};
static const struct kith_ssh_script starting = {
	"cannot start kithd on",
	"kith members >/dev/null 2>&1 && exit; systemctl enable --now kithd; "
	"kith members >/dev/null 2>&1 && echo started",
	"see the log there, or start kithd yourself if the host has no systemd; "
	"then repeat this command"};
static const struct kith_ssh_script waiting = {
	"kithd did not become ready on",
	"read -r limit; kith wait ready --quiet --for $limit && exit; kith status >&2; exit 1",
	"it must reach a running seed on UDP and TCP; "
	"a repeat mends its seeds and keys once the host is upgraded"};
static const struct kith_ssh_script renewing = {"cannot install the renewer on",
						"kith renew --quiet --install -", repeat};

static char *last_line(char *text)
{
	const size_t len = strlen(text);
	char *newline;

	if (len > 0 && text[len - 1] == '\n')
		text[len - 1] = '\0';
	newline = strrchr(text, '\n');
	return newline != NULL ? newline + 1 : text;
}

enum kith_exit kith_scripted_describe(struct kith_cli *c, struct kith_scripted_host *host)
{
	const enum kith_exit got = kith_ssh_run(c, &describing, "");
	char *rest = last_line(c->via->output);
	const char *key = strsep(&rest, " "), *cluster = strsep(&rest, " "),
		   *renewer = strsep(&rest, " "), *proof = strsep(&rest, " ");
	uint8_t signature[KITH_SIG_LEN];

	*host = (struct kith_scripted_host){.is_proven = false};
	if (got != KITH_EXIT_YES || proof == NULL)
		return got;
	host->is_proven = kith_key_read(key, host->key) == 0 &&
			  kith_hex_read(proof, signature, sizeof(signature)) == 0 &&
			  kith_verify(host->key, "kth.admit", &(struct kith_cid){{0}}, host->key,
				      KITH_KEY_LEN, signature) == 0;
	host->has_renewer = kith_hex_read(renewer, host->renewer.b, sizeof(host->renewer.b)) == 0;
	if (strcmp(cluster, "-") != 0)
		snprintf(host->cluster, sizeof(host->cluster), "%s", cluster);
	return KITH_EXIT_YES;
}

enum kith_exit kith_scripted_install(struct kith_cli *c, const struct kith_idfile *f, bool is_first)
{
	char text[KITH_IDFILE_TEXT_MAX];
	enum kith_exit got;

	(void)kith_idfile_print(f, text);
	got = kith_ssh_run(c, is_first ? &founding : &joining, text);
	kith_wipe(text, sizeof(text));
	return got;
}

enum kith_exit kith_scripted_start(struct kith_cli *c, bool *has_started)
{
	const enum kith_exit got = kith_ssh_run(c, &starting, "");
	char limit[32];

	*has_started = strcmp(last_line(c->via->output), "started") == 0;
	snprintf(limit, sizeof(limit), "%lldms\n", (long long)c->timeout_ms);
	return got == KITH_EXIT_YES ? kith_ssh_run(c, &waiting, limit) : got;
}

enum kith_exit kith_scripted_install_renewer(struct kith_cli *c, const char *file)
{
	return kith_ssh_run(c, &renewing, file);
}
