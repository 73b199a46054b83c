/* SPDX-License-Identifier: ISC */
/* Gives a host from an image an identity of its own; see Images in kith-admission(7). */
#ifndef KITH_CLI_IMAGE_H
#define KITH_CLI_IMAGE_H

#include "cli/admission/install.h"

/* kith_ticket_use() for a stopped host that has this identity. On another machine, or under another
 * name, it sets that identity aside and puts a new one into f. */
enum kith_exit kith_image_use_ticket(struct kith_cli *c, struct kith_install *in, const char *name,
				     const uint8_t identity[KITH_KEY_LEN], struct kith_idfile *f);

#endif
