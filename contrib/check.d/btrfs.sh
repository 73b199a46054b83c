#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A host restarts on a full Btrfs, where an ordinary file cannot be overwritten.

if [ "${1-}" != inside ]; then
	unshare -m true && exec unshare -m sh "$0" inside
	echo '1..0 # SKIP only root can mount a file system'
	exit 0
fi
. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}"
PATH=$PATH:/usr/sbin:/sbin
needs_tools "a host restarts on a full Btrfs" mkfs.btrfs
trap 'umount -l "$tmp"/*.disk; at_end' EXIT

# A large write leaves some blocks free, and small files take those.
fill() {
	cat /dev/urandom >>"$1/filler"
	sync -f "$1"
	while head -c 4096 /dev/urandom >"$(mktemp "$1/fillerXXXXXX")"; do :; done
	sync -f "$1"
} 2>/dev/null

cluster peer no zstd
start peer
for host in no zstd; do
	disk=$tmp/$host.disk
	mkdir "$disk"
	truncate -s 128M "$tmp/$host.image"
	mkfs.btrfs -q "$tmp/$host.image" >/dev/null || exit 99
	if ! mount -o "loop,compress=$host" "$tmp/$host.image" "$disk"; then
		skip "a restart with $host compression" "this kernel cannot mount Btrfs"
		continue
	fi
	mv "$tmp/$host" "$disk/state"
	ln -s "$disk/state" "$tmp/$host"
	start $host -o "cluster.seed=$(addr peer)"
	until_true sees peer alive $host
	for signal in TERM KILL TERM; do
		fill "$disk"
		stop $host $signal
		fill "$disk"
		start $host -o "cluster.seed=$(addr peer)"
		check "with $host compression, the host rejoins after SIG$signal" \
			until_true lists peer "$(addr $host)"
	done
	stop $host
done
done_testing
