# SPDX-License-Identifier: ISC

quick_scripts += %D%/coverage.py
# The sweep observes kithd over HTTP.
if HAVE_HTTP
slow_scripts += %D%/sweep.py
endif
EXTRA_DIST += %D%/README.md %D%/host.py %D%/inject.c %D%/injector.py %D%/member.c %D%/oracle.py \
	%D%/rows.py %D%/view.py
