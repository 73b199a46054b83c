#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds and runs a program in the current directory that links every function of both installed
# libraries, first shared and then static.

set -eu
libdir=$(pkg-config --variable=libdir libkith)
{
	for header in "$(pkg-config --variable=includedir libkith)"/kith/*.h; do
		echo "#include <kith/${header##*/}>"
	done
	echo '#include <stdio.h>'
	echo 'void *functions[] = {'
	nm -D "$libdir/libkith.so" "$libdir/libkith-client.so" | sed -n 's/.* T \([a-z0-9_]*\).*/\1,/p'
	echo '};'
	echo 'int main(void) { return puts(kith_version()) < 0; }'
} >both.c

# shellcheck disable=SC2046 # several words
cc both.c -o shared $(pkg-config --cflags --libs libkith libkith-client)
# shellcheck disable=SC2046
cc both.c -o static -static $(pkg-config --static --cflags --libs libkith libkith-client)
[ "$(ldd shared | grep -c libkith)" = 2 ]
[ "$(./shared)" = "$(pkg-config --modversion libkith)" ]
[ "$(./static)" = "$(./shared)" ]
