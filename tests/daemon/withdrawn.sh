#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A member that was down during a withdrawal learns of it, although the owner has restarted since.

. "${top_srcdir:?}/tests/daemon/lib.sh"
: "${tmp:?}"

cluster owner absent control
printf '[service.configured]\nport = 80\n' >"$tmp/first.conf"
start owner -c "$tmp/first.conf"
start absent -o "cluster.seed=$(addr owner)"
for name in removed returned kept; do
	ask owner -q register $name --port 81
done
for name in configured removed returned kept; do
	check "the member lists the service $name" ask absent wait "service $name>=1" --for 20s
done
stop absent

ask owner -q deregister removed
ask owner -q deregister returned
ask owner -q register returned --port 82
stop owner KILL
start owner
# This change writes the file again, without the entry of the configured service.
ask owner -q tag set --persist generation=2
stop owner KILL
start owner
ask owner -q register latest --port 83

start absent -o "cluster.seed=$(addr owner)"
check "the member learns of the restarts" ask absent wait 'service latest>=1' --for 20s
# Without a deletion, the service of an earlier epoch stays for 30 s.
for name in removed configured; do
	check "it drops the service $name" ask absent wait "service $name==0" --for 10s
done
lists_port() { ask absent services "$1" --plain | grep -F ":$2"; }
check "it lists the service that was registered again" until_true lists_port returned 82
check "and the one that was never withdrawn" lists_port kept 81

stop absent
for name in kept returned latest; do
	ask owner -q deregister $name
done
# These withdrawals displace the earlier ones, so only the owner's member record can tell the member.
for i in $(seq 64); do
	ask owner -q register "other-$i" --port 84 && ask owner -q deregister "other-$i"
done
stop owner
start owner
start absent -o "cluster.seed=$(addr owner)"
check "it drops the services of an owner that has none left" ask absent wait 'service kept==0' --for 10s

# Release 1.0.0 stores no sessions. It raises the epoch, and leaves the file of services and its mark alone.
stop owner
mkdir "$tmp/before"
cp "$tmp/owner/services" "$tmp/owner/has-services" "$tmp/before"
for name in owner control; do
	start $name -o "cluster.seed=$(addr absent)"
	ask $name -q register "on-$name" --port 85
	check "the member lists a service of $name" ask absent wait "service on-$name>=1" --for 20s
	stop $name
done
cp "$tmp/before/services" "$tmp/before/has-services" "$tmp/owner"
start owner -o "cluster.seed=$(addr absent)"
check "the member learns of the upgrade" until_true lists absent "$(addr owner)"
# The control retracts everything, and later than the owner would have.
rm "$tmp/control/services"
start control -o "cluster.seed=$(addr absent)"
check "it drops the service of a lost file" ask absent wait 'service on-control==0' --for 10s
check "but keeps one that an older release has not stored" lists_port on-owner 85

done_testing
