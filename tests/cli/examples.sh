#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs the example of each verb's help on real daemons, and checks that their refusals name flags.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}"

mkdir "$tmp/bin"
PATH=$tmp/bin:$(cd "$(dirname "$kith")" && pwd):$PATH
kithd=$(realpath "$kithd")
kith=$(realpath "$kith")
export KITH_SOCKET="$tmp/web-1.sock"
unset KITH_VIA
cd "$tmp" || exit 99

example_of() { kith help "$1" | sed -n '/^example:$/{n;s/^ *//p;}'; }
# example VERB [FLAGS]: the flags keep the command within this test's files and ports.
example() {
	line=$(example_of "$1")
	echo "$1" >>tried
	check "${line:-$1 has an example}" sh -c "${line:-false} ${2-} </dev/null"
}
# refused TEXT ARGUMENT...
# shellcheck disable=SC2034 # claim_exit reads $out and $code
refused() {
	text=$1
	shift
	out=$(kith "$@" 2>&1)
	code=$?
	claim_exit "$1: $text" 2 "$text"
}

example init
kith -q authority seeds 127.0.0.1:1 >/dev/null
# tests/system/admission/case_ssh.py covers the steps after the login.
printf '#!/bin/sh\necho "$*" >>"%s/logins"\nexit 255\n' "$tmp" >bin/ssh
chmod +x bin/ssh
example admit '; test $? = 3 && grep root@db-1 logins'

: >none.conf
kith -q admit web-1 | kith -q join - --first --state web-1 --config conf
has_dns=yes
"$kithd" -VV | grep -q '^no DNS' && has_dns=
start web-1 ${has_dns:+-o dns.listen=127.0.0.1:0}
kith -q admit db-1 --seed "$(addr web-1)" >db-1.join
example join '--state db-1 --config conf'
start db-1
check "the cluster forms" kith wait 'members>=2'
check "and is healthy" until_true ask db-1 status

for verb in status members why history ping tag event renew ticket; do
	example $verb
done
line=$(example_of register | sed "s|http://127.0.0.1:8080|http://$(addr db-1)|") # this test's port
echo register >>tried
check "$line" sh -c "$line"
kith -q register web:8080 --tag v2 # nothing serves that URL
kith -q register backup --check-ttl 1h
if [ -n "$has_dns" ]; then
	example dns
else
	echo dns >>tried
	skip "the example of dns" "by design: this kithd is built without DNS"
fi
for verb in wait services pick proxy check override drain undrain deregister; do
	example $verb
done
printf '[checks]\nexec = yes\n[service.redis]\ncheck.tag.primary = true\n' >none.conf
kith -q reload
check "redis has its role" kith wait 'service redis==1 where tag=primary'
example promote
example leave "--socket $tmp/db-1.sock"
until_true sees web-1 left db-1
example forget
example revoke

for verb in $(kith help --all | sed -n 's/^  \([a-z][a-z]*\).*/\1/p'); do
	[ -z "$(example_of "$verb")" ] || grep -qx "$verb" tried || not_ok "the example of $verb is run"
done

refused "--check-http 'health' must be a URL" register web --check-http health
refused "--check-tcp 'x' must be HOST:PORT" run --service web --check-tcp x sleep 20
refused "--check-tcp '1' or --check-http 'x' must" register web --check-tcp 1 --check-http x
refused "--check-ttl '1ms' must be" register web --check-ttl 1ms
refused "--deregister-after '5s' must be" register web --check-ttl 1m --deregister-after 5s
refused "--addr must have" register web --addr 127.0.0.1 --addr 127.0.0.1:80
refused "--external needs" register web --external
refused "--reason '$(printf %060d 0)...' must be" drain --reason "$(printf %0600d 0)"
refused "--since '1m' must be earlier" history --since 1m --until 1h
refused "'id' is not an outcome" report backup web-1 id --id backup
refused "'target' of a check" register web --check-http health --json

done_testing
