# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# The optimised build that contrib/quickstart and contrib/check share. It is kept between runs, so the
# second of those commands compiles only what the first did not. Set $top, then source this file.

: "${top:?}"
shared_build=$top/build-quickstart

# The build starts thousands of shells, and configure would choose bash.
export CONFIG_SHELL=/bin/sh

# leave_sudo PACKAGES COMMAND...: under sudo, installs that set of packages.sh as root, and replaces the
# script with COMMAND as the clone's owner. Root's build would leave files that the owner cannot remove.
leave_sudo() {
	[ "$(id -u)" -eq 0 ] && [ "${SUDO_USER:-root}" != root ] &&
		[ "$(stat -c %U "$top")" = "$SUDO_USER" ] || return 0
	sh "$top/contrib/dist/packages.sh" "$1" || exit
	shift
	exec runuser -u "$SUDO_USER" -- "$@"
}

# configure_in DIRECTORY ARGUMENT...
configure_in() (
	mkdir -p "$1" && cd "$1" && shift && "$top/configure" -q "$@"
)

# configure runs each time, because it must find the packages that were installed since the last run.
# Full debugging information would take a fifth of the compiler's time.
configure_shared() {
	autoreconf -i "$top" && configure_in "$shared_build" CFLAGS="${CFLAGS--O2 -g1}"
}
