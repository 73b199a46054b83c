# SPDX-License-Identifier: ISC

quick_scripts += %D%/proxy.py

EXTRA_DIST += %D%/harness.py
