#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The programs read every kind of file that a release wrote, lose nothing, and write the same formats.
# Each files_NAME.sh sets another release.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/compat/clock.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}"
old=$top_srcdir/tests/compat/releases/${release:-d834cd7}/files
use_fixture "$old"

has_settings() { settings | diff settings.txt -; }
check "kith.conf means the same" has_settings
check "the kith.conf of kith init is valid" "$kithd" --check -c initial.conf --state a

remembers() { remembered a | diff remembered.txt -; }
is_quiet() { ! grep -E 'file\.|kept\.refused|config\.warning' a.log; }
epoch() { sed -n 's/^epoch = //p' "$1/epoch"; }
start a -c kith.conf
until_true remembers
check "members, services, drains and revocations are restored" remembers
check "without a complaint" is_quiet
check "the epoch continues" test "$(epoch a)" -eq $(($(epoch "$old/a") + 1))

in_history() { ask a history "$1" --since 2020-01-01 --plain | grep -q "$2"; }
if [ -e "$old/a/retries" ]; then
	check "the history is restored" in_history revoked revoke
	ask a undrain -q cache
	check "a stored idempotency key is answered" ask a drain cache --reason upgrade --idempotency-key fixture
	check "and changes nothing" ask a services cache
fi

has_stored() { stored a | diff stored.txt -; }
if [ -e stored.txt ]; then
	check "a renewal, checks and a node of the catalogue are restored" has_stored
	check "the node's new address moves its service" catalog_register a '{"Node": "relay", "Address": "192.0.2.26"}'
	check "in the answers too" until_true ask a services mail addr=192.0.2.26
	check "the renewer's file is accepted" ask a renew --auto -a b.renewer
fi

lacks_dropped_key() {
	"$kith" key add -q dropped.key -a test.authority &&
		ask a renew a --file --days 600 -a test.authority >later.join &&
		cp -R "$old/a" later && chmod -R u+w,go= later &&
		"$kith" join later.join --state later --config conf &&
		[ "$("$kith" key list --state later --plain | wc -l)" -eq 1 ]
}
if [ -e app.pool ]; then
	start app-1 -o "cluster.seed=$(addr a)"
	check "a pool's renewed host returns" until_true sees app-1 alive a
	ask a ticket -q -a app.pool >app.ticket
	check "the pool's file still makes tickets" "$kith" join app.ticket --name app-2 --state app-2 --config conf
	start app-2 -o "cluster.seed=$(addr a)"
	check "and their hosts join" until_true sees a alive app-2
	check "a dropped cluster key stays dropped" lacks_dropped_key
fi

check "the log of certificates is intact" "$kith" issued -a test.authority
"$kith" admit -q plain -a test.authority >plain.join
"$kith" admit -q east-1 -a east.authority >east-1.join
"$kith" admit -q locked -a sealed/test.authority --passphrase passphrase >locked.join
check "and continues" "$kith" issued -a test.authority
check "the ticket installs" "$kith" join worker.ticket --name worker-1 --state worker-1 --config conf
for name in fresh plain east-1 locked; do
	check "$name.join installs" "$kith" join $name.join --state $name --config conf
done
for name in worker-1 fresh plain east-1 locked; do
	start $name -o "cluster.seed=$(addr a)"
	check "$name joins" until_true sees a alive $name
done

# An old release refuses other versions and unknown keys, so they would prevent a downgrade.
keys() { sed -nE '/^version = /{p;d}; s/^([a-z-]+) = .*/\1/p' "$1" | sort -u | tr '\n' ' '; }
same_keys() { # NEW OLD
	echo "new: $(keys "$1"); old: $(keys "$old/$2")"
	[ "$(keys "$1")" = "$(keys "$old/$2")" ]
}
ask a ticket -q -a test.authority >new.ticket
"$kith" init -q new --name new --state new --config conf --seed "$(addr a)"
ask fresh register -q web:80
stop fresh QUIT
for file in identity epoch epoch.old; do
	check "$file keeps its version and keys" same_keys fresh/$file a/$file
done
cat fresh/cluster.join fresh/identity >installed
check "so does cluster.join" same_keys installed fresh.join
check "a join file" same_keys plain.join fresh.join
check "a ticket" same_keys new.ticket worker.ticket
check "and an authority file" same_keys new.authority test.authority
for file in kept services; do
	check "$file keeps its version" test "$(head -n 1 fresh/$file)" = "$(head -n 1 "$old/a/$file")"
done

done_testing
