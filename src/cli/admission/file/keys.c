/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/keys.h"

#include "base/text.h"
#include "seal/certificate.h"

#include <errno.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>

/* The limit alone does not stop a dump that is piped to a program. */
void kith_admit_forbid_dumps(void)
{
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
#ifndef __SANITIZE_ADDRESS__ /* its leak checker is a debugger */
	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
#endif
}

enum kith_exit kith_admit_start(struct kith_cli *c)
{
	if (kith_seal_init() == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_BUG, "crypto", "reinstall libsodium",
			     "libsodium could not be initialised");
}

enum kith_exit kith_admit_key(struct kith_cli *c, uint8_t key[KITH_KEY_LEN])
{
	size_t have = 0;

	kith_admit_forbid_dumps();
	while (have < KITH_KEY_LEN) {
		ssize_t got = getrandom(key + have, KITH_KEY_LEN - have, 0);

		if (got < 0 && errno != EINTR)
			return kith_cli_fail_errno(c, errno, NULL, "cannot read random bytes");
		have += got > 0 ? (size_t)got : 0;
	}
	return KITH_EXIT_YES;
}

const char *kith_id_hex(const struct kith_mid *id, char hex[KITH_ID_TEXT])
{
	kith_hex_write(id->b, sizeof(id->b), hex);
	return hex;
}

void kith_key_id(const uint8_t key[KITH_KEY_LEN], char out[KITH_KEY_ID_TEXT])
{
	const struct kith_bytes part = {key, KITH_KEY_LEN};
	uint8_t id[KITH_KEY_ID_LEN];

	kith_hash(id, sizeof(id), KITH_LABEL_GATE_HINT, NULL, 0, &part, 1);
	kith_hex_write(id, sizeof(id), out);
}

enum kith_exit kith_admit_identity(struct kith_cli *c, const uint8_t seed[KITH_KEY_LEN],
				   uint8_t public_key[KITH_KEY_LEN], struct kith_mid *mid)
{
	struct kith_identity id;
	enum kith_exit got = kith_admit_start(c);

	if (got != KITH_EXIT_YES)
		return got;
	if (kith_identity_init(&id, seed) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "key", NULL,
				     "the identity is not a valid key");
	if (public_key != NULL)
		memcpy(public_key, id.pk, KITH_KEY_LEN);
	if (mid != NULL)
		*mid = id.mid;
	kith_wipe(&id, sizeof(id));
	return KITH_EXIT_YES;
}

enum kith_exit kith_admit_authority(struct kith_cli *c, const char *cluster,
				    struct kith_authority_file *f)
{
	enum kith_exit got = KITH_EXIT_YES;

	if (!kith_name_is_valid(cluster, KITH_CLUSTER_NAME_MAX))
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage", NULL,
			"'%s' is not a valid cluster name: use 1 to %d of a-z, 0-9, '.' and "
			"'-', starting with a letter or digit",
			cluster, KITH_CLUSTER_NAME_MAX);
	memset(f, 0, sizeof(*f));
	memcpy(f->cluster, cluster, strlen(cluster) + 1);
	got = kith_admit_key(c, f->seed);
	if (got == KITH_EXIT_YES)
		got = kith_admit_key(c, f->cluster_keys[0]);
	f->cluster_key_count = 1;
	return got;
}

/* A backup can set *f back to a former key. The later keys then must not count as replaced, or its
 * tickets would take them from the hosts. */
void kith_admit_take_keys(struct kith_authority_file *f, const struct kith_idfile *from)
{
	if (kith_key_is_former(&f->former, from->cluster_keys[0]) &&
	    kith_idfile_key_place(from, f->cluster_keys[0]) != 0)
		f->former.count = 0;
	kith_former_keys_merge(&f->former, &from->former);
	memcpy(f->cluster_keys, from->cluster_keys, sizeof(f->cluster_keys));
	f->cluster_key_count = from->cluster_key_count;
}

enum kith_exit kith_admit_unlock(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_identity *id)
{
	const enum kith_exit got = kith_admit_start(c);

	if (got != KITH_EXIT_YES || kith_identity_init(id, authority->seed) == 0)
		return got;
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "key", NULL,
			     "the authority's key is invalid; restore its file from a copy");
}

enum kith_exit kith_admit_public_key(struct kith_cli *c, const struct kith_authority_file *f,
				     uint8_t key[KITH_KEY_LEN])
{
	if (!f->is_sealed)
		return kith_admit_identity(c, f->seed, key, NULL);
	memcpy(key, f->public_key, KITH_KEY_LEN);
	return kith_admit_start(c);
}

enum kith_exit kith_admit_authority_id(struct kith_cli *c,
				       const struct kith_authority_file *authority,
				       struct kith_mid *id)
{
	uint8_t key[KITH_KEY_LEN];
	const enum kith_exit got = kith_admit_public_key(c, authority, key);

	if (got == KITH_EXIT_YES)
		kith_authority_id(id->b, key);
	return got;
}

enum kith_exit kith_admit_check_issuer(struct kith_cli *c,
				       const struct kith_authority_file *authority,
				       const char *name, const char *issuer)
{
	char text[2 * 16 + 1];
	struct kith_mid id;
	const enum kith_exit got = kith_admit_authority_id(c, authority, &id);

	if (got != KITH_EXIT_YES)
		return got;
	kith_hex_write(id.b, sizeof(id.b), text);
	if (*issuer == '\0' || strcmp(issuer, text) == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_CONFIG, "authority",
			     "use the file of the authority that admitted the member",
			     "%s was admitted by authority %s, not by %s", name, issuer, text);
}
