#!/bin/sh
# SPDX-License-Identifier: ISC
#
# HTTP asked for with curl: on the unix socket and over TCP, looks and changes, waits, and clients that do not
# behave.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${out=}" "${ended:=}"

if "$kithd" -VV | grep -q '^no HTTP'; then
	skip "HTTP is answered" "by design: this kithd is built without HTTP"
	done_testing
	exit
fi
if ! command -v curl >/dev/null; then
	skip "HTTP is answered" "curl is missing (Debian: curl)"
	done_testing
	exit
fi

port() { sed -n 's/.* http\.listen addr=127\.0\.0\.1:\([0-9]*\).*/\1/p' "$tmp/$1.log" | tail -n 1; }
# get PATH CURL-ARGUMENT..., over TCP; local PATH ..., on the unix socket. The status is the last line.
get() {
	get_path=$1
	shift
	curl -s -m 30 -w '\n%{http_code}\n' "$@" "http://127.0.0.1:$(port web-1)/kith/v1$get_path"
}
on_socket() {
	on_socket_path=$1
	shift
	curl -s -m 30 -w '\n%{http_code}\n' --unix-socket "$tmp/web-1.sock.http" "$@" "http://kith/kith/v1$on_socket_path"
}
# says TEXT STATUS get|on_socket PATH...: the answer has this text and status.
says() {
	says_text=$1 says_status=$2
	shift 2
	says_got=$("$@")
	case $says_got in
	*"$says_text"*"
$says_status") ;;
	*)
		echo "$says_got"
		return 1
		;;
	esac
}

cluster web-1 web-2
echo tell-nobody >"$tmp/token"
chmod 600 "$tmp/token"
start web-1 -o http.listen=127.0.0.1:0 -o http.token-file="$tmp/token" -o timing.profile=local
start web-2 -o cluster.seed="$(addr web-1)" -o timing.profile=local
check "they are two" until_true sees web-1 alive web-2

# ---- looks and changes

check "status is answered over TCP" says '"name":"web-1"' 200 get /status
check "and on the unix socket" says '"name":"web-1"' 200 on_socket /status
check "the socket is the group's" test "$(stat -c %a "$tmp/web-1.sock.http")" = 660
web='{"name":"web","port":8080,"tags":["a","b"]}'
check "a change over TCP needs the token" says not_allowed 403 get /services/web -X PUT -d "$web"
check "or the setting for local clients" says http.local-changes 403 get /services/web -X PUT -d "$web"
check "and is made with it" says '"change":"added"' 200 get /services/web -X PUT -d "$web" \
	-H 'Authorization: Bearer tell-nobody'
check "the socket needs none" says '"change":"none"' 200 on_socket /services/web -X PUT -d "$web"
check "another host knows" until_true sh -c "'$kith' --socket '$tmp/web-2.sock' services web | grep -q 8080"
check "a name that is not this host's is refused" says not_allowed 403 get /status -H 'Host: evil.example'
check "so is another's page" says not_allowed 403 get /status -H 'Origin: http://evil.example'
check "a ping is answered when it has ended" says '"direct":{"result":"answered"' 200 get /ping/web-2
check "what is not there is not there" says unknown_call 404 get /nothing
check "what cannot be read is refused in JSON, too" says '"code":"usage"' 400 get '/services?name=%zz'
check "a method that a path does not have, with those that it has" says 'OPTIONS,PUT,DELETE' 405 get /services/web
check "nobody is far from himself" says '"rtt_us":0' 200 get /rtt/web-1
check "a check has no other arguments than its own" says "unknown argument 'interval'" 400 \
	on_socket /services/odd -X PUT -d '{"name":"odd","checks":[{"kind":"ttl","interval":"1h"}]}'
check "of their types" says "'interval_ms' must be a number" 400 \
	on_socket /services/odd -X PUT -d '{"name":"odd","checks":[{"kind":"ttl","interval_ms":"1h"}]}'
long=$(head -c 12000 /dev/zero | tr '\0' x)
check "more than its records can carry is refused" says 'tags and meta must fit 8 KiB' 413 \
	on_socket /services/big -X PUT -d "{\"name\":\"big\",\"tags\":[\"$long\"]}"
check "and not offered" says '"services":[]' 200 get '/services?name=big'
check "of one argument the first counts" says '"port":8080' 200 get '/services?name=web&name=big'
head -c 70000 /dev/zero | tr '\0' ' ' >"$tmp/big"
check "a body has a bound" says too_big 413 on_socket /services/big -X PUT --data-binary "@$tmp/big"
check "also one that does not say how long it is" says too_big 413 on_socket /services/big -X PUT \
	-H 'Transfer-Encoding: chunked' --data-binary "@$tmp/big"
check "headers have one, too" says '' 431 get /status -H "X-Long: $(head -c 9000 "$tmp/big" | tr ' ' x)"

many=$(printf 'a=1&%.0s' $(seq 120))
check "too many arguments are refused" says '"code":"usage"' 400 get "/version?$many"
many=$(printf 'a=1&%.0s' $(seq 1000))
# libmicrohttpd hangs up before version 1.0, and answers since. Before 0.9.74 it never sees them.
refused() {
	status=$(get "/version?$many" -o "$tmp/closed.out" -w '%{http_code}')
	[ $? -eq 52 ] || [ "$status" = 431 ] || [ "$status" = 414 ] || [ "$status" = 400 ]
}
check "one with more arguments than there is memory for is refused at once" refused

# ---- waits

index() { on_socket "$1" | sed -n 's/.*"index":\([0-9]*\).*/\1/p'; }
known=$(index "/services?name=web")
get "/services?name=web&index=$known&wait_ms=60000" >"$tmp/wait.out" &
waiting=$!
check "another service is offered" says '"added"' 200 on_socket /services/db -X PUT -d '{"name":"db"}'
check "which wakes nobody" test ! -s "$tmp/wait.out"
stop web-2
check "nor does a member" test ! -s "$tmp/wait.out"
check "the service is withdrawn" says '"removed"' 200 on_socket /services/web -X DELETE
wait $waiting
check "which does" says '"services":[]' 200 cat "$tmp/wait.out"
known=$(index "/services?name=web")
check "a wait has an end" says "\"index\":$known" 200 get "/services?name=web&index=$known&wait_ms=100"
check "one more is offered" says '"added"' 200 on_socket /services/more -X PUT -d '{"name":"more"}'
check "no name is any name" test "$(index '/services?name=')" = "$(index /services)"
for mistake in filter=no=1 no=1; do
	check "$mistake is refused at once, and not when the wait is over" says '"code":"usage"' 400 \
		get "/services?$mistake&index=$(index /services)&wait_ms=600000"
done

# ---- clients that hang up, and the end

connections() { find "/proc/$(pid web-1)/fd" -type l | wc -l; }
before=$(connections)
clients=
for _ in 1 2 3 4 5; do
	curl -s -m 0.5 "http://127.0.0.1:$(port web-1)/kith/v1/services?index=$(index /services)&wait_ms=600000" &
	clients="$clients $!"
done
# shellcheck disable=SC2086 # a list
wait $clients
is_as_before() { [ "$(connections)" -le "$before" ]; }
check "who hangs up is not waited for" until_true is_as_before
# Two waits in one connection, the second one sent while the first is waited for.
python3 - "$(port web-1)" "$(index /services)" <<'PYTHON'
import socket, sys, time
with socket.create_connection(("127.0.0.1", int(sys.argv[1]))) as s:
    ask = f"GET /kith/v1/services?index={sys.argv[2]}&wait_ms=600000 HTTP/1.1\r\nHost: localhost\r\n\r\n"
    s.sendall(ask.encode())
    time.sleep(0.3)
    s.sendall(ask.encode())
    time.sleep(0.1)
PYTHON
check "nor is who had asked ahead" until_true is_as_before

# Answers of 300 KB, which nobody reads. Each stays in memory, so there is room for some 200.
word=$(head -c 7500 "$tmp/big" | tr ' ' x)
for i in $(seq 40); do
	on_socket "/services/big-$i" -X PUT -d "{\"name\":\"big\",\"tags\":[\"$word\"]}"
done >"$tmp/big.out"
check "large services are offered" test "$(grep -c '"added"' "$tmp/big.out")" -eq 40
python3 - "$tmp/web-1.sock.http" >"$tmp/unread" <<'PYTHON'
import select, socket, sys
clients = []
for _ in range(400):
    clients.append(socket.socket(socket.AF_UNIX))
    clients[-1].connect(sys.argv[1])
    clients[-1].sendall(b"GET /kith/v1/services?name=big HTTP/1.1\r\nHost: kith\r\n\r\n")
    select.select([clients[-1]], [], [])
hangups = select.poll()
for client in clients:
    hangups.register(client, select.POLLRDHUP)
print(len(hangups.poll(0)))
PYTHON
cat "$tmp/unread"
check "of many who do not read their answers some are hung up on" test "$(cat "$tmp/unread")" -gt 150
check "and the others are answered" says '"name":"web-1"' 200 get /status

get "/services?index=$(index /services)&wait_ms=600000" >"$tmp/wait.out" &
waiting=$!
check "an order to leave is answered" says '"left":true' 200 on_socket /leave -X POST
end_of web-1
check "and obeyed, whoever waits" test "$ended" -eq 0
wait $waiting
check "the socket is removed" test ! -e "$tmp/web-1.sock.http"

# Somebody else holds the socket of a connection that is over, as a check's process does for a moment, and then its
# client hangs up. What kithd has freed is no address here.
export GLIBC_TUNABLES=glibc.malloc.perturb=165:glibc.malloc.tcache_count=0
start web-1 -o http.listen=127.0.0.1:0
unset GLIBC_TUNABLES
python3 - "$(port web-1)" "$(pid web-1)" "$(index /services)" <<'PYTHON'
import ctypes, os, socket, sys, time
port, pid, index = map(int, sys.argv[1:])
PIDFD_GETFD = 438
ask = "GET /kith/v1/services%s HTTP/1.1\r\nHost: localhost\r\n%s\r\n"
client = socket.create_connection(("127.0.0.1", port))
client.sendall((ask % ("", "")).encode())
client.recv(4096)
theirs = os.listdir(f"/proc/{pid}/fd")
held = [ctypes.CDLL(None).syscall(PIDFD_GETFD, os.pidfd_open(pid), int(fd), 0) for fd in theirs]
client.sendall((ask % (f"?index={index}&wait_ms=100", "Connection: close\r\n")).encode())
while client.recv(4096):
    pass
while all(os.path.lexists(f"/proc/{pid}/fd/{fd}") for fd in theirs):
    time.sleep(0.01)
client.close()
PYTHON
check "who hangs up later than we is nobody's concern" says '"services"' 200 get /services

python3 - "$(port web-1)" "$(pid web-1)" "$(index /services)" <<'PYTHON'
import os, signal, socket, sys, time
port, pid, index = map(int, sys.argv[1:])
clients = [socket.create_connection(("127.0.0.1", port)) for _ in range(500)]
for client in clients:  # each is known there once it has an answer
    client.sendall(b"GET /kith/v1/services HTTP/1.1\r\nHost: localhost\r\n\r\n")
    client.recv(4096)
os.kill(pid, signal.SIGQUIT)
for client in clients:
    time.sleep(0.00005)
    try:
        client.sendall(b"GET /kith/v1/services?index=%d&wait_ms=600000 HTTP/1.1\r\nHost: localhost\r\n\r\n" % index)
    except OSError:
        break
PYTHON
end_of web-1
check "an end at once is one for who begins to wait then, too" test "$ended" -eq 0

# ---- what is refused at the start

run -c "$tmp/none.conf" --state "$tmp/web-1" --socket "$tmp/web-1.sock" -o network.listen=127.0.0.1:0 \
	-o dns.listen= -o http.listen=0.0.0.0:0
claim_exit "other hosts are not answered without a token" 78 "http.listen" "set http.token-file"

done_testing
