#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What an embedder gets: make install into an empty root, then a program in C and one in C++ that
# know nothing but the installed headers, pkg-config and the shared library. Each function has a page,
# and make uninstall empties the root again.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${top_builddir:?}" "${CC:=cc}" "${CXX=}"

tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
. "$top_srcdir/tests/lint/names.sh"

if [ -n "$SANITIZER" ]; then
	skip "the library installs" "by design: a sanitized library is not for embedding"
	done_testing
	exit
fi

# The make that runs this test must not hand its own flags and targets down.
unset MAKEFLAGS MFLAGS MAKELEVEL TESTS
install_root() {
	make -C "$top_builddir" install DESTDIR="$tmp/root"
}
check "make install works" install_root

pc=$(find "$tmp/root" -name libkith.pc)
library=$(find "$tmp/root" -name 'libkith.so')
PKG_CONFIG_PATH=$(dirname "${pc:-/nonexistent/x}")
PKG_CONFIG_SYSROOT_DIR=$tmp/root
LD_LIBRARY_PATH=$(dirname "${library:-/nonexistent/x}")
export PKG_CONFIG_PATH PKG_CONFIG_SYSROOT_DIR LD_LIBRARY_PATH

echo '#define X 0 /* a macro of the program, which the headers must leave alone */' >"$tmp/embed.c"
for header in "$top_srcdir"/include/kith/*.h; do
	echo "#include <kith/${header##*/}>"
done >>"$tmp/embed.c"
cat >>"$tmp/embed.c" <<'C'
#include <stdio.h>

int main(void)
{
	puts(kith_version());
	return X;
}
C
cp "$tmp/embed.c" "$tmp/embed.cc"

embed() { # SUFFIX COMPILER...
	suffix=$1
	shift
	# shellcheck disable=SC2046 # several words
	"$@" -Wall -Wextra -Werror "$tmp/embed.$suffix" -o "$tmp/embed-$suffix" \
		$(pkg-config --cflags --libs libkith) || return 1
	"$tmp/embed-$suffix" >"$tmp/version" || return 1
	[ "$(cat "$tmp/version")" = "$(pkg-config --modversion libkith)" ] || {
		echo "the library says $(cat "$tmp/version"), libkith.pc $(pkg-config --modversion libkith)"
		return 1
	}
}

# shellcheck disable=SC2086 # CC may carry flags
check "a C program is compiled, linked and run" embed c $CC
if [ -n "$CXX" ]; then
	# shellcheck disable=SC2086
	check "a C++ program is compiled, linked and run" embed cc $CXX
else
	skip "a C++ program is compiled, linked and run" "a C++ compiler is missing"
fi

cat >"$tmp/CMakeLists.txt" <<'CMAKE'
cmake_minimum_required(VERSION 3.10)
project(embed C)
find_package(kith 1.1 REQUIRED)
add_executable(embed embed.c)
target_link_libraries(embed kith::kith)
add_executable(peers "${EXAMPLES}/peers.c")
target_link_libraries(peers kith::client)
find_package(kith 999 QUIET)
if(kith_FOUND)
	message(FATAL_ERROR "a future version was found")
endif()
CMAKE
with_cmake() {
	cmake -S "$tmp" -B "$tmp/out" -Dkith_DIR="$LD_LIBRARY_PATH/cmake/kith" \
		-DEXAMPLES="$(cd "$top_srcdir/contrib/examples" && pwd)" &&
		cmake --build "$tmp/out" && "$tmp/out/embed"
}
if command -v cmake >/dev/null; then
	check "CMake finds and links both libraries" with_cmake
else
	skip "CMake finds and links both libraries" "cmake is missing"
fi

man3=$(find "$tmp/root" -name man3)
links_match_headers() {
	public_functions "$top_srcdir/include" >"$tmp/functions"
	find "$man3" -name 'kith_*.3' | sed 's|.*/||; s|\.3$||' | sort | diff "$tmp/functions" -
}
leads_to() { # FUNCTION PAGE
	[ -f "$man3/$2" ] && echo ".so man3/$2" | diff - "$man3/$1.3"
}
check "each public function has a manual page, and no other name has" links_match_headers
check "kith_client_pick leads to kith-client(3)" leads_to kith_client_pick kith-client.3
check "kith_node_view leads to libkith(3)" leads_to kith_node_view libkith.3
check "a later page that only mentions a function does not get its link" leads_to kith_client_wait kith-client.3

uninstall_root() {
	make -C "$top_builddir" uninstall DESTDIR="$tmp/root" && ! find "$tmp/root" ! -type d | grep .
}
check "make uninstall leaves no file" uninstall_root

done_testing
