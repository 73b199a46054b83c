#!/bin/sh
# SPDX-License-Identifier: ISC
#
# compiler.sh [COMMAND...]: prints the first of these commands that is GCC 16, Clang 22 or newer, and
# fails if none is. Without arguments, it tries $CC, or else the usual names. configure and packages.sh
# both ask here.

if [ $# -eq 0 ] && [ -n "${CC-}" ]; then
	set -- "$CC"
elif [ $# -eq 0 ]; then
	set -- gcc cc gcc-16 clang clang-22
fi

for compiler; do
	# shellcheck disable=SC2086 # a command may carry flags
	if $compiler -E - >/dev/null 2>&1 <<-'C'; then
		#if defined __clang__ ? __clang_major__ < 22 : __GNUC__ < 16
		#error too old
		#endif
	C
		echo "$compiler"
		exit
	fi
done
exit 1
