#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Health checks, with real servers: what a host finds the others see; what it finds after its helper was
# killed, and what is believed after a restart of kithd.

. "${top_srcdir:?}/tests/support/lib.sh"
needs_tools "health checks run" pgrep

: "${tmp:?}" "${ended:=}" "${top_builddir:?}"

unset KITH_CHECK # kithd must find the program in its build directory
server_pid=
at_end_of_checks() {
	[ -z "$server_pid" ] || kill -9 "$server_pid" 2>/dev/null
	at_end
}
trap at_end_of_checks EXIT

# is NAME STATE SERVICE [NOTE]: how NAME lists it.
is() {
	ask "$1" --plain services --all "$3" 2>/dev/null | tr '\t' ' ' | grep -q "^$2 $3 a .*${4-}"
}
comes() { until_true is "$@"; }
# finds NAME SERVICE TEXT: what NAME has of its check; output SERVICE TEXT: what a has.
finds() { ask "$1" --plain check "$2" | tr '\t' ' ' | grep -q "$3"; }
output() { finds a "$@"; }

# A server that answers with the code in the file `answer`.
cat >"$tmp/server.py" <<'PYTHON'
import http.server, os, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(int(open(sys.argv[1] + "/answer").read()))
        self.end_headers()
        self.wfile.write(b"said by the server")
    def do_POST(self):
        self.send_response(200 if self.headers["X-Key"] == "open" else 403)
        self.end_headers()
    def log_message(self, *args):
        pass
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler)
open(sys.argv[1] + "/port.new", "w").write(str(server.server_port))
os.rename(sys.argv[1] + "/port.new", sys.argv[1] + "/port")
server.serve_forever()
PYTHON
serve() { # PORT
	rm -f "$tmp/port"
	python3 "$tmp/server.py" "$tmp" "$1" &
	server_pid=$!
	until_true test -e "$tmp/port"
}
end_server() {
	kill -9 "$server_pid"
	wait "$server_pid" 2>/dev/null
	server_pid=
}
answer() { echo "$1" >"$tmp/answer.new" && mv "$tmp/answer.new" "$tmp/answer"; }
script() { echo "$1" >"$tmp/script.new" && mv "$tmp/script.new" "$tmp/script"; }

answer 200
serve "${own_port:?}"
port=$(cat "$tmp/port")
script 'echo all is well'
cat >"$tmp/a.conf" <<EOF
[checks]
exec = yes
[service.tcp]
check.tcp = $port
check.interval = 200ms
[service.script]
check.exec = . $tmp/script
check.interval = 200ms
[service.slow]
check.exec = sleep 1000 & echo \$\$ \$! >>$tmp/slow; sleep 1000
check.interval = 1h
check.timeout = 1s
EOF
cluster a b c
start a -c "$tmp/a.conf"
start b -o "cluster.seed=$(addr a)"

# ---- connections and commands

check "a port that takes connections" comes b passing tcp
check "a command that ends well" comes b passing script
check "whose output its host has" output script 'all is well'
check "one that takes too long has failed" comes b critical slow 'the command did not finish within 1.000 s'
slow_is_gone() { read -r shell child <"$tmp/slow" && no_process "$shell" && no_process "$child"; }
check "and is ended, with all that it started" until_true slow_is_gone
script 'echo disk is filling; exit 1'
check "code 1 is a warning, whose reason all see" comes b warning script 'disk is filling'
script 'exit 2'
check "another one is a failure" comes b critical script
end_server
check "a port that is closed" comes b critical tcp 'refused'
serve "$port"
check "opens again" comes b passing tcp

# Where the system has but one port to give, that of the check, what is connected there is the check itself.
cat >"$tmp/alone" <<EOF
#!/bin/sh
exec unshare -rn sh -c 'ip link set lo up && exec "\$@"' sh "\$@"
EOF
chmod +x "$tmp/alone"
printf '#!/bin/sh\nexec "%s" "%s" "$@"\n' "$tmp/alone" "$kithd" >"$tmp/kithd"
chmod +x "$tmp/kithd"
if "$tmp/alone" true 2>/dev/null; then
	real=$kithd
	kithd=$tmp/kithd
	start c
	kithd=$real
	nsenter -t "$(pid c)" -U -n --preserve-credentials \
		sh -c 'echo 20000 20000 >/proc/sys/net/ipv4/ip_local_port_range'
	ask c register self --check-tcp 20000 >/dev/null 2>&1
	check "a check that is connected with itself has found nobody" until_true finds c self refused
	ask c deregister self >/dev/null 2>&1
	check "and leaves the port to its server" nsenter -t "$(pid c)" -U -n --preserve-credentials \
		python3 -c 'import socket; socket.create_server(("127.0.0.1", 20000))'
	stop c KILL
else
	skip "a check that is connected with itself has found nobody" "no network namespace can be made"
	skip "and leaves the port to its server" "no network namespace can be made"
fi

printf '[service.x]\ncheck.exec = true\n' >"$tmp/x.conf"
run --check -c "$tmp/x.conf" --state "$tmp/a"
claim_exit "commands run only where that is allowed" 78 'x.conf:2: service.x: check.exec' 'exec = yes in [checks]'

# ---- URLs

helper_of() { pgrep -P "$(pid "$1")" -x kith-check; }
helper_is_new() { [ -n "$(helper_of a)" ] && [ "$(helper_of a)" != "$1" ]; }
helper=
if [ -x "$top_builddir/kith-check" ]; then
	ask a register web --port 80 --check-http "http://localhost:$port/health" --check-interval 200ms \
		--check-failures 2 >/dev/null 2>&1
	check "a URL that is answered with 200" comes b passing web
	check "the first line of the answer stays here" output web 'HTTP/1.* 200 OK'
	ask a register keyed --check-http "http://localhost:$port/" --check-interval 200ms --check-method POST \
		--check-header 'X-Other: a' --check-header 'X-Key: open' >/dev/null 2>&1
	check "another method, with headers" comes b passing keyed
	answer 503
	check "with 503" comes b critical web '503 Service Unavailable'
	answer 429
	check "with 429" comes b warning web 429
	helper=$(helper_of a)
	kill -9 "$helper"
	check "kith-check is killed, and started again" until_true helper_is_new "$helper"
	check "which the log tells" until_true logged a 'checker\.failed'
	answer 500
	check "and it works" comes b critical web '500'
	helper=$(helper_of a)
else
	skip "URLs" "by design: kith was built without libcurl"
fi

# ---- what a service says itself

ask a register job --check-ttl 2s >/dev/null 2>&1
check "a service that has said nothing is critical" comes b critical job 'not checked yet'
check "until it speaks" ask a check job pass --note fine
check "which all see" comes b passing job
check "then it is silent for too long" comes b critical job 'TTL expired'
ask a check tcp pass 2>"$tmp/out"
check "what kithd finds itself is not said" test $? -eq 6
ask a check nothing pass 2>"$tmp/out"
check "nor is there anything to say of what is not there" test $? -eq 1

# ---- a restart is no reason to leave the answers

ask a register steady --check-ttl 1h >/dev/null 2>&1
ask a check steady pass >/dev/null 2>&1
comes b passing steady
stop a
[ -z "$helper" ] || check "kith-check ends with kithd" until_true no_process "$helper"
start a -c "$tmp/a.conf" -o "cluster.seed=$(addr b)"
until_true logged a ' node\.started ' # it lists its own services once its epoch is on disk
check "kithd restarts, and what a service said still counts" is a passing steady
check "its checks are kept" output steady ttl

for name in a b; do
	stop $name QUIT
done
done_testing
