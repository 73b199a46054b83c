# SPDX-License-Identifier: ISC

quick_scripts += %D%/renewal.py %D%/keys.sh %D%/secret_files.sh %D%/pools.py %D%/revoke.sh \
	%D%/slips.py
ci_scripts += %D%/authority_state.py %D%/credentials.py %D%/readmission.py %D%/rotation.py \
	%D%/lost_host.sh
slow_scripts += %D%/authority.sh %D%/gate.py %D%/signing.py %D%/widening.py %D%/case_aged.py \
	%D%/case_insider.py %D%/case_ssh.py %D%/case_strangers.py

if HAVE_HTTP
slow_scripts += %D%/case_copies.py %D%/case_names.py
endif

EXTRA_DIST += %D%/harness.py %D%/long_authority.py %D%/long_renewal.py %D%/long_rotation.py
