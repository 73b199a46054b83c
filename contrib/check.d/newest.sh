#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds kith with conda-forge's newest compiler and libraries, with warnings as errors. Then runs the
# daemon's tests, and the manual's deployments behind the newest nginx and Traefik. The C library, ldns,
# uthash and HAProxy remain the system's.

. "${top_srcdir:?}/tests/support/tap.sh"
needs_tools "the newest compiler, libraries and proxies" micromamba

top_builddir=$top_srcdir/build-check-newest
conda=$top_builddir/conda
mkdir -p "$top_builddir/proxies" && cd "$top_builddir" || exit 99
micromamba create -y -p "$conda" --override-channels -c conda-forge \
	gcc cmocka jansson libcurl libev libmicrohttpd libsodium msgpack-c openssl nginx traefik || exit 99
ln -sf "$conda/sbin/nginx" "$conda/bin/traefik" proxies/
export top_builddir PATH="$top_builddir/proxies:$PATH"

# This compiler prefers the headers and libraries of its own environment, also at run time.
"$top_srcdir/configure" -q --enable-werror CC="$conda/bin/gcc --sysroot=/" CFLAGS=-O2 \
	PKG_CONFIG_PATH="$conda/lib/pkgconfig" && make -k -j"${jobs:?}" all tests/support/switch tests/api/router ||
	exit 1
if ! ldd kith-check | grep "$conda/lib/libcurl"; then
	echo "kith-check does not load libcurl from $conda/lib: unset LD_LIBRARY_PATH" >&2
	exit 99
fi

status=0
make -j$((3 * jobs)) check-tiers TIERS='quick ci slow' ONLY=system OMIT=lab || status=1
python3 -B "$top_srcdir/tests/system/manual/long_deploy.py" --kinds drain run --conditions steady \
	--events deployment crash power || status=1
exit $status
