/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/define.h: what the command line says of a service, as arguments of kith.register: for kith
 * register, and for kith run.
 */
#ifndef KITH_CLI_DEFINE_H
#define KITH_CLI_DEFINE_H

#include "cli/common/args.h"
#include "codec/fields.h"

/* Rows of a verb's flags, each followed by a comma. */
#define KITH_DEFINE_FLAGS KITH_FIELDS(KITH_DEFINE_FLAG)
#define KITH_DEFINE_FLAG(id, arg, type, least, greatest, setting, most, preset, label, use, flag, \
			 value, kinds, help) \
	KITH_DEFINE_##use(flag, value, help)
#define KITH_DEFINE_SHARED(flag, value, help) {flag, 0, value, help},
#define KITH_DEFINE_OWN(flag, value, help)
#define KITH_DEFINE_NONE(flag, value, help)

enum { KITH_DEFINE_NAME_MAX = 256 };

/* "web:8080"; the port is what follows the last colon, if it is a number, else 0. USAGE: as `what` says. */
enum kith_exit kith_define_read(struct kith_cli *c, const char *what, const char *text,
				char name[KITH_DEFINE_NAME_MAX], unsigned long *port);
/* Writes them into a map that is open; port 0: none. USAGE: one of them is none. */
enum kith_exit kith_define_write(struct kith_cli *c, const struct kith_args *a, const char *name,
				 unsigned long port, struct kith_writer *w);
/* Overwrites the secrets of checks in the command line, which every user can read, and points `a` at
 * copies. The caller frees *copies after its last use of `a`. */
enum kith_exit kith_define_hide_secrets(struct kith_cli *c, struct kith_args *a, char **copies);
/* USAGE: the flag has two different values, or with `are_pairs` two for one key. `hint` may be NULL. */
enum kith_exit kith_define_once(struct kith_cli *c, const struct kith_args *a, const char *flag,
				bool are_pairs, const char *hint);
/* The same for the flags of all fields that hold one value. */
enum kith_exit kith_define_refuse_repeats(struct kith_cli *c, const struct kith_args *a);
/* What it is told apart by: --id, or the name. */
const char *kith_define_id(const struct kith_args *a, const char *name);
/* kithd's usage errors start with an argument of the call, such as 'target'. Replaces that argument in
 * the recorded failure with each given flag that supplies it. */
void kith_define_name_flags(struct kith_cli *c, const struct kith_args *a, const struct kith_flag *flags);

#endif
