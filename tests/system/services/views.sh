#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The local view of libkith-client, with a real kithd. MODEL_SEEDS chooses the seeds of the model test.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/support/example.sh"
: "${tmp:?}" "${kithd:?}" "${own_ip:?}" "${ended:=}" "${CC:=cc}"

cluster a
export KITH_SOCKET="$tmp/a.sock"

for seed in ${MODEL_SEEDS:-1 2}; do
	rm -f "$tmp/a/services"
	check "the view follows kithd through the faults of seed $seed" \
		"${top_builddir:?}/tests/api/model" "$seed" 300 "$kithd" -c "$tmp/none.conf" --state "$tmp/a" \
		--socket "$KITH_SOCKET" -o "network.listen=$own_ip:5484" -o dns.listen= -o log.level=error
done

rm -f "$tmp/a/services"
# shellcheck disable=SC3045 # every shell of Linux has it
ulimit -n 1024
start a -o 'control.app-group=*'
check "views, followers and the descriptor work" "$top_builddir/tests/api/views" "$(pid a)"

example=$top_srcdir/contrib/examples/router.c
shown "$top_srcdir/man/kith-view.3" >"$tmp/shown"
sed -n '/^static bool forward/,/^}/p' "$example" >"$tmp/forward"
check "kith-view(3) shows the retries of router.c" diff -u "$tmp/forward" "$tmp/shown"

# ThreadSanitizer must see the library's own code too, and cannot cope with all address layouts.
builds_router() {
	src=$top_srcdir/src
	$CC -std=gnu23 -fsanitize=thread -pthread -D_GNU_SOURCE -DKITH_RUN_DIR='""' \
		-I"$top_builddir" -I"$src" \
		-I"$top_srcdir/include" -o "$tmp/router" "$example" "$src"/client/*.c "$src"/base/*.c \
		"$src/codec/buf.c" "$src/codec/out.c" "$src/codec/tree.c" "$src/codec/utf8.c"
}
if ! echo 'int main(void) { return 0; }' | $CC -fsanitize=thread -x c - -o "$tmp/empty" ||
	! setarch -R "$tmp/empty"; then
	skip "the threaded example loses no request" "ThreadSanitizer is missing, or cannot run"
	done_testing
	exit
fi
check "router.c builds with ThreadSanitizer" builds_router
backend() { # ID: registers the server of that name in router_load.py
	until_true logged load "^$1 listens" &&
		until_true ask a -q register cache --id "$1" --addr 127.0.0.1 \
			--port "$(sed -n "s/^$1 listens on //p" "$tmp/load.log")"
}
: >"$tmp/load.log"
python3 "$top_srcdir/tests/system/services/router_load.py" "$own_ip" 18080 "$tmp/go-on" >>"$tmp/load.log" 2>&1 &
echo $! >"$tmp/load.pid"
backend cache-1
backend failing
# On the application socket, a report to kithd would be refused.
KITH_SOCKET=$tmp/a-app.sock setarch -R "$tmp/router" router "$own_ip" 18080 cache 2>"$tmp/router.log" &
echo $! >"$tmp/router.pid"
check "it registers" ask a wait 'service router>=1' --for 20s
: >"$tmp/go-on"
check "and ejects a failing instance" until_true logged load '^ejected$'
target=1
for signal in TERM KILL TERM KILL; do
	target=$((target + 1))
	stop a $signal
	start a -o 'control.app-group=*'
	backend "cache-$target"
	check "after $signal and a restart it finds instance $target" until_true logged load "^cache-$target answers"
done
rm "$tmp/go-on"
until_true logged load '^holding$'
kill "$(pid router)"
check "it leaves the answers on SIGTERM" ask a wait 'service router==0' --for 20s
end_of load
diag "$(tail -n 1 "$tmp/load.log")"
check "the threaded example loses no request" test "$ended" -eq 0
end_of router
check "it exits with 0" test "$ended" -eq 0
check "and has no data race" sh -c "! grep -A 30 ThreadSanitizer '$tmp/router.log'"

done_testing
