# SPDX-License-Identifier: ISC
#
# Rules that are programs. Each is a script that speaks TAP.

quick_scripts += %D%/isolation.sh %D%/results.sh
ci_scripts += \
	%D%/exports.sh \
	%D%/foes.sh \
	%D%/hardening.sh \
	%D%/headers.sh \
	%D%/layers.sh \
	%D%/libraries.sh \
	%D%/man.sh \
	%D%/man_budgets.py \
	%D%/man_words.py \
	%D%/module_layers.py \
	%D%/service.sh \
	%D%/tidy.sh \
	%D%/tiers.py \
	%D%/waits.py

# configure.sh tries configure many times; `contrib/check ci` runs it once, not every make check.
EXTRA_DIST += tests/FOES.md %D%/configure.sh %D%/layers.txt %D%/names.sh
