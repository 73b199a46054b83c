#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The manual's programs of d834cd7 run with today's libraries, whether they are compiled against that
# release's declarations or today's headers.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${CC:=cc}"
release=$top_srcdir/tests/compat/releases/d834cd7
libs=${top_builddir:?}/.libs
if [ ! -f "$libs/libkith.so" ]; then
	echo "1..0 # SKIP by design: no shared library was built"
	exit
fi

mkdir -p "$tmp/old/kith"
printf '#include <%s.h>\n' stdbool stddef stdint | cat - "$release/api.txt" >"$tmp/old/kith/kith.h"
ln -s kith.h "$tmp/old/kith/client.h"
ln -s "$top_srcdir/include" "$tmp/new"

build() { # HEADERS SOURCE LIBRARY
	rm -f "$tmp/program"
	# shellcheck disable=SC2086 # CC may carry flags
	$CC -Wall -Wextra -Werror ${SANITIZER:+-fsanitize=$SANITIZER} -fstack-protector-all -I"$tmp/$1" \
		-x c "$2" -o "$tmp/program" -L"$libs" -l"$3" -Wl,-rpath,"$libs"
}
passes() { build "$1" "$2" kith && "$tmp/program"; }
has_no_service() { ask a services web --json | grep -q '"services": *\[\]'; }

cluster a
start a
for headers in old new; do
	check "pair.c runs with the $headers headers" passes $headers "$release/pair.c.txt"
	check "follow.c builds with the $headers headers" build $headers "$release/follow.c.txt" kith-client
	KITH_SOCKET=$tmp/a.sock "$tmp/program" >"$tmp/$headers.log" 2>&1 &
	echo $! >"$tmp/$headers.pid"
	check "and finds its service" until_true logged $headers '^a 127.0.0.1:8080$'
	stop $headers
	check "which ends with it" until_true has_no_service
done
check "a struct kith_config of the old size or less works" passes old "$top_srcdir/tests/compat/config_size.c"

done_testing
