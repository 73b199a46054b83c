# SPDX-License-Identifier: ISC
#
# Every test speaks TAP: cmocka programs, shell (.sh) and Python (.py) scripts alike.
# Scripts source tests/support/tap.sh for it.

TEST_EXTENSIONS = .sh .py
tap_driver = env AM_TAP_AWK='$(AWK)' $(SHELL) $(top_srcdir)/tests/support/isolated.sh \
	$(SHELL) $(top_srcdir)/tests/support/timed.sh $(top_srcdir)/build-aux/tap-driver.sh
LOG_DRIVER = $(tap_driver)
SH_LOG_DRIVER = $(tap_driver)
SH_LOG_COMPILER = $(SHELL)
PY_LOG_DRIVER = $(tap_driver)
PY_LOG_COMPILER = python3 -B

AM_TESTS_ENVIRONMENT = \
	CMOCKA_MESSAGE_OUTPUT=TAP; export CMOCKA_MESSAGE_OUTPUT; \
	UBSAN_OPTIONS=print_stacktrace=1; export UBSAN_OPTIONS; \
	top_srcdir='$(abs_top_srcdir)'; export top_srcdir; \
	top_builddir='$(abs_top_builddir)'; export top_builddir; \
	CC='$(CC)' CXX='$(CXX_FOR_LINT)' NM='$(NM)' OBJDUMP='$(OBJDUMP)' READELF='$(READELF)'; \
	export CC CXX NM OBJDUMP READELF; \
	MANDOC='$(MANDOC)' SANITIZER='$(SANITIZER)' HARDENING='$(HARDENING)'; \
	export MANDOC SANITIZER HARDENING; \
	PROGRAMS='$(bin_PROGRAMS) $(sbin_PROGRAMS)'; export PROGRAMS;

# Each test states its tier once, by the list that its local.mk adds it to:
#
#	tier    optimised            under sanitizers                for tests that
#	quick   sh contrib/check     sh contrib/check ci             take seconds, and need few packages
#	ci      sh contrib/check ci  sh contrib/check ci             take longer, or need more packages
#	slow    sh contrib/check ci  sh contrib/check full           would take minutes under sanitizers
#
# make check runs all three. Anything longer is a case of contrib/check.d/, and release.txt there chooses
# those of `sh contrib/check release`.
quick_scripts =
quick_programs =
ci_scripts =
ci_programs =
slow_scripts =
slow_programs =

include %D%/support/local.mk
include %D%/unit/local.mk
include %D%/api/local.mk
include %D%/compat/local.mk
include %D%/fuzz/local.mk
include %D%/vectors/local.mk
include %D%/bench/local.mk
include %D%/story/local.mk
include %D%/cli/local.mk
include %D%/sim/local.mk
include %D%/model/local.mk
include %D%/sweep/local.mk
include %D%/system/local.mk
include %D%/install/local.mk
include %D%/lint/local.mk

dist_check_SCRIPTS += $(slow_scripts) $(ci_scripts) $(quick_scripts)
TESTS += $(slow_scripts) $(ci_scripts) $(quick_scripts)
if HAVE_CMOCKA
check_PROGRAMS += $(slow_programs) $(ci_programs) $(quick_programs)
TESTS += $(slow_programs) $(ci_programs) $(quick_programs)
endif

# make check-tiers and make distcheck-tiers run the tests of TIERS. ONLY and OMIT name folders of tests/,
# such as unit or system/mesh. The word lab stands for the case_*.py of every subject.
TIERS = quick
ONLY = .*
OMIT =
as_pattern = sed 's,  *,|,g; s,lab,system/.*/case_.*,; s,.*,^tests/(&)(/|$$),'

# Prints those tests. The scripts come first, so that the programs run while the scripts wait.
choose_tests = \
	for tier in $(TIERS); do \
		case $$tier in \
		quick) printf '%s\n' $(quick_scripts) $(quick_programs) ;; \
		ci) printf '%s\n' $(ci_scripts) $(ci_programs) ;; \
		slow) printf '%s\n' $(slow_scripts) $(slow_programs) ;; \
		*) echo "'$$tier' is not a tier: use quick, ci or slow" >&2 ;; \
		esac; \
	done | grep -E "$$(echo '$(ONLY)' | $(as_pattern))" | grep -vE "$$(echo '$(OMIT)' | $(as_pattern))"

# The driver writes in blocks that end within a line, so parallel tests would tear each other's results.
check-tiers distcheck-tiers:
	@goal=$@; tests=$$($(choose_tests)) && \
	GNUMAKEFLAGS='--output-sync=target --no-print-directory' \
	$(MAKE) $(AM_MAKEFLAGS) $${goal%-tiers} TESTS="$$(echo $$tests)" \
		check_PROGRAMS="$$(echo "$$tests" | grep -vE '[.](sh|py)$$' | tr '\n' ' ')"

check-short:
	@$(MAKE) $(AM_MAKEFLAGS) check-tiers TIERS='quick ci'
.PHONY: check-tiers distcheck-tiers check-short

# Scripts are left out, because they start programs of their own.
check-valgrind:
	@test -n '$(VALGRIND)' || { echo 'valgrind was not found; on Debian: apt-get install valgrind.'; exit 1; }
	@$(MAKE) $(AM_MAKEFLAGS) check-short quick_scripts= ci_scripts= \
		LOG_COMPILER='$(LIBTOOL) --mode=execute $(VALGRIND) -q --leak-check=full --errors-for-leak-kinds=definite,indirect --error-exitcode=99'
