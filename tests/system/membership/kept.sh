#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What others offered is in the first answer after a start, though nobody is there to ask.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}"

crowd=${top_builddir:?}/tests/support/crowd
# The crowd's members do not exist, so they soon fall silent and leave the answers, down to the floor.
services() { ask "$1" services --all --plain | wc -l; }
# A host lists itself only once its epoch is on disk.
others() { ask "$1" members --plain | grep -cvw "$1"; }
offers() { ask "$1" services --plain | grep -q "$2"; }

cluster web-1 web-2 web-3
start web-1
start web-2 -o "cluster.seed=$(addr web-1)"
until_true sees web-1 alive web-2
ask web-2 register orders:8080 >/dev/null
check "one hears what another one offers" until_true offers web-1 orders
check "and keeps it" until_true grep -q orders "$tmp/web-1/kept"
stop web-2 KILL
stop web-1 KILL
start web-1
check "its first answer after a crash of both has it" offers web-1 orders

"$crowd" "$tmp/test.authority" "$tmp/web-3" 1000 3000 || exit 99
has_dns=yes
"$kithd" -VV | grep -q '^no DNS' && has_dns=
start web-3 ${has_dns:+-o dns.listen=127.0.0.1:0}
check "a thousand members are there in the first answer" test "$(others web-3)" = 1000
check "with three thousand services" test "$(services web-3)" = 3000
until_true logged web-3 ' node\.started '
if [ -z "$has_dns" ]; then
	skip "and the first answer by DNS" "by design: this kithd is built without DNS"
elif ! command -v dig >/dev/null; then
	skip "and the first answer by DNS" "dig is missing (Debian: bind9-dnsutils)"
else
	port=$(sed -n 's/.* dns\.listen addr=127\.0\.0\.1:\([0-9]*\).*/\1/p' "$tmp/web-3.log")
	check "and the first answer by DNS" test \
		"$(dig @127.0.0.1 -p "$port" +short +tries=1 s1000.service.kith.internal | wc -l)" -ge 2
fi
stop web-3
done_testing
