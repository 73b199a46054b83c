#!/bin/sh
# SPDX-License-Identifier: ISC
#
# record_files.sh NAME PREFIX: lets the release installed in PREFIX write releases/NAME/files.

top_srcdir=$(cd "$(dirname "$0")/../.." && pwd) top_builddir=${2:?usage: record_files.sh NAME PREFIX}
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
echo 'a fixture, not a secret' >passphrase
mkdir sealed
"$kith" init test --name a --zone east --state a --config conf --seed 127.84.0.1:15484
cp conf/kith.conf initial.conf
for name in b left revoked fresh; do
	"$kith" admit $name -a test.authority >$name.join
	"$kith" join $name.join --state $name --config conf
done
cat >kith.conf <<'END'
; A comment.
[node]
tag = role=db
tag = note=two words
[network]
listen = 127.84.0.1:15484 ; a comment after a value
[timing]
profile = local
restart-grace = 5m
forget-after = 2d
[dns]
domain = old.internal
ttl = 5s
[limits]
max-members = 100
[service.postgres]
port = 5432
tag = primary
END
start a -c kith.conf -o network.listen= -o network.listen=127.84.0.1:15484
host=1
for name in b left revoked; do
	host=$((host + 1))
	start $name -o network.listen= -o network.listen=127.84.0.$host:15484 -o node.tag=rack=$host \
		-o timing.restart-grace=5m
	until_true sees a alive $name
done
ask a authority vouch east -a test.authority --name 'east-*'
ask a ticket -a test.authority --name 'worker-*' >worker.ticket
cp test.authority sealed/
"$kith" key passphrase sealed/test.authority --new passphrase
ask a register web:80 --tag v1 --meta path=/ --port admin=81 --weight 3
ask a register cache:11211
ask a drain cache --reason upgrade --idempotency-key fixture
ask a register slow:1 --check-tcp 1 --check-failures 5 --check-warn-after 2
ask a override web --weight 7 --tag canary
ask a drain slow --duration 24h
ask a register queue:2 --check-tag primary=http://127.0.0.1:2/
ask a register warm:3 --warm-up 30s --check-http http://127.0.0.1:3/ --check-codes 200-299,401 \
	--check-contains ready
ask a renew a -a test.authority --days 500 --external
catalog_register a '{"Node": "relay", "Address": "192.0.2.25", "Service": {"Service": "mail", "Port": 25},
	"Check": {"CheckID": "disk", "Status": "warning"}}'
catalog_register a '{"Node": "a", "Address": "127.84.0.1",
	"Service": {"Service": "cache", "Port": 11211, "Tags": ["lent"]}}'
ask a authority renewer b -a test.authority >b.renewer
ask a authority pool app -a test.authority --name 'app-*' --service app
ask a ticket -a app.pool >app.ticket
"$kith" join app.ticket --name app-1 --state app-1 --config conf
start app-1 -o network.listen= -o network.listen=127.84.0.5:15484 -o timing.restart-grace=5m
until_true sees a alive app-1
mkdir renewers && cp app.pool renewers/
ask a renew --auto -a renewers
"$kith" key new >dropped.key
ask a key add dropped.key --state a
ask a key drop "$(ask a key list --state a --plain | awk 'NR == 2 { print $1 }')" --state a
# The identity files and tickets above keep the former key, so they join only by the stored grace period.
ask a key rotate -a test.authority
"$kith" key copy test.authority -a app.pool
ask b register web:8080 --tag v2
until_true ask a services web node=b
ask left leave
ask a revoke revoked -a test.authority
until_true sees a left left
until_true sees_nobody a revoked
remembered a >remembered.txt
stored a >stored.txt
settings >settings.txt
set +e
stop app-1
stop b
stop a
# The file machine belongs to the machine that records.
rm -f a/lock a/join.lock app-1/lock app-1/join.lock app-1/machine
mkdir "$top_srcdir/tests/compat/releases/$1/files" &&
	cp -R a sealed passphrase ./*.authority ./*.issued fresh.join worker.ticket initial.conf kith.conf \
		b.renewer app.pool app-1 dropped.key remembered.txt stored.txt settings.txt \
		"$top_srcdir/tests/compat/releases/$1/files"
