#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Health checks and the host's resources: descriptors, inherited limits and leftover processes.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${top_builddir:?}"
needs_tools "health checks run" pgrep

KITH_CHECK=$top_builddir/kith-check
export KITH_CHECK
cluster a
is_gone() { [ -s "$tmp/$1.pid" ] && is_over "$1" && : >"$tmp/$1.pid"; }
passes() { ask a wait "service $1>=1" --for 20s; }
# Leaves a process in a session of its own, whose parent has exited.
cat >"$tmp/escape" <<EOF
(setsid sh -c "echo \\\$\\\$ >$tmp/\$1.pid; exec sleep 100" &)
until [ -s $tmp/\$1.pid ]; do sleep 0.01; done
EOF
cat >"$tmp/a.conf" <<EOF
[checks]
exec = yes
[service.limits]
check.exec = test \$(umask) = 0022 && test \$(ulimit -n) -le 1024 && echo >>$tmp/runs
check.interval = 100ms
[service.three]
check.exec = exit 3
check.initial = passing
[service.missing]
check.exec = ps -p 1 >/dev/null && cat /proc/missing /tmp/missing/x /home/missing/x /dev/missing
[service.late]
check.exec = sh $tmp/escape late; sleep 100
check.timeout = 1s
[service.done]
check.exec = sh $tmp/escape finished
[service.running]
check.exec = sh $tmp/escape running; sleep 100
check.timeout = 1h
EOF
INVOCATION_ID=1 # as under systemd
mkdir "$tmp/lib"
LD_LIBRARY_PATH=$tmp/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
export INVOCATION_ID LD_LIBRARY_PATH
start a -c "$tmp/a.conf"
check "a command gets the usual umask and descriptor limit" passes limits

python3 - "$tmp" <<'EOF' 2>"$tmp/requests" &
import http.server, pathlib, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
pathlib.Path(sys.argv[1], "port").write_text(str(server.server_port))
server.serve_forever()
EOF
echo $! >"$tmp/server.pid"
until_true test -s "$tmp/port"
ask a -q register tcp --check-tcp "$(cat "$tmp/port")" --check-interval 100ms
check "a TCP check passes" passes tcp
check "a finished command leaves no process" until_true is_gone finished
check "a timed-out command leaves no process" until_true is_gone late
check "a running command keeps its processes" until_true is_running running
is_critical() { ask a --plain check "$1" | grep -q ^critical; }
check "a command's exit 3 is a failure, not a skipped check" until_true is_critical three
has_own_note() { ask a services missing --all | grep -F 'cat: /proc/missing'; }
check "a failure outside a sandbox keeps its own note" until_true has_own_note

has_run() { [ "$(wc -l <"$tmp/runs")" -ge "$1" ]; }
runs_again() { until_true has_run $(($(wc -l <"$tmp/runs") + 2)); }
changes() { grep -Ec 'service\.changed.*=(tcp|limits|url)' "$tmp/a.log"; }
is_unchanged() {
	grep -E 'service\.changed|check\.skipped' "$tmp/a.log" | tail -n 8
	[ "$before" -gt 0 ] && [ "$(changes)" -eq "$before" ]
}

prlimit --pid "$(pid a)" --nofile=64:
python3 - "$(addr a)" <<'EOF' &
import signal, socket, sys
host, port = sys.argv[1].split(":")
held = [socket.create_connection((host, port), None, (f"127.0.1.{i}", 0)) for i in range(1, 80)]
signal.pause()
EOF
echo $! >"$tmp/clients.pid"
check "clients use up their descriptors" until_true logged a 'socket\.failed.*accept'
check "the control socket still answers" passes tcp
check "checks still run" runs_again
check "and none is skipped" test "$(grep -c 'check\.skipped' "$tmp/a.log")" -eq 0
stop clients

# A shortage may also strike while the supervisor is loaded. An empty library has the same effect.
before=$(changes)
: >"$tmp/lib/libev.so.4"
if ! "$kithd" -V >/dev/null 2>&1; then
	check "a check whose supervisor cannot be loaded is skipped" \
		until_true logged a 'check\.skipped.*could not start'
	rm "$tmp/lib/libev.so.4"
	check "it runs again later" runs_again
	check "and no service changed" is_unchanged
else
	skip "a supervisor that cannot be loaded" "by design: this build has its own libev"
fi

prlimit --pid "$(pid a)" --nofile=3:
check "without a descriptor a check is skipped" until_true logged a 'check\.skipped.*file'
prlimit --pid "$(pid a)" --nofile=256:
check "it runs again later" runs_again
check "and no service changed" is_unchanged

if [ -x "$KITH_CHECK" ]; then
	ask a -q register url --check-http "http://127.0.0.1:$(cat "$tmp/port")/" --check-interval 100ms
	check "an HTTP check passes" passes url
	until_true logged a 'service=url .*passing' # the log is written after the answer
	before=$(changes)
	helper=$(pgrep -P "$(pid a)" -x kith-check)
	kill -PIPE "$helper"
	prlimit --pid "$helper" --nofile=5:
	check "kith-check survives SIGPIPE and reports its shortage" \
		until_true logged a 'check\.skipped.*kith-check'
	check "and no service changed" is_unchanged
	# Without descriptors, LeakSanitizer would spin at the helper's exit for ever.
	prlimit --pid "$helper" --nofile=256:
else
	skip "HTTP checks" "by design: kith was built without libcurl"
fi

stop a KILL
check "a command ends when kithd is killed" until_true is_gone running

done_testing
