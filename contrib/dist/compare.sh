# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Sourced by contrib/compare-*: lets $script validate the options, then builds kith in $build.

: "${top:?}" "${script:?}"
build=${KITH_BUILD:-$top/build-compare}

# Help and usage errors come before the build.
help=$(python3 -B "$script" --check "$@")
if [ -n "$help" ]; then
	printf '%s\n' "$help"
	exit 0
fi
mkdir -p "$build"
if [ -z "${KITH_BUILD-}" ]; then
	[ -x "$top/configure" ] || (cd "$top" && autoreconf -fi >/dev/null)
	[ -e "$build/Makefile" ] || (cd "$build" && "$top/configure" -q) >&2
	# One after the other: all is a make of its own, and both would compile the same at once.
	(cd "$build" && make -s -j"$(nproc)" && make -s tests/support/switch) >&2
fi
