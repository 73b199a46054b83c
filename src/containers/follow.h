/* SPDX-License-Identifier: ISC */
/* containers/follow.h: the loop of kith-containers. */
#ifndef KITH_CONTAINERS_FOLLOW_H
#define KITH_CONTAINERS_FOLLOW_H

/* `kith containers` passes: kithd's socket, the engine's socket, and the patterns of --service. An empty
 * socket selects the default. Returns an exit code, but only after an error. A signal simply ends the
 * process, because its registrations stay for the next one. */
int kith_containers_main(int argc, char **argv);

#endif
