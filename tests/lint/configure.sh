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
	mkdir -p "$1" && ln -sf "$(command -v awk)" "$1" && ln -sf "$(command -v sh)" "$1/$1" || return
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
on pacman build
check "without apt, missing build tools stop the build" test $? -eq 1
check "and are named" says "pacman -S autoconf automake libtool make gcc pkgconf"
for tool in autoreconf automake libtoolize make cc pkg-config; do ln -s pacman "pacman/$tool"; done
unset CC
check "with the tools, configure is left to decide" on pacman check

done_testing
