#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A file system without free blocks or inodes: members restart, and unstored changes are reported.

if [ "${1-}" != inside ]; then
	unshare -rm true && exec unshare -rm sh "$0" inside
	echo '1..0 # SKIP this system allows no mount namespace'
	exit 0
fi
. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/support/example.sh"
: "${tmp:?}" "${kith:?}" "${top_builddir:?}" "${CC:=cc}"

mkdir "$tmp/disk"
mount -t tmpfs -o size=1m,nr_inodes=64 tmpfs "$tmp/disk" || exit 99
trap 'umount -l "$tmp/disk"; at_end' EXIT
mkdir -m 700 "$tmp/disk/a"
ln -s disk/a "$tmp/a"

fill_blocks() { cat /dev/zero >>"$tmp/disk/filler" 2>/dev/null; }
fill_inodes() { while mktemp "$tmp/disk/fillerXXXXXX"; do :; done >/dev/null 2>&1; }
make_room() { rm -f "$tmp"/disk/filler*; }
epoch() { sed -n 's/^epoch = //p' "$tmp/disk/$1/epoch.old"; }
is_past() { [ "$(epoch "$1")" -gt "$2" ]; }
try() {
	# shellcheck disable=SC2034 # for claim_exit
	{ out=$(ask a "$@" 2>&1); code=$?; }
}

cluster b a gone
start b
start gone -o "cluster.seed=$(addr b)"
start a -o "cluster.seed=$(addr b)"
until_true sees a alive gone
ask gone -q leave
until_true sees a left gone
ask a -q register web:80
ask a -q register old:81
ask a -q register beat:82 --check-ttl 1h
until_true test -f "$tmp/a/kept"

for lack in blocks blocks inodes inodes; do
	before=$(epoch a)
	"fill_$lack"
	stop a
	"fill_$lack"
	start a -o "cluster.seed=$(addr b)"
	check "without $lack, a start stores its epoch" until_true is_past a "$before"
	check "and the host rejoins at its new port" until_true lists b "$(addr a)"
	check "with its service" ask b wait 'service web>=1' --for 20s
done

try check beat pass
claim_exit "a heartbeat only warns" 0 "could not store"
try run --service ran:21083 -- python3 "$top_srcdir/tests/support/listening.py" 21083 \
	"$kith" --socket "$tmp/b.sock" wait 'service ran>=1' --for 20s
claim_exit "kith run offers its service" 0
for change in 'register new:84' 'tag set --persist k=v' 'tag set role=db' 'check beat fail' 'drain web'; do
	for attempt in first repeated; do
		# shellcheck disable=SC2086 # several words
		try -q $change
		claim_exit "a $attempt $change fails" 70 "is in effect" "could not store"
	done
done
check "the changes are in effect" ask b wait 'service new>=1' --for 20s
# An append can fit the snapshot's last block, so the file has to go.
mv "$tmp/a/kept" "$tmp/disk/filler.kept"
for removal in 'deregister old' 'forget gone'; do
	# shellcheck disable=SC2086 # two words
	set -- $removal
	try --json "$@"
	claim_exit "$removal fails" 70 '"ok":false' '"not_stored"' '"outcome":"done"' '"kept":false'
	try "$@"
	claim_exit "and its repeat warns" 1 "may not be stored"
done

answers() { curl -si --unix-socket "$tmp/a.sock.http" -X PUT "http://localhost/$1" -d "$2" | grep "$3"; }
if [ ! -S "$tmp/a.sock.http" ]; then
	skip "HTTP reports it" "by design: kith was built without HTTP"
elif has_tools "HTTP reports it" curl; then
	check "HTTP reports it" answers kith/v1/services/h '{"name":"h"}' '"kept":false'
	check "on Consul's routes too" answers v1/agent/service/register '{"Name":"c"}' 'X-Kith-Kept: false'
fi
libs=$top_builddir/.libs
if [ -e "$libs/libkith.so" ]; then
	compiles c "$CC" "$top_srcdir/tests/system/process/disk_client.c" "$libs/libkith-client.so" "$tmp/client"
	check "libkith-client reports it" env KITH_SOCKET="$tmp/a.sock" "$tmp/client"
fi

make_room
check "with space, a repeat succeeds" until_true ask a drain web
stop a KILL
start a -o "cluster.seed=$(addr b)"
try drain web
claim_exit "and the drain survives a crash" 0 "already drained"

spawn() {
	"$tmp/embedded" "$tmp/ticket" "$tmp/disk/app" app-1 2>>"$tmp/app.log" &
	echo $! >"$tmp/app.pid"
}
gets_event() { ask b -q event flush && logged app '^event flush$'; }
if [ -e "$libs/libkith.so" ]; then
	compiles c "$CC" "$top_srcdir/tests/api/embedded.c" "$libs/libkith.so" "$tmp/embedded"
	ask b -q ticket --name 'app-*' --seed "$(addr b)" --authority "$tmp/test.authority" >"$tmp/ticket"
	spawn
	until_true sees b alive app-1
	stop app KILL
	fill_blocks
	fill_inodes
	spawn
	check "an embedded member rejoins too" until_true gets_event
else
	skip "the libraries work on a full disk" "by design: this build has no shared library"
fi

done_testing
