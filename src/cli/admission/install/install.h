/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/install/install.h: what `init` and `join` leave on a host: the state directory's files,
 * kith.conf if there is none, and the sentence that says what to start.
 */
#ifndef KITH_CLI_INSTALL_H
#define KITH_CLI_INSTALL_H

#include "cli/admission/file/admit.h"
#include "cli/host/place.h"
#include "files/receipt.h"
#include "host/enrol.h"

/* A host's places, and its state directory opened and locked. */
struct kith_install {
	char state_dir[KITH_PLACE_MAX], config_dir[KITH_PLACE_MAX];
	char config_path[KITH_PLACE_MAX + 16]; /* "": --state without --config, and none is written */
	struct kith_state state;
	bool is_open;
	bool config_written; /* by kith_install_file() */
};

/* Finds the places (either may be NULL: the default): enough to read what is there while kithd runs. */
enum kith_exit kith_install_find(struct kith_install *in, struct kith_cli *c, const char *state,
				 const char *config);
/* The same, and makes and locks the state directory. */
enum kith_exit kith_install_open(struct kith_install *in, struct kith_cli *c, const char *state,
				 const char *config);
void kith_install_close(struct kith_install *in);
/* Reads the host's identity, or else locks the directory and creates one. */
enum kith_exit kith_install_own_identity(struct kith_install *in, struct kith_cli *c,
					 uint8_t seed[KITH_KEY_LEN], uint8_t public_key[KITH_KEY_LEN]);
/* Locks and reads the host's credentials. The caller sets up and closes *e; see host/enrol.h. */
enum kith_exit kith_install_read(struct kith_install *in, struct kith_cli *c, struct kith_enrolment *e);
/* Offers a file to the host, and writes kith.conf if there is none. Success means that the result is
 * stored, and used by the member if that runs. The caller sets up and closes *e; see host/enrol.h. */
enum kith_exit kith_install_file(struct kith_install *in, struct kith_cli *c,
				 const struct kith_idfile *f, struct kith_enrolment *e);
/* Says what became of kith.conf. */
void kith_install_say(const struct kith_install *in, struct kith_cli *c);
/* The command that starts kithd here, into out. Returns out. */
const char *kith_install_start(const struct kith_install *in, char *out, size_t size);
/* Prints that command as the next step. */
void kith_install_say_next(struct kith_cli *c, const char *start);

#endif
