#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The status page of a real cluster in a real browser: tests/system/http/page.py tells what it must show.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${top_builddir:?}"

program=chromium
[ "${KITH_BROWSER:-}" != firefox ] || program=firefox-esr
if ! command -v $program >/dev/null; then
	skip "the status page" "$program is missing (Debian: $program)"
	done_testing
	exit
fi

url() { sed -n 's|.* http\.listen addr=\(127\.0\.0\.1:[0-9]*\).*|http://\1/|p' "$tmp/$1.log"; }

make -s -C "$top_builddir" tests/support/crowd >&2 || exit 99
cluster web-1 web-2 web-3 big
# big has a cluster of its own: 600 others with 10,000 instances of 1,000 services. It adds 502 instances.
"$top_builddir/tests/support/crowd" "$tmp/test.authority" "$tmp/big" 600 10000 $((20000 + $$ % 10000)) \
	passive >"$tmp/crowd.log" &
echo $! >"$tmp/crowd.pid"
until logged crowd ready || is_over crowd; do sleep 0.1; done
seq 501 | sed 's/.*/[service.zoo]\nid = zoo-&\nport = &/' >"$tmp/big.conf"
printf '[service.zoo]\nid = zoo-999\nport = 999\ncheck.ttl = 1h\n' >>"$tmp/big.conf"
start big -c "$tmp/big.conf" -o http.listen=127.0.0.1:0
start web-1 -o http.listen=127.0.0.1:0
start web-2 -o timing.restart-grace=2s -o cluster.seed="$(addr web-1)"
start web-3 -o cluster.seed="$(addr web-1)"
for host in web-1 web-2 web-3; do
	ask $host register web --port 80 >"$tmp/out" 2>&1
done
until_true sees web-1 alive web-3
python3 -B "$top_srcdir/tests/system/http/page.py" "$(url web-1)" "$(pid web-1)" "$(pid web-3)" "$(url big)" "$tmp"
