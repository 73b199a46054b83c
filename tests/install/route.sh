#!/bin/sh
# SPDX-License-Identifier: ISC
#
# contrib/dist/archive on a system without apt, with stand-ins for the container engines.
# contrib/ports.d/archive.sh runs a real engine.

. "${top_srcdir:?}/tests/support/tap.sh"
tmp=$(mktemp -d) && cd "$tmp" || exit 99
trap 'rm -rf "$tmp"' EXIT

mkdir -p bin kith source/contrib/dist && touch kith/install && cp "$top_srcdir/contrib/dist/archive" source/contrib/dist
echo 'AC_INIT([kith], [9.9.9])' >source/configure.ac
for tool in sh dirname sed find tar gzip mkdir rm mv; do
	ln -s "$(command -v $tool)" bin
done
program() { printf '#!/bin/sh\n%s\n' "$2" >"bin/$1" && chmod +x "bin/$1"; }
build() { PATH=$tmp/bin jobs=1 sh source/contrib/dist/archive "$@" >out 2>&1; }
out=source/build-archive
program uname 'echo x86_64'

build sparc
check "an unknown architecture is a usage error" test $? = 2
build
check "without an engine, the error names both" grep 'install podman or Docker' out
program docker 'echo "$@" >arguments; tar -tf - >files; tar -czf - kith'
build
check "Docker gets Debian's image and the version" grep 'VERSION=9.9.9 .* debian:13 ' arguments
check "and the source" grep configure.ac files
build --image other arm64
check "or another image and architecture" sh -c 'xargs <arguments | grep " other .* aarch64 "'
program podman 'exit 125'
build
check "podman goes first, and its failure is the build's" test $? = 125
check "the former archives stay" test "$(cd $out && echo kith-*)" = \
	"kith-9.9.9-linux-aarch64.tar.gz kith-9.9.9-linux-x86_64.tar.gz"
check "each with its unpacked files" ls $out/kith/install $out/aarch64/kith/install
done_testing
