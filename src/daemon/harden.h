/* SPDX-License-Identifier: ISC */
/* daemon/harden.h: what the process gives up and asks for before it touches a secret. */
#ifndef KITH_DAEMON_HARDEN_H
#define KITH_DAEMON_HARDEN_H

#include "files/report.h"

/* No core files, no debuggers, private files, as many descriptors as allowed, and no deadly
 * signals where a return value tells the same. */
void kith_harden(void);
/* Root becomes the owner of the state directory for good, with his groups: what is written there is
 * then his, as under the service, and a break-in is not root's. The directory of the control socket is
 * made before if it is missing. Nothing happens for other users, and where root owns it or it is not
 * there yet. 0, or an exit code. */
[[nodiscard]] int kith_harden_drop(const char *state, const char *socket, struct kith_report *r);
/* After that switch: if the report has a file that cannot be opened, adds the user and the cure. */
void kith_harden_explain(const char *state, struct kith_report *r);

#endif
