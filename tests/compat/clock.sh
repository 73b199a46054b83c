# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Source it after tests/support/lib.sh. The fixtures are written and read on 2020-01-01, so the real
# date never matters.

: "${tmp:?}"
for faketime in /usr/lib/*/faketime/libfaketime.so.1; do :; done

# pin_clock MINUTES: wraps $kith and $kithd, with a clock that starts this long after midnight.
pin_clock() {
	offset_s=$(printf %+d $((1577836800 + 60 * $1 - $(date +%s))))
	for program in "$kith" "$kithd"; do
		cat >"$tmp/${program##*/}" <<-END
			#!/bin/sh
			export LD_PRELOAD='$faketime' FAKETIME=$offset_s FAKETIME_DONT_FAKE_MONOTONIC=1
			echo \$\$ >>'$tmp/pinned'
			exec '$program' "\$@"
		END
		chmod +x "$tmp/${program##*/}"
	done
	kith=$tmp/kith kithd=$tmp/kithd
	trap 'remove_faketime_files; at_end' EXIT
}

# use_fixture DIRECTORY: copies it to $tmp, goes there and pins the clock, or skips the whole test.
use_fixture() {
	why=
	[ -f "$faketime" ] || why="libfaketime is missing"
	[ -z "$SANITIZER" ] || why="by design: libfaketime does not work with sanitizers"
	if [ -n "$why" ]; then
		echo "1..0 # SKIP $why"
		exit
	fi
	needs_tools "old files open" jq curl
	pin_clock 2
	umask 077
	cp -R "$1/." "$tmp" && chmod -R u+w,go= "$tmp" && cd "$tmp" || exit 99
	: >none.conf
}

# libfaketime leaves these behind when a process is killed or calls exec.
remove_faketime_files() {
	sed 's|.*|/dev/shm/faketime_shm_& /dev/shm/sem.faketime_sem_&|' "$tmp/pinned" | xargs rm -f
}

# The parts of kithd's answers that must survive an upgrade.
remembered() { # NAME
	ask "$1" members --all --json | jq -cS '.members[] | {name, id, zone, tags, left: (.state == "left")}'
	ask "$1" services --all --json |
		jq -cS '.services[] | {name, id, node, port, ports, tags, meta, weight, maintenance}'
	ask "$1" stats --json | jq -c '.. | objects | select(has("revocations")) | {revocations, authorities}'
}

# The settings that kith.conf sets, as kithd understands them.
settings() {
	"$kithd" -c kith.conf --print-config | sed -n 's/ *; kith\.conf:/ ; line /p' | sort
}

# What newer releases store: a renewal, checks, and a node of Consul's catalog/register.
stored() { # NAME
	ask "$1" status --json | jq -c '.. | objects | select(has("certificate_left_s")) | {certificate_not_after}'
	ask "$1" check --json | jq -cS '.checks[] | {id, kind, target, interval_ms, failures, warn_after} +
		({codes, contains} | with_entries(select(.value)))'
	curl -sf --unix-socket "$tmp/$1.sock.http" http://kith/v1/health/service/mail |
		jq -cS '.[] | {address: .Service.Address, checks: [.Checks[] | {CheckID, Status}]}'
}

catalog_register() { # NAME BODY
	curl -sf --unix-socket "$tmp/$1.sock.http" -X PUT -d "$2" http://kith/v1/catalog/register
}
