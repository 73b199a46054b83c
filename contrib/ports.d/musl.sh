#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds kith's libraries for musl from Debian's source packages, then kith, and runs the tests of
# its modules, its daemon and its command.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${jobs:=2}"

needs_tools "kith works with musl" musl-gcc cmake dpkg-source
cache=$top_srcdir/build-check-musl
root=$cache/root
mkdir -p "$root/include" "$cache/lists/partial" "$cache/kith" && cd "$cache" || exit 99

# musl's headers lack those of the kernel, and uthash is only headers.
ln -sf /usr/include/linux /usr/include/asm-generic "/usr/include/$(gcc -print-multiarch)/asm" \
	/usr/include/uthash.h "$root/include"
export CC=musl-gcc CFLAGS=-O0 CPPFLAGS="-isystem $root/include" LDFLAGS="-L$root/lib -Wl,-rpath,$root/lib"
export PKG_CONFIG_LIBDIR="$root/lib/pkgconfig"

suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
apt-get indextargets --format "deb-src \$(REPO_URI) $suite main" 'Origin: Debian' "Codename: $suite" |
	head -n 1 >sources.list
apt() {
	apt-get -qq -o Dir::Etc::SourceList="$cache/sources.list" -o Dir::Etc::SourceParts=/nonexistent \
		-o Dir::State::lists="$cache/lists" -o Dir::Cache="$cache" -o APT::Sandbox::User= "$@"
}

with_autotools() { autoreconf -fi && sh ./configure --prefix="$root" --disable-static "$@"; }
with_cmake() {
	cmake -B out -DCMAKE_INSTALL_PREFIX="$root" -DCMAKE_INSTALL_LIBDIR=lib "$@" && cd out || return
}
with_perl() { perl ./Configure --prefix="$root" --libdir=lib --openssldir=/usr/lib/ssl "$@"; }

install_from_source() { # PACKAGE TARGETS COMMAND...
	package=$1 targets=$2
	shift 2
	rm -rf "$package" && mkdir "$package" && cd "$package" && apt source "$package" && cd ./*/ || return
	# shellcheck disable=SC2086 # a list
	"$@" && make -j"$jobs" $targets >/dev/null && touch "$cache/$package.done"
}
library() { [ -e "$1.done" ] || check "$1 builds" install_from_source "$@"; }

check "apt knows the source packages" apt update
library libsodium install with_autotools CFLAGS=-O2 # at -O0, hashing a passphrase takes 8 s
library libev install with_autotools
library jansson install with_autotools
library cmocka install with_cmake -DWITH_EXAMPLES=OFF
library msgpack-c install with_cmake -DMSGPACK_BUILD_TESTS=OFF -DMSGPACK_BUILD_EXAMPLES=OFF
library libmicrohttpd install with_autotools --disable-https --disable-doc --disable-examples
library ldns "install-h install-lib install-pc" with_autotools --without-ssl --disable-sha2 \
	--disable-gost --disable-ecdsa --disable-ed25519 --disable-ed448 --disable-dane
library openssl install_dev with_perl no-tests no-engine no-module no-legacy no-deprecated
library nghttp2 install with_autotools --enable-lib-only
library curl install with_cmake -DCMAKE_PREFIX_PATH="$root" -DCURL_USE_OPENSSL=ON -DUSE_NGHTTP2=ON \
	-DHTTP_ONLY=ON -DBUILD_CURL_EXE=OFF -DBUILD_TESTING=OFF -DCURL_ZLIB=OFF -DCURL_USE_LIBSSH2=OFF \
	-DCURL_USE_LIBPSL=OFF -DUSE_LIBIDN2=OFF -DCURL_DISABLE_NTLM=ON

build() {
	cd kith && "$top_srcdir/configure" -q --enable-werror CFLAGS=-O1 && make -k -j"$jobs" >/dev/null
}
run_tests() {
	make -k -C kith -j$((2 * jobs)) check-tiers TIERS='quick ci slow' ONLY='unit daemon cli' CFLAGS=-O0 \
		>tests.log 2>&1 && return
	grep -E '^(FAIL|ERROR)|error:' tests.log
	false
}
check "kith builds without a warning" build
check "kithd runs on musl" sh -c 'readelf -l kith/kithd kith/.libs/kithd 2>/dev/null | grep ld-musl'
check "the tests pass" run_tests
done_testing
