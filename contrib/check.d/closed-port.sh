#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Closes the gossip port on all hosts for ten minutes, and counts the requests that fail behind HAProxy, nginx
# and Traefik with answers.when-alone = keep. A shorter run has a member on another port. Takes traefik from
# the PATH.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch tests/api/router || exit 99
python3 -B "$top_srcdir/tests/system/answers/case_alone.py" --other-port --closed-s 60 || exit
exec python3 -B "$top_srcdir/tests/system/answers/case_alone.py" --closed-s 600
