/* SPDX-License-Identifier: ISC */
/* base/beside.h: names kithd's other unix sockets after its control socket. */
#ifndef KITH_BASE_BESIDE_H
#define KITH_BASE_BESIDE_H

#include <kith/types.h>

/* For the name "http", /run/kith/kithd.sock gives /run/kith/http.sock, and any other PATH gives
 * PATH.http. Returns false if the result is too long. */
[[nodiscard]] bool kith_socket_beside(const char *control, const char *name, char *out,
				      size_t size);
/* NAME.sock gives NAME-app.sock, and any other PATH gives PATH-app, so two daemons in one directory
 * never share it. Returns false if the result is too long. */
[[nodiscard]] bool kith_app_socket(const char *control, char *out, size_t size);

#endif
