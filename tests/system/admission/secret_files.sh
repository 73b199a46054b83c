#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Other users cannot read a file that kith fills with a secret, the ticket of the boot, or a new kith.conf.

. "${top_srcdir:?}/tests/support/lib.sh"

: "${tmp:?}" "${kith:?}" "${kithd:?}"

if [ "$(id -u)" -ne 0 ]; then
	skip "files with secrets are private" "it takes root to act for other users"
	done_testing
	exit
fi
cd "$tmp" || exit 99
chmod 755 .
umask 022
export HOME="$tmp" XDG_CONFIG_HOME="$tmp" XDG_STATE_HOME="$tmp" XDG_RUNTIME_DIR="$tmp"

has_access() { stat -c '%u:%g %a' "$2" | tee /dev/stderr | grep -qx "$1"; } # 'UID:GID MODE' FILE
# Under sudo, the caller's shell creates the file. Prints the mode after the command.
mode_after() { # MODE WORD...
	install -m "$1" -o 4001 -g 4001 /dev/null output
	shift
	echo "an earlier line" >output
	"$kith" -s none.sock "$@" >>output 2>err && stat -c %a output
}

"$kith" -q init prod --no-member --seed 127.0.0.1
for words in 'admit a' '--json admit b' ticket '--json ticket' 'key new' 'authority renewer'; do
	# shellcheck disable=SC2086 # several words
	check "kith $words makes another user's file private" test "$(mode_after 664 $words)" = 600
done
check "a file that only a group shares stays so" test "$(mode_after 640 ticket)" = 640
check "output without a secret stays public" test "$(mode_after 644 version)" = 644

# Root without CAP_FOWNER cannot change the mode of another user's file.
powerless() { setpriv --bounding-set -fowner --inh-caps -fowner "$kith" -s none.sock "$@"; }
warns() { "$@" 2>err >output && cat err && grep -q 'warning: every user can read' err; }
check "a file that stays public draws a warning" warns powerless ticket

"$kith" -q -s none.sock ticket >ticket.join
chown 4001 ticket.join && chmod 644 ticket.join
check "so does a ticket at the boot" warns powerless start --join-only --state booted ticket.join
check "and the host joins all the same" test -s booted/cluster.join
check "outside the boot, a public ticket draws a warning" \
	warns env KITHD=/bin/true "$kith" start --state booted ticket.join
check "and stays readable for other containers" has_access '4001:0 644' ticket.join
"$kith" start --join-only --state booted ticket.join 2>err
check "a boot that can makes the ticket private" has_access '4001:0 600' ticket.join
check "and reports that" grep 'ticket.join, so it is private now' err
chmod 640 ticket.join
"$kith" start --join-only --state booted ticket.join 2>err
check "a ticket that only a group shares stays so" has_access '4001:0 640' ticket.join

install -d -m 700 -o nobody a
"$kith" -q join ticket.join --name a1 --state a --config a.etc
check "root's new kith.conf has the group of kithd" has_access "0:$(id -g nobody) 640" a.etc/kith.conf
printf '[node]\ntag = from=file\n' >>a.etc/kith.conf
start a -c "$tmp/a.etc/kith.conf" --socket "$tmp/run/a.sock"
has_tag() { "$kith" -s "$tmp/run/a.sock" members | grep from=file; }
check "which reads the file" until_true has_tag
sed -i 's/from=file/from=file2/' a.etc/kith.conf
check "also at a reload" "$kith" -s "$tmp/run/a.sock" reload
stop a

"$kith" -q join ticket.join --name b1 --state b --config b.etc
check "for a state directory of root, the group is that of the user kith, or root's" \
	has_access "0:$(id -g kith 2>/dev/null || echo 0) 640" b.etc/kith.conf

install -d -o 4001 -g 4001 home
# The capability lets this user reach the build directory.
setpriv --reuid 4001 --regid 4001 --clear-groups --inh-caps +dac_override --ambient-caps +dac_override \
	"$kith" -q join ticket.join --name c1 --state home/state --config home/etc
check "a user's new kith.conf is for that user only" has_access '4001:4001 600' home/etc/kith.conf
done_testing
