#!/bin/sh
# SPDX-License-Identifier: ISC
#
# After a restart on a full disk, kithd answers DNS from memory.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${top_builddir:?}"

if ! "$kithd" -V | grep -q ldns; then
	skip "DNS on a full disk" "by design: kith was built without DNS"
	done_testing
	exit
fi
cluster a b
start b
start a -o "cluster.seed=$(addr b)"
ask a -q register web --port 81
ask b -q register db --port 82
check "a knows the service of b" ask a wait 'service db>=1' --for 20s
stop a

# A file size limit acts as a full disk. It does not apply to the pipe that carries the log.
mkfifo "$tmp/pipe"
cat "$tmp/pipe" >"$tmp/a.log" &
launch_as a prlimit --fsize=0: "$kithd" -c "$tmp/none.conf" --state "$tmp/a" --socket "$tmp/a.sock" \
	--log text -o network.listen=127.0.0.1:0 -o dns.listen=127.0.0.1:0 -o dns.prefer=nearest \
	>"$tmp/pipe" 2>&1
check "the new epoch cannot be written" until_true logged a 'file\.failed file=epoch'
resolves() { ask a dns "$1.kith.internal" | grep 127.0.0.1; }
for name in a.node b.node web.service db.service; do
	check "$name resolves" resolves $name
done
check "kith services lists both" test "$(ask a services --plain | wc -l)" -eq 2

if [ ! -S "$tmp/a.sock.http" ]; then
	skip "a watcher learns that an unsigned service has gone" "by design: kith was built without HTTP"
elif has_tools "a watcher learns that an unsigned service has gone" curl; then
	index=$(ask a services --json | sed -n 's/.*"index": *\([0-9]*\).*/\1/p')
	reports_unlisted() {
		curl -s --unix-socket "$tmp/a.sock.http" "http://localhost/kith/v1/changes?from=$index" |
			grep '"unlisted":true'
	}
	ask a deregister web >/dev/null 2>&1
	check "a watcher learns that an unsigned service has gone" until_true reports_unlisted
fi

done_testing
