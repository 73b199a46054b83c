# SPDX-License-Identifier: ISC

quick_scripts += %D%/containers.py %D%/dns_bridges.py

EXTRA_DIST += %D%/engine.in %D%/engine.py %D%/harness.py
