#!/bin/sh
# SPDX-License-Identifier: ISC
#
# contrib/serf2kith writes files that kith accepts, and writes nothing for bad input.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${out=}" "${code=}"

convert() {
	out=$(python3 "$top_srcdir/contrib/serf2kith" "$@" 2>&1)
	code=$?
}

mkdir "$tmp/serf"
printf 'alive: My Db 10.0.0.7:7946\r\nalive: gone 10.0.0.8:7946\nnot-alive: gone\nevent-clock: 7\n' >"$tmp/snapshot"
echo '["c2VjcmV0"]' >"$tmp/keyring"
printf '\357\273\277{"Node_Name": "Web_01", "start_join": ["[fd00::1]:7946"], "role": "web"}' >"$tmp/serf/a.json"
cat >"$tmp/serf/b.json" <<JSON
{"start_join": ["seed.example.org"], "tags": {"motd": "no #1 ", "odd": "a ;b"}, "profile": "WAN",
 "bind": "10.0.0.5:7946", "rpc_auth": "token", "leave_on_terminate": true, "log_level": "ERR",
 "snapshot_path": "$tmp/snapshot", "keyring_file": "$tmp/keyring", "statsd_addr": "x:1",
 "event_handlers": ["user:deploy=a=1 ; echo \"\$a\"", "query=echo 1\\necho 2"]}
JSON
convert "$tmp/serf" -o "$tmp/out" --destination "$tmp/out"
claim_exit "it lists renames and dropped settings" 0 "rename 'My Db' to my-db" "kith admit web-01" \
	"dropped tag 'odd'" "dropped statsd_addr" "dropped keyring_file (keys: 1)"
check "it copies no cluster key and no dead member" sh -c "! grep -r -e c2VjcmV0 -e 10.0.0.8 '$tmp/out'"
check "the RPC key is private" test "$(stat -c %a "$tmp/out/rpc.key")" = 600
check "a handler stays word for word" grep -qxF "run = user:deploy=a=1 ; echo \"\$a\"" "$tmp/out/handlers.conf"
check "kith accepts the handlers" "$kith" handle --check --file "$tmp/out/handlers.conf"
run -c "$tmp/out/serf-rpc.conf" --print-config
claim_exit "kithd accepts the settings" 0 "[fd00::1]:5484" "seed.example.org:5484" "10.0.0.7:5484" \
	"motd=no #1 " "role=web" "profile = wan" "127.0.0.1:7373"
convert "$tmp/serf" -o "$tmp/out"
claim_exit "it overwrites nothing" 1 "is not empty"
printf '{"node_name": "zo\303\253"}' >"$tmp/accent.json"
check "it reports any name in an ASCII locale" env PYTHONIOENCODING=ascii \
	python3 "$top_srcdir/contrib/serf2kith" "$tmp/accent.json" -o "$tmp/accent"

mkdir "$tmp/resolver"
cat >"$tmp/resolver/sitecustomize.py" <<'PYTHON'
import socket
def resolve(host, _):
    if host != "web-1.test":
        raise socket.gaierror()
    return [(0, 0, 0, "", ("fd00::5", 0)), (0, 0, 0, "", ("10.0.0.5", 0))]
socket.getaddrinfo = resolve
PYTHON
echo '{"bind": "Web-1.test:7946", "advertise": "gone.test"}' >"$tmp/named.json"
export PYTHONPATH="$tmp/resolver"
convert "$tmp/named.json" -o "$tmp/named"
claim_exit "it takes host names" 0 "changed bind to 10.0.0.5" "gone.test does not resolve"
check "and writes the address" grep -qx 'listen = 10.0.0.5:5484' "$tmp/named/conf.d/serf.conf"

for bad in '{' '{"bind": "10.0.0.256"}' '{"tags": {"a": 1}}' '{"event_handlers": ["usr=x"]}' '{"start_join": ["a\n[b]"]}' \
	'{"event_handlers": ["user:a = x"]}'; do
	printf '%s' "$bad" >"$tmp/bad.json"
	convert "$tmp/bad.json" -o "$tmp/none"
	claim_exit "bad input is refused" 1 "nothing was written"
done
check "and leaves no output" test ! -e "$tmp/none"

done_testing
