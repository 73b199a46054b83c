#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Counts the requests that fail behind HAProxy, nginx and Traefik during the manual's deployments
# (tests/lab/deploy/README.md). Builds release 1.2.0 for the upgrades, and takes traefik from the PATH.
# DEPLOY_RUNS in the environment repeats the table.

: "${top_srcdir:?}" "${top_builddir:?}" "${jobs:?}"
release=bddccc9a
old=$top_srcdir/build-check-deploy

if ! git -C "$top_srcdir" cat-file -e "$release^{commit}"; then
	echo "commit $release is missing: use a full clone, or run git fetch --unshallow" >&2
	exit 1
fi
make -C "$top_builddir" tests/lab/switch tests/api/router &&
	mkdir -p "$old" && git -C "$top_srcdir" archive $release | tar -x -C "$old" &&
	(cd "$old" && autoreconf -fi && ./configure -q CFLAGS=-O0 && make -s -j"$jobs" kith kithd kith-check) ||
	exit 99
export OLD_KITH="$old/kith" OLD_KITHD="$old/kithd"
exec python3 -B "$top_srcdir/tests/lab/long_deploy.py" --runs "${DEPLOY_RUNS:-1}"
