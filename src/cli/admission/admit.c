/* SPDX-License-Identifier: ISC */
#include "cli/admission/admit.h"

#include "base/cur.h"
#include "base/text.h"
#include "cli/admission/issued.h"
#include "cli/admission/passphrase.h"
#include "cli/admission/vouch.h"

#include <errno.h>
#include <glob.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>

enum { SECONDS_A_DAY = 86400 };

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

enum kith_exit kith_admit_identity(struct kith_cli *c, const uint8_t seed[KITH_KEY_LEN],
				   uint8_t public_key[KITH_KEY_LEN], struct kith_mid *mid)
{
	struct kith_identity id;
	enum kith_exit got = kith_admit_start(c);

	if (got != KITH_EXIT_YES)
		return got;
	if (kith_identity_init(&id, seed) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "key", NULL, "the identity is not a valid key");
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
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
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

enum kith_exit kith_admit_check_dots(struct kith_cli *c, const char *name)
{
	if (*name == '\0' || name[strlen(name) - 1] != '.')
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
			     "'%s' ends with a dot, so DNS could not find it; remove the dot", name);
}

enum kith_exit kith_admit_check(struct kith_cli *c, const struct kith_admit *m)
{
	if (!kith_name_is_valid(m->name, KITH_NAME_MAX))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     *m->name == '\0' ? "name this host with --name NAME" : NULL,
				     "'%s' is not a valid member name: use 1 to %d of a-z, 0-9, '.' and "
				     "'-', starting with a letter or digit",
				     m->name, KITH_NAME_MAX);
	if (*m->zone != '\0' && !kith_name_is_valid(m->zone, KITH_ZONE_MAX))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "'%s' is not a valid zone name: use up to %d of a-z, 0-9, '.' and '-'",
				     m->zone, KITH_ZONE_MAX);
	if (strlen(m->services) > KITH_ROLES_MAX)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "use fewer or shorter patterns; '*' matches any text",
				     "--service: the patterns together are longer than %d bytes",
				     KITH_ROLES_MAX);
	return KITH_EXIT_YES;
}

/* Not time(): that one may be a tick behind, in the second before. */
static struct timespec wall_clock(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now;
}

/* Hosts that are admitted in one go are not to end in one go: each takes its time from its key. */
static uint64_t life_s(const struct kith_admit *m)
{
	const uint64_t longest_s = (uint64_t)KITH_ADMIT_DAYS * SECONDS_A_DAY;
	const uint64_t spread_s = (uint64_t)KITH_ADMIT_SPREAD_DAYS * SECONDS_A_DAY;

	if (m->days != KITH_ADMIT_DAYS_ANY)
		return (uint64_t)m->days * SECONDS_A_DAY;
	return longest_s - kith_get_u32(m->identity) % spread_s;
}

static void fill(struct kith_certificate *cert, const struct kith_admit *m)
{
	const struct timespec now = wall_clock();

	memset(cert, 0, sizeof(*cert));
	cert->rights = (uint8_t)(((KITH_RIGHT_EVENT | KITH_RIGHT_QUERY) & ~m->withheld) | m->other_rights);
	if (*m->services != '\0')
		cert->rights |= KITH_RIGHT_SERVICE;
	if (m->external)
		cert->rights |= KITH_RIGHT_EXTERNAL;
	memcpy(cert->identity, m->identity, KITH_KEY_LEN);
	cert->serial = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
	cert->not_after = (uint32_t)((uint64_t)now.tv_sec + life_s(m));
	if (m->serial != 0)
		cert->serial = m->serial;
	if (m->not_after != 0)
		cert->not_after = m->not_after;
	memcpy(cert->name, m->name, strlen(m->name) + 1);
	memcpy(cert->zone, m->zone, strlen(m->zone) + 1);
	memcpy(cert->roles, m->services, strlen(m->services) + 1);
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

/* Written down before it is given away. */
static enum kith_exit note(struct kith_cli *c, const struct kith_authority_file *authority,
			   const struct kith_certificate *cert, bool is_renewal)
{
	struct kith_issued what = {.what = is_renewal ? "renewed" : "admitted", .name = cert->name,
				   .zone = cert->zone, .services = cert->roles, .until = cert->not_after,
				   .certificate = cert};

	kith_mid_make(&what.id, cert->identity);
	return kith_issued_add(c, authority, &what);
}

enum kith_exit kith_admit_member(struct kith_cli *c, const struct kith_authority_file *authority,
				 const struct kith_admit *m, struct kith_idfile *f,
				 uint32_t *not_after)
{
	struct kith_identity id;
	struct kith_certificate cert;
	struct kith_cid cid;
	size_t len = KITH_CERTIFICATE_MAX;
	enum kith_exit got = kith_admit_check(c, m);
	int err;

	if (got == KITH_EXIT_YES)
		got = kith_admit_start(c);
	if (got != KITH_EXIT_YES)
		return got;
	memset(f, 0, sizeof(*f));
	fill(&cert, m);
	kith_cid_make(&cid, authority->cluster);
	err = kith_identity_init(&id, authority->seed);
	if (err == 0 && (got = kith_vouch_narrow(c, authority, &cert)) != KITH_EXIT_YES) {
		kith_wipe(&id, sizeof(id));
		return got;
	}
	if (err == 0)
		err = kith_cert_sign(&cert, &id, &cid, f->certificate, &len);
	if (err == 0)
		kith_vouch_path(authority, id.pk, f);
	kith_wipe(&id, sizeof(id));
	if (err == KITH_EINVAL)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "the name, zone or a service pattern has an invalid character: use "
				     "a-z, 0-9, '.' and '-'");
	if (err != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "key", NULL,
				     "the authority's key is invalid; restore its file from a copy");
	f->certificate_len = len;
	memcpy(f->cluster, authority->cluster, sizeof(f->cluster));
	memcpy(f->cluster_keys, authority->cluster_keys, sizeof(f->cluster_keys));
	f->cluster_key_count = authority->cluster_key_count;
	memcpy(f->seeds, authority->seeds, sizeof(f->seeds));
	f->seed_count = authority->seed_count;
	memcpy(f->name, cert.name, sizeof(f->name));
	*not_after = cert.not_after;
	return note(c, authority, &cert, m->is_renewal);
}

enum kith_exit kith_admit_authority_id(struct kith_cli *c, const struct kith_authority_file *authority,
				       struct kith_mid *id)
{
	struct kith_identity key;
	const enum kith_exit got = kith_admit_unlock(c, authority, &key);

	if (got == KITH_EXIT_YES) {
		kith_authority_id(id->b, key.pk);
		kith_wipe(&key, sizeof(key));
	}
	return got;
}

enum kith_exit kith_admit_check_issuer(struct kith_cli *c, const struct kith_authority_file *authority,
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

enum kith_exit kith_admit_revoke(struct kith_cli *c, const struct kith_authority_file *authority,
				 const struct kith_mid *target, uint32_t until,
				 uint8_t revocation[KITH_REVOCATION_LEN])
{
	const struct kith_issued what = {.what = "revoked", .name = "", .zone = "", .services = "", .id = *target,
					 .until = until};
	const size_t signed_len = KITH_REVOCATION_LEN - KITH_RECORD_SIG;
	const struct kith_revocation r = {.target = *target};
	uint8_t record[KITH_REVOCATION_HEIR_LEN];
	struct kith_identity key;
	struct kith_cid cid;
	struct kith_mid id;
	const enum kith_exit got = kith_admit_unlock(c, authority, &key);

	if (got != KITH_EXIT_YES)
		return got;
	kith_cid_make(&cid, authority->cluster);
	kith_authority_id(id.b, key.pk);
	(void)kith_revocation_write(&id, &r, (uint32_t)time(NULL), until, record);
	memcpy(revocation, record, signed_len);
	kith_sign(&key, KITH_LABEL_RECORD, &cid, revocation, signed_len, revocation + signed_len);
	kith_wipe(&key, sizeof(key));
	return kith_issued_add(c, authority, &what);
}

static int verify(const struct kith_idfile *f)
{
	struct kith_vouching v;
	struct kith_cid cid;
	int err = KITH_ECERT;

	kith_cid_make(&cid, f->cluster);
	for (unsigned i = 0; i < f->authority_count && err != 0; i++)
		err = kith_cert_verify(f->certificate, f->certificate_len, f->authorities[i], &cid);
	for (unsigned i = 0; i < f->vouching_count && err != 0; i++)
		if (kith_vouch_read(&f->vouchings[i], &v))
			err = kith_cert_verify(f->certificate, f->certificate_len, v.key, &cid);
	return err;
}

enum kith_exit kith_admit_judge(struct kith_cli *c, const struct kith_idfile *f,
				const uint8_t identity[KITH_KEY_LEN],
				struct kith_certificate *certificate)
{
	const char *again = "create a new file with the authority: kith admit NAME";
	enum kith_exit got = kith_admit_start(c);

	if (got != KITH_EXIT_YES)
		return got;
	if (kith_cert_read(f->certificate, f->certificate_len, certificate) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate", again,
				     "the file's certificate is malformed");
	if (verify(f) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate", again,
				     "the file's certificate is not signed by its authority for "
				     "cluster %s", f->cluster);
	if (strcmp(certificate->name, f->name) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate", again,
				     "the file names %s, but its certificate names %s", f->name,
				     certificate->name);
	if (!kith_ct_equal(certificate->identity, identity, KITH_KEY_LEN))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate",
				     "kith init --identity prints this host's key, for kith admit NAME --key KEY",
				     "the file's certificate is for another identity");
	if ((int64_t)certificate->not_after <= (int64_t)wall_clock().tv_sec)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate_expired", again,
				     "the file's certificate has expired, or this host's clock is wrong");
	return KITH_EXIT_YES;
}

enum kith_exit kith_admit_file_failure(struct kith_cli *c, enum kith_file_result result,
				       const struct kith_report *r, const char *what,
				       const char *hint)
{
	static const struct {
		enum kith_exit exit;
		const char *code;
	} table[] = {
		[KITH_FILE_OK] = {KITH_EXIT_BUG, "bug"},
		[KITH_FILE_ABSENT] = {KITH_EXIT_CONFIG, "no_file"},
		[KITH_FILE_BAD] = {KITH_EXIT_CONFIG, "bad_file"},
		[KITH_FILE_EXISTS] = {KITH_EXIT_REFUSED, "exists"},
		[KITH_FILE_BUSY] = {KITH_EXIT_REFUSED, "busy"},
		[KITH_FILE_DENIED] = {KITH_EXIT_FORBIDDEN, "denied"},
		[KITH_FILE_FULL] = {KITH_EXIT_BUG, "disk_full"},
		[KITH_FILE_OS] = {KITH_EXIT_BUG, "system"},
	};
	const char *text = kith_report_text(r);
	int len = (int)strlen(text);

	while (len > 0 && text[len - 1] == '\n')
		len--;
	if (len == 0)
		return kith_cli_fail(c, table[result].exit, table[result].code, hint,
				     result == KITH_FILE_ABSENT ? "no such file: %s" : "%s", what);
	return kith_cli_fail(c, table[result].exit, table[result].code, hint, "%.*s", len, text);
}

enum kith_exit kith_admit_read_authority(struct kith_cli *c, const char *path, const char *hint,
					 struct kith_authority_file *f)
{
	struct kith_report report = {.text = NULL};
	enum kith_exit got = KITH_EXIT_YES;
	enum kith_file_result result;

	kith_admit_forbid_dumps();
	result = kith_authority_read(path, f, &report);
	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, path, hint);
	else if (strlen(path) >= sizeof(f->path))
		got = kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "--authority: the path is too long");
	else
		memcpy(f->path, path, strlen(path) + 1);
	kith_report_clear(&report);
	return got;
}

enum kith_exit kith_admit_find_sealed(struct kith_cli *c, const struct kith_args *a,
				      struct kith_authority_file *f)
{
	const char *path = kith_args_get(a, "authority"), *hint = NULL;
	enum kith_exit got;
	glob_t found = {.gl_pathc = 0};

	if (path == NULL) {
		if (glob("*.authority", 0, NULL, &found) == 0 && found.gl_pathc == 1)
			path = found.gl_pathv[0];
		else if (found.gl_pathc > 1)
			hint = "choose one with --authority FILE";
		else
			hint = "name it with --authority FILE, or create a cluster: kith init CLUSTER";
	}
	if (path == NULL)
		got = kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint,
				    found.gl_pathc > 1 ? "several *.authority files in the current "
							 "directory"
						       : "no *.authority file in the current directory");
	else
		got = kith_admit_read_authority(c, path, hint, f);
	globfree(&found);
	return got;
}

enum kith_exit kith_admit_find_authority(struct kith_cli *c, const struct kith_args *a,
					 struct kith_authority_file *f)
{
	const enum kith_exit got = kith_admit_find_sealed(c, a, f);

	if (got == KITH_EXIT_YES && kith_vouch_is_renewer_file(f)) {
		kith_authority_wipe(f);
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "outside_scope",
				     "use the file of its parent authority; a renewer runs kith renew --auto",
				     "this authority is a renewer: it only extends certificates");
	}
	return got == KITH_EXIT_YES ? kith_passphrase_open(c, f->path, f) : got;
}

enum kith_exit kith_admit_lock_file(struct kith_cli *c, const char *path, struct kith_authority_lock *lock)
{
	int error = kith_authority_lock(lock, path, false);

	if (error == EWOULDBLOCK) {
		kith_cli_say(c, "waiting for another command that is changing %s", path);
		error = kith_authority_lock(lock, path, true);
	}
	if (error == 0)
		return KITH_EXIT_YES;
	if (error == ENOENT)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "no_file", "check the name of its directory",
				     "no such file: %s", path);
	return kith_cli_fail_errno(c, error, "keep the authority file in a writable directory that supports locks",
				   "%s.lock: cannot lock it", path);
}

bool kith_admit_is_default(const char *path)
{
	glob_t found = {.gl_pathc = 0};
	const bool is_default = glob("*.authority", 0, NULL, &found) == 0 && found.gl_pathc == 1 &&
				strcmp(found.gl_pathv[0], path) == 0;

	globfree(&found);
	return is_default;
}
