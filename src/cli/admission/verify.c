/* SPDX-License-Identifier: ISC */
#include "cli/admission/verify.h"

#include "cli/admission/vouch.h"

#include <string.h>
#include <time.h>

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
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (got != KITH_EXIT_YES)
		return got;
	if (kith_cert_read(f->certificate, f->certificate_len, certificate) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate", again,
				     "the file's certificate is malformed");
	if (verify(f) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate", again,
				     "the file's certificate is not signed by its authority for "
				     "cluster %s",
				     f->cluster);
	if (strcmp(certificate->name, f->name) != 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate", again,
				     "the file names %s, but its certificate names %s", f->name,
				     certificate->name);
	if (!kith_ct_equal(certificate->identity, identity, KITH_KEY_LEN))
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "certificate",
				     "kith init --identity prints this host's key, for kith admit "
				     "NAME --key KEY",
				     "the file's certificate is for another identity");
	if ((int64_t)certificate->not_after <= (int64_t)now.tv_sec)
		return kith_cli_fail(
			c, KITH_EXIT_CONFIG, "certificate_expired", again,
			"the file's certificate has expired, or this host's clock is wrong");
	return KITH_EXIT_YES;
}
