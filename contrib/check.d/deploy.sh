#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Counts the requests that fail behind HAProxy, nginx and Traefik during the manual's deployments
# (tests/support/deploy/README.md). The upgrades start from the previous release. Takes traefik from the PATH.
# DEPLOY_RUNS in the environment repeats the table.

. "${top_srcdir:?}/contrib/dist/previous.sh"
make -C "${top_builddir:?}" tests/support/switch tests/api/router && use_previous || exit 99
exec python3 -B "$top_srcdir/tests/system/manual/long_deploy.py" --runs "${DEPLOY_RUNS:-1}"
