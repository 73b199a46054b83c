#!/bin/sh
# SPDX-License-Identifier: ISC
#
# record_partial.sh NAME PREFIX: lets the release installed in PREFIX write releases/NAME/partial, the files of a
# partial mesh with signed hubs.

top_srcdir=$(cd "$(dirname "$0")/../.." && pwd) top_builddir=${2:?usage: record_partial.sh NAME PREFIX}
export top_builddir LD_LIBRARY_PATH="$2/lib"
. "$top_srcdir/tests/support/lib.sh"
. "$top_srcdir/tests/compat/clock.sh"
: "${tmp:?}" "${kithd:?}"
kith=$2/bin/kith kithd=$2/sbin/kithd
pin_clock 0
set -e
umask 077
cd "$tmp"
: >none.conf
"$kith" init star --no-member --mesh partial --seed 127.84.1.1:15484
"$kith" admit hub -a star.authority >hub.join
"$kith" admit laptop -a star.authority --absence sleep >laptop.join
"$kith" admit fresh -a star.authority --absence sleep >fresh.join
"$kith" join hub.join --first --state hub --config conf
"$kith" join laptop.join --state laptop --config conf
start hub -o network.listen= -o network.listen=127.84.1.1:15484 -o timing.restart-grace=5m
start laptop -o network.listen= -o network.listen=127.84.1.2:15484 -o timing.restart-grace=5m
until_true sees hub alive laptop
ask hub authority pool shops -a star.authority --name 'shop-*'
ask hub ticket -a shops.pool --absence failure >shop.ticket
ask hub authority seeds -a star.authority 127.84.1.1:15484 127.84.1.3:15484
until_true grep 127.84.1.3 laptop/cluster.join
# The hub's snapshot must hold the record in which the laptop confirms the list.
until_true sh -c "'$kith' -s hub.sock authority seeds -a star.authority 127.84.1.1:15484 127.84.1.3:15484 2>&1 |
	grep '^2 of 2 members'"
set +e
stop laptop
stop hub
rm -f hub/*lock laptop/*lock
mkdir "$top_srcdir/tests/compat/releases/$1/partial" &&
	cp -R hub laptop star.authority star.issued shops.pool* fresh.join shop.ticket \
		"$top_srcdir/tests/compat/releases/$1/partial"
