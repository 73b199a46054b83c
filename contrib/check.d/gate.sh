#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Removes each check of the signing gate from a copy of the tree. tests/system/admission/gate.py must then fail,
# with the seeds that CI uses.
#
#	gate.sh        try all checks, and 30 further seeds on the whole gate
#	gate.sh find   only claim that the place of each check is still there

. "${top_srcdir:?}/contrib/dist/plant.sh"

# Calls STEP NAME FILES SED-EXPRESSION for each check. Where two back each other up, one edit removes both.
for_checks() {
	gate=src/cli/admission/signer/gate.c
	chain=src/cli/admission/signer/chain.c
	view=src/cli/admission/signer/signer.c
	scope=src/cli/admission/signer/current_scope.c
	"$1" retired-in-log $gate 's/!is_ended_in_log(s, id)/true/'
	"$1" retired-in-cluster "$gate $chain" 's/= is_ended_in_cluster(s, id)/= false/; s/!d->is_retired;/true;/'
	"$1" retired-unused $view '/^\tretire_unlisted(s);/d'
	"$1" revoked-in-log $gate 's/is_ended_in_log(s, &id) ||//'
	"$1" revoked-in-cluster $gate 's/|| kith_signer_is_revoked(s, &id, &issuer)//'
	"$1" revoked-by-delegate $gate 's/if (present != NULL)/if (false)/'
	"$1" revoked-by-other-root $view 's/!kith_chain_is_above(&s->current, NULL, by)/false/'
	"$1" revoker $gate 's/got = repeats ?/got = true ?/'
	"$1" certificate-key $gate '/ kith_gate_certify(/,/^}/s/&& gives_keys/\&\& false/'
	"$1" delegation-key $gate 's/gives_keys = .*;/gives_keys = false;/'
	"$1" certificate-ended $gate 's/check_end(c, s, cert->not_after)/0/'
	"$1" delegation-ended $gate 's/check_end(c, s, fitted.until)/0/'
	"$1" file-scope $gate 's/kith_vouch_narrow(c, s->file, cert)/0/'
	"$1" certificate-scope $gate 's/kith_chain_allows(&s->current, cert)/true/'
	"$1" certificate-dates $gate '/kith_current_scope_shorten/d'
	"$1" ticket-limits $gate '/\*ticket = \*fitted;/d'
	"$1" later-scope $view '/^\ttake_later_scopes(s);/d'
	"$1" depth $scope '/fits &= path->count/d'
	"$1" may-delegate $scope '/fits &= .*KITH_VOUCH_VOUCHES/d'
	"$1" delegation-rights $scope '/fits &= (left.rights/d'
	"$1" delegation-services $scope '/fits &= kith_globs_cover/d'
	"$1" delegation-zone $scope 's/fits &= narrow(/narrow(/'
}

run_test() { top_builddir=${build:?} python3 -B "${copy:?}/tests/system/admission/gate.py"; }

# Only a failed claim counts, because a broken history would not show that the test looks at the check.
fails_claim() { run_test | grep '^# [1-9][0-9]* of [0-9]* failed'; }
claim_failure() { build_copy "$1" kith && check "the test fails without the check $1" fails_claim; }
try_without() { with_fault "$@" claim_failure; }

if [ "${1-}" = find ]; then
	for_checks find_fault
else
	copy_tree gate -O0
	build_copy "the copy" "kith kithd" || exit 99
	GATE_SEEDS=$(seq 3 32)
	export GATE_SEEDS
	check "further seeds pass" run_test
	unset GATE_SEEDS
	check "the seeds of CI pass" run_test
	for_checks try_without
fi
done_testing
