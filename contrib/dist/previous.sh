# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# The previous release, which is the only one that the long cases build. Source this file.
# After a release, take the steps of tests/compat/README.md.

previous=e374eae9 # 2.1.0

# unpack_previous DIRECTORY: puts its source there.
unpack_previous() {
	if ! git -C "${top_srcdir:?}" cat-file -e "$previous^{commit}"; then
		echo "commit $previous is missing: use a full clone, or run git fetch --unshallow" >&2
		return 1
	fi
	mkdir -p "$1" && git -C "$top_srcdir" archive $previous | tar -x -C "$1"
}

# use_previous: builds and installs it once for all cases, and exports the paths that the tests read.
# $OLD_TREE may name its source, already built in build/ and installed in build/prefix/.
use_previous() {
	if [ -z "${OLD_TREE-}" ]; then
		OLD_TREE=${top_srcdir:?}/build-check-$previous
		# Without optimisation, the comparisons of times would be distorted.
		[ -f "$OLD_TREE/build/Makefile" ] || (unpack_previous "$OLD_TREE" && cd "$OLD_TREE" &&
			autoreconf -fi && mkdir -p build && cd build &&
			../configure -q --prefix="$PWD/prefix" CFLAGS=-O1) || return
		make -C "$OLD_TREE/build" -s -j"${jobs:?}" install || return
	fi
	export OLD_KITH="$OLD_TREE/build/kith" OLD_KITHD="$OLD_TREE/build/kithd" OLD_PREFIX="$OLD_TREE/build/prefix"
}
