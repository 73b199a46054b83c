/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/install.h: what `init` and `join` leave on a host: the state directory's files,
 * kith.conf if there is none, and the sentence that says what to start.
 */
#ifndef KITH_CLI_INSTALL_H
#define KITH_CLI_INSTALL_H

#include "cli/admission/admit.h"
#include "cli/host/place.h"
#include "files/receipt.h"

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
/* The identity that is there. *found is false when there is none. */
enum kith_exit kith_install_identity(struct kith_install *in, struct kith_cli *c,
				     uint8_t seed[KITH_KEY_LEN], bool *found);
/* Stores a new identity seed. */
enum kith_exit kith_install_new_identity(struct kith_install *in, struct kith_cli *c,
					 const uint8_t seed[KITH_KEY_LEN],
					 const struct kith_mid *mid);
/* Marks the host as the one that starts its cluster. Call it before kith_install_file(). */
enum kith_exit kith_install_mark_first(struct kith_install *in, struct kith_cli *c);
/* Installs an identity file that was judged before, and kith.conf if there is none. */
enum kith_exit kith_install_file(struct kith_install *in, struct kith_cli *c,
				 const struct kith_idfile *f, const struct kith_mid *mid);
/* Waits until the embedded member in `dir` uses the keys or the certificate of its new identity file. */
enum kith_exit kith_install_await(struct kith_cli *c, const char *dir, const struct kith_idfile *f,
				  enum kith_receipt_line line);
/* Returns the advice for a change that the running member cannot take. */
const char *kith_install_stop_hint(const struct kith_install *in);
/* Says what became of kith.conf. */
void kith_install_say(const struct kith_install *in, struct kith_cli *c);
/* The command that starts kithd here, into out. Returns out. */
const char *kith_install_start(const struct kith_install *in, char *out, size_t size);
/* Returns whether the state directory comes from another machine. */
bool kith_install_is_copied(const struct kith_install *in);

#endif
