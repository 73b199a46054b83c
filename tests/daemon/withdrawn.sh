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

# A file that may lack a session proves no withdrawal. The control loses its file, so it retracts
# everything, and later than the owner would have.
restart_keeps() { # CLAIM SERVICE PORT
	start control -o "cluster.seed=$(addr absent)"
	ask control -q register on-control --port 85
	check "the member lists the control" ask absent wait 'service on-control>=1' --for 20s
	stop control
	rm "$tmp/control/services"
	start owner -o "cluster.seed=$(addr absent)"
	check "it learns of the owner's restart" until_true lists absent "$(addr owner)"
	start control -o "cluster.seed=$(addr absent)"
	check "it drops the control" ask absent wait 'service on-control==0' --for 10s
	check "$1" lists_port "$2" "$3"
	stop control
}

# Release 1.0.0 stores no sessions. It raises the epoch, and leaves the file of services and its mark alone.
stop owner
mkdir "$tmp/before"
cp "$tmp/owner/services" "$tmp/owner/has-services" "$tmp/before"
start owner -o "cluster.seed=$(addr absent)"
ask owner -q register unstored --port 86
check "the member lists a new service" until_true lists_port unstored 86
stop owner
cp "$tmp/before/services" "$tmp/before/has-services" "$tmp/owner"
restart_keeps "but keeps what an older release has not stored" unstored 86

if command -v prlimit >/dev/null; then
	ask owner -q register job --port 87 && ask owner -q deregister job
	prlimit --pid "$(pid owner)" --fsize=0:
	"${kith:?}" --socket "$tmp/owner.sock" run --service job:88 -- sleep 300 >/dev/null 2>&1 &
	echo $! >"$tmp/job.pid"
	check "the member lists a session on a full disk" until_true lists_port job 88
	# A session does not wait for the disk, but this later change does.
	ask owner -q tag set --persist generation=3 2>/dev/null
	check "the owner cannot store it" test $? -eq 70
	kill -STOP "$(pid job)" # so that it cannot register again
	stop owner
	restart_keeps "but keeps that session, although its id was withdrawn before" job 88
	kill -CONT "$(pid job)"

	# The mark's first line has 20 bytes.
	mark_size_is() { test "$(wc -c <"$tmp/owner/has-services")" "$1" 20; }
	check "the session returns" ask owner wait 'service job>=1' --for 20s
	check "and so does the mark's entry" until_true mark_size_is -gt
	prlimit --pid "$(pid owner)" --fsize=0:
	ask owner -q tag set --persist generation=4 2>/dev/null
	check "a failed write cuts the mark" until_true mark_size_is -eq
	prlimit --pid "$(pid owner)" --fsize=unlimited:
	ask owner -q tag set --persist generation=5
	check "and a successful one restores it" until_true mark_size_is -gt
	stop job
else
	skip "a session on a full disk stays" "prlimit(1) is missing"
fi

done_testing
