#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Configure names every library that is missing or too old, with the command that installs it and the
# switch that does without it. A library is made to miss by answering configure's own question.

. "${top_srcdir:?}/tests/support/tap.sh"

tmp=$(mktemp -d) || exit 99
trap 'rm -rf "$tmp"' EXIT
cd "$tmp" || exit 99

if [ -e "$top_srcdir/config.status" ]; then
	skip "a missing library is named" "the source directory is configured"
	done_testing
	exit
fi

# A pkg-config that knows only an old libmicrohttpd.
cat >old <<'SH'
#!/bin/sh
case $* in
--atleast-pkgconfig-version*) ;;
'--modversion libmicrohttpd') echo 0.9.59 ;;
*) exit 1 ;;
esac
SH
chmod +x old

stops() { ! "$top_srcdir/configure" -q "$@" >out 2>&1; }
says() { grep -qF -- "$1" out || { cat out && false; }; }
advice() { sh "$top_srcdir/contrib/dist/packages.sh" advise "$@"; }

check "configure refuses another system" stops --host=aarch64-apple-darwin
check "and names the cure" says "kith needs Linux; use a virtual machine or a container."

# A compiler that claims to be of an earlier release.
printf '#!/bin/sh\nexec %s -w -U__GNUC__ -D__GNUC__=15 -U__clang_major__ -D__clang_major__=21 "$@"\n' \
	"$(sh "$top_srcdir/contrib/dist/compiler.sh")" >gcc
chmod +x gcc
check "configure refuses an old compiler" stops CC="$tmp/gcc"
check "and names the cure" says \
	"'$tmp/gcc' is too old: kith needs GCC 16 or Clang 22. Install one ($(advice clang-22))"
mkdir bin && ln -s ../gcc bin/gcc && ln -s ../gcc bin/cc
sed 's/ -w .* "/ "/' gcc | sed "s|^exec|PATH='$PATH' exec|" >bin/gcc-16 && chmod +x bin/gcc-16
sed -i "s|^exec|PATH='$PATH' exec|" gcc
(unset CC && PATH=$tmp/bin:$PATH stops --host="$(uname -m)-linux-gnu" PKG_CONFIG="$tmp/old")
check "it passes over an old default compiler" grep -x "CC='gcc-16'" config.log

check "configure stops" stops PKG_CONFIG="$tmp/old" ac_cv_header_ev_h=no ac_cv_header_uthash_h=no
for package in libsodium-dev libmsgpack-dev libev-dev uthash-dev; do
	check "it names $package" says "was not found; install it ($(advice $package))."
done
for pair in libldns-dev:dns libjansson-dev:http libcurl4-openssl-dev:curl; do
	check "it names ${pair%:*} and its switch" says \
		"was not found; install it ($(advice "${pair%:*}")), or configure with --without-${pair#*:}."
done
check "it names the version that it found" says \
	"libmicrohttpd 0.9.72 or newer is needed, and version 0.9.59 was found; install it"

# on MANAGER ARGUMENT...: packages.sh on a system with this package manager and no build tool.
on() {
	mkdir -p "$1" && ln -sf "$(command -v sh)" "$1/$1" || return
	for tool in awk dirname sh; do ln -sf "$(command -v $tool)" "$1"; done
	path=$tmp/$1
	shift
	PATH=$path /bin/sh "$top_srcdir/contrib/dist/packages.sh" "$@" >out 2>&1
}
on dnf advise libev-dev make
check "the advice is for dnf" says "dnf install libev-devel make"
on apk advise libmsgpack-dev
check "or for apk" says "apk add msgpack-c-dev"
on other advise libldns-dev
check "or else for all" says \
	"apt-get install libldns-dev, or dnf install ldns-devel, or apk add ldns-dev, or pacman -S ldns"
unset CC
on pacman build
check "without apt, missing build tools stop the build" test $? -eq 1
check "and are named" says "pacman -S autoconf automake libtool make pkgconf clang"
for tool in autoreconf automake libtoolize make pkg-config; do ln -s pacman "pacman/$tool"; done
ln -s ../gcc pacman/gcc
on pacman build
check "so is the lack of a new compiler" says "among them GCC 16 or Clang 22; run: pacman -S clang"
ln -s ../bin/gcc-16 pacman/gcc-16
check "with the tools, configure is left to decide" on pacman check

done_testing
