#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Which results of checks count: after an undrain, a reload, and a pause or a stop of kithd.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kithd:?}"

holds() { ask a -q wait "service $1" --for "${2:-0s}"; }
shows() { ask a --json check "$1" | grep -qF "$2"; }
try() {
	out=$(ask a "$@" 2>&1)
	code=$?
}
release() { echo "$1" >"$tmp/next" && mv "$tmp/next" "$tmp/release"; }

cluster a
release 'exit 0'
cat >"$tmp/none.conf" <<END
[checks]
exec = yes
[service.web]
port = 80
check.exec = sh $tmp/release
check.interval = 1h
check.initial = passing
check.failures = 3
END
start a
until_true shows web '"output":""' || exit 99

ask a -q drain
release 'echo no database; exit 2'
try check
claim_exit "kith check qualifies the result of a drained service" 0 "kith undrain --socket $tmp/a.sock --wait"
ask a -q undrain
check "an undrain does not trust an earlier result" holds 'web==0'
check "the check runs at once" until_true shows web 'no database'
try undrain --wait --for 0s
claim_exit "--wait fails with the check's output" 1 "web fails the check service:web: no database"
try --json undrain web --wait --for 0s
claim_exit "also in JSON" 1 '"not_serving"' '"outcome":"done"' "no database"
try undrain nobody --wait --for 1h
claim_exit "an unknown id fails at once" 1 "no service with the id nobody"
try undrain --for 1s
claim_exit "--for alone is an error" 2 "needs --wait"

ask a -q drain web
ask a undrain web --wait --for 20s 2>"$tmp/waiter.log" &
waiter=$!
until_true logged waiter 'no longer drained'
stop a KILL
start a
check "a crash of kithd does not bring the initial health back" shows web '"health":"critical"'
until_true shows web 'no database'
release 'exit 0'
wait $waiter
# shellcheck disable=SC2034 # claim_exit reads both
code=$? out=$(cat "$tmp/waiter.log")
claim_exit "--wait outlasts the restart, and the check is retried" 0 "web is in use"
check "the service is then in the answers" holds 'web==1'

release 'echo wrong release; exit 2'
ask a -q undrain web
check "an undrain without a drain runs the check too" until_true shows web 'wrong release'
try undrain web --wait --for 0s
claim_exit "and --wait does not trust the earlier pass" 1 "web has not passed the check service:web again"
release 'exit 0'
check "but the next one" ask a -q undrain web --wait --for 20s

printf '[service.slow]\ncheck.exec = true\ncheck.interval = 1h\ncheck.passes = 1000\n' >>"$tmp/none.conf"
ask a -q reload
ask a -q drain slow
ask a -q undrain slow
has_two_passes() { ask a --json check slow | grep -q '"passed":[2-9]'; }
check "further passes after an undrain do not wait for the interval" until_true has_two_passes
try undrain slow --wait --for 0s
claim_exit "--wait does not call too few passes a failure" 1 "slow needs more passes"
try services --all
claim_exit "nor does the note deny them" 0 "waiting for more passes"

# The sleeps are the faults: each is longer than the TTL.
ask a -q register beat:81 --check-ttl 3s
try undrain beat --wait --for 0s
claim_exit "--wait names a missing report" 1 "beat waits for a new report"
ask a -q check beat pass
kill -STOP "$(pid a)"
sleep 3.1
kill -CONT "$(pid a)"
check "a pause of kithd does not count against a TTL" shows beat '"health":"passing"'
ask a -q check beat pass
stop a
sleep 3.1
start a
check "nor does a stop" shows beat '"health":"passing"'
ask a -q deregister beat

if "$kithd" -VV | grep -q '^no HTTP'; then
	skip "checks from Consul's API" "by design: this kithd is built without HTTP"
	done_testing
	exit
fi
needs_tools "checks from Consul's API" curl
http() { curl -fsS -m 20 --noproxy '*' --unix-socket "$tmp/a.sock.http" "$@"; }
put() { http -X PUT -d "${2-}" "http://kith/v1/agent/$1"; }
is_critical() { http "http://kith/v1/health/state/critical${2-}" | grep -q "\"CheckID\":\"$1\""; }

put check/register '{"Name": "lag", "ServiceID": "web", "TTL": "10m"}'
put 'check/fail/lag?note=behind'
ask a -q reload
check "a reload keeps an added check" shows lag behind
stop a
start a
check "so does a restart" shows lag behind

# Fills the service with added checks, and configures one more.
fill_bare_service() { # PREFIX
	printf '[service.web]\nport = 80\n' >"$tmp/none.conf"
	ask a -q reload
	for n in $(seq 15); do
		put "check/deregister/reload$n" 2>/dev/null
		put check/register "{\"Name\": \"$1$n\", \"ServiceID\": \"web\", \"TTL\": \"10m\"}"
	done
	echo 'check.ttl = 1h' >>"$tmp/none.conf"
}
fill_bare_service reload
ask a -q reload
check "a reload reports a check that no longer fits" until_true logged a 'check.dropped.*check=reload15'
fill_bare_service start
stop a
start a
check "so does a start" until_true logged a 'check.dropped.*check=start15'
check "the other checks stay" shows start14 start14

: >"$tmp/none.conf"
ask a -q reload
put check/register '{"Name": "disk", "TTL": "10m", "Status": "passing"}'
index=$(http -i http://kith/v1/health/state/critical | sed -n 's/^X-Consul-Index: \([0-9]*\).*/\1/p')
put 'check/fail/disk?note=full'
check "a host without services logs its failing check" until_true logged a 'check.unhealthy.*disk.*full'
check "and lists it in a blocking query" is_critical disk "?index=$index"
done_testing
