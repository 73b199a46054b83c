#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A member that was down during a withdrawal learns of it, although the owner has restarted since.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}"

# kithd writes this mark just after the epoch. A crash between the two looks like a run of an older release.
has_marked_epoch() {
	test "$(tail -c 4 "$tmp/$1/has-services" | od -An -tu1 |
		awk '{ printf "%d", $1 + 256 * ($2 + 256 * ($3 + 256 * $4)) }')" \
		= "$(sed -n 's/^epoch = //p' "$tmp/$1/epoch")"
}

cluster owner absent emptied upgraded
printf '[service.configured]\nport = 80\n' >"$tmp/first.conf"
start owner -c "$tmp/first.conf"
for host in absent emptied upgraded; do
	start $host -o "cluster.seed=$(addr owner)"
done
for name in removed returned kept; do
	ask owner -q register $name --port 81
done
ask emptied -q register only --port 84
# Release 1.0.0 stores no sessions. It raises the epoch, and leaves the file of services and its mark alone.
until_true test -f "$tmp/upgraded/has-services"
stop upgraded
mkdir "$tmp/before"
cp "$tmp/upgraded/services" "$tmp/upgraded/has-services" "$tmp/before"
start upgraded -o "cluster.seed=$(addr owner)"
ask upgraded -q register unstored --port 86
for name in configured removed returned kept only unstored; do
	check "the member lists the service $name" ask absent wait "service $name>=1" --for 20s
done
stop absent

stop upgraded
cp "$tmp/before/services" "$tmp/before/has-services" "$tmp/upgraded"
start upgraded -o "cluster.seed=$(addr owner)"
ask emptied -q deregister only
stop emptied
start emptied -o "cluster.seed=$(addr owner)"
ask owner -q deregister removed
ask owner -q deregister returned
ask owner -q register returned --port 82
stop owner KILL
start owner -o "cluster.seed=$(addr emptied)"
# This change writes the file again, without the entry of the configured service.
ask owner -q tag set --persist generation=2
check "the owner marks its new epoch" until_true has_marked_epoch owner
stop owner KILL
start owner -o "cluster.seed=$(addr emptied)"
ask owner -q register latest --port 83

start absent -o "cluster.seed=$(addr owner)"
check "the member learns of the restarts" ask absent wait 'service latest>=1' --for 20s
# The owner signs its inventory after 2 s. Without it, the service of an earlier epoch stays for 30 s.
for name in removed configured only; do
	check "it drops the service $name" ask absent wait "service $name==0" --for 15s
done
lists_port() { ask absent services "$1" --plain | grep -F ":$2"; }
check "it lists the service that was registered again" until_true lists_port returned 82
check "and the one that was never withdrawn" lists_port kept 81
check "it has learned of the upgrade" lists absent "$(addr upgraded)"
check "and keeps for longer what an older release has not stored" lists_port unstored 86
for name in kept returned latest; do
	ask owner -q deregister $name
done

restart_owner() {
	stop owner
	start owner -o "cluster.seed=$(addr absent)"
	check "the member learns of the owner's restart" until_true lists absent "$(addr owner)"
}

# The owner stores no session and has withdrawn its id before, so only the wait protects that service.
# story_inventory.c holds that wait across two restarts, because two seconds are no state to wait for.
if command -v prlimit >/dev/null; then
	ask owner -q register job --port 87 && ask owner -q deregister job
	check "no withdrawal is stored, which an older release would repeat" \
		test "$(grep -c job "$tmp/owner/services")" -eq 0
	prlimit --pid "$(pid owner)" --fsize=0:
	"${kith:?}" --socket "$tmp/owner.sock" run --service job:21088 -- \
		python3 "$top_srcdir/tests/support/listening.py" 21088 sleep 300 >/dev/null 2>&1 &
	echo $! >"$tmp/job.pid"
	check "the member lists a session on a full disk" until_true lists_port job 21088
	# A session does not wait for the disk, but this later change does.
	ask owner -q tag set --persist generation=3 2>/dev/null
	check "the owner cannot store it" test $? -eq 70
	restart_owner
	ask owner -q tag set --persist generation=4
	restart_owner
	check "the session returns" ask owner wait 'service job>=1' --for 20s
	check "and the member lists it" until_true lists_port job 21088
	stop job
else
	skip "a session on a full disk stays" "prlimit(1) is missing"
fi

done_testing
