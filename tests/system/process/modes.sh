#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Files, directories and sockets get the same modes under every umask.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}"

has_cursors() { find "$1" -name '*.cursors' | grep -q .; }
create_all() { # DIRECTORY
	"$kith" init test --name a --state "$1/var/lib/a" --config "$1/etc/a" --seed 127.0.0.1:1 -a "$1/x.authority" &&
		"$kith" admit b -a "$1/x.authority" >"$1/b.join" &&
		"$kith" join "$1/b.join" --state "$1/b/state" --config "$1/b/etc/kith" &&
		"$kith" ticket --name 'c*' --ttl 1h -a "$1/x.authority" >"$1/c.join" &&
		"$kith" join "$1/c.join" --name c1 --state "$1/c/state" --config "$1/c/etc" &&
		"$kith" init --identity --state "$1/d/state"
}
modes() { (cd "$tmp/$1" && find . -exec stat -c '%n %a' {} + | sort); }

: >"$tmp/none.conf"
printf '[deploy]\nrun = user:deploy=true\n' >"$tmp/handlers.conf"
for mask in 022 000 027 077; do
	top=$tmp/$mask
	mkdir -m 755 "$top"
	umask $mask
	check "the commands work under umask $mask" create_all "$top"
	start a --state "$top/var/lib/a" --socket "$top/run/kith/kithd.sock" -o 'control.app-group=*'
	"$kith" -s "$top/run/kith/kithd.sock" handle --state "$top/handle/state" --file "$tmp/handlers.conf" \
		>"$tmp/handle.log" 2>&1 &
	echo $! >"$tmp/handle.pid"
	check "and so do the handlers" until_true has_cursors "$top/handle"
	for file in admitted has-services; do # kithd writes these some time after its start
		until_true test -e "$top/var/lib/a/$file"
	done
	modes $mask/run >"$top.modes"
	stop handle
	stop a
	modes $mask >>"$top.modes"
	[ $mask = 022 ] || check "the modes are those of umask 022" diff "$tmp/022.modes" "$top.modes"
done

done_testing
