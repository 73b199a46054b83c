/* SPDX-License-Identifier: ISC */
/* daemon/checks/sandbox.h: recognises a command that failed on the sandbox of kithd's systemd unit. */
#ifndef KITH_DAEMON_SANDBOX_H
#define KITH_DAEMON_SANDBOX_H

/* Returns the restriction that the failed command met and its cure, short enough for a service's
 * note. Returns NULL unless the command shows the symptom of a restriction that is in force. */
const char *kith_sandbox_explain(const char *command, const char *output);
/* Returns true if /proc omits the processes of other users. */
bool kith_sandbox_hides_processes(void);
/* Returns true if the command seems to look for a process, although those are hidden. */
bool kith_sandbox_blinds(const char *command);

#endif
