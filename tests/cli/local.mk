# SPDX-License-Identifier: ISC
#
# kith from outside: shell scripts that speak TAP. Those without daemons of their own ask
# fake_kithd.py, which answers from a script.

quick_scripts += \
	%D%/config.sh \
	%D%/demo.sh \
	%D%/examples.sh \
	%D%/exits.sh \
	%D%/help.sh \
	%D%/install.sh \
	%D%/look.sh \
	%D%/services.sh
ci_scripts += %D%/completion.sh
slow_scripts += %D%/issued.sh %D%/ten.py

EXTRA_DIST += %D%/fake_kithd.py %D%/lib.sh %D%/script.json
