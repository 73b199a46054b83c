#!/bin/sh
# SPDX-License-Identifier: ISC
#
# --dev: no root, no configuration, no identity; a second one joins the first; nothing is left.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}"

TMPDIR=$tmp
export TMPDIR
launch_as one "$kithd" --dev >"$tmp/one.out" 2>"$tmp/one.log"
check "it greets" until_true grep -q '^dev-1 of cluster dev on 127\.0\.0\.1:' "$tmp/one.out"
dir=$(sed -n 's/.*removes \(.*\)/\1/p' "$tmp/one.out")
check "its directory is private" test "$(stat -c %a "$dir")" = 700
look=$(sed -n 's/^  status *kith --socket \([^ ]*\) status/\1/p' "$tmp/one.out")
check "the command that it prints works" "$kith" --socket "$look" status
exports=$(sed -n 's/^  programs *//p' "$tmp/one.out")
check "its export line points programs at it" sh -c "$exports && '$kith' members | grep -q dev-1"
check "and clears KITH_VIA" env KITH_VIA=ops@web-1 sh -c "$exports"' && test -z "$KITH_VIA"'
advises() { # TEXT ARGUMENT...
	text=$1
	shift
	"$kith" --socket "$look" "$@" 2>&1 | grep -qF -- "$text"
}
check "a service registers" "$kith" --socket "$look" register web:8080
check "Consul's subcommand is named as a filter" advises "kith help deregister" services deregister web
check "and so is list" advises "to list all" services list
check "a refusal blames only the address" advises "allow an external address" register x --addr 192.0.2.1
check "a command check points to kith.conf" advises "check.exec in kith.conf" register x --check-exec true
check "kith agent points to --dev" advises "kithd --dev" agent
if "$kithd" -VV | grep -q '^no DNS'; then
	skip "so does the one for names" "by design: this kithd is built without DNS"
elif has_tools "so does the one for names" dig; then
	dig=$(sed -n 's/^  DNS *\(dig .*\)/\1/p' "$tmp/one.out")
	# shellcheck disable=SC2086 # its words are the arguments
	name() { $dig +short | grep -qxF 127.0.0.1; }
	check "so does the one for names" name
fi
if "$kithd" -VV | grep -q '^no HTTP'; then
	skip "and the one for HTTP" "by design: this kithd is built without HTTP"
elif has_tools "and the one for HTTP" curl; then
	curl=$(sed -n 's/^  HTTP *\(curl .*\)/\1/p' "$tmp/one.out")
	# shellcheck disable=SC2086 # its words are the arguments
	asked() { $curl -s | grep -q '"ok":true'; }
	check "and the one for HTTP" asked
	check "the export line names the HTTP socket" \
		sh -c "$exports"' && curl -sf --unix-socket "$KITH_HTTP_SOCKET" http://kith/kith/v1/version'
	register='curl -sfX PUT -d "{\"Name\": \"db\"}" "$CONSUL_HTTP_ADDR/v1/agent/service/register"'
	check "a Consul client registers with it" \
		sh -c "$exports && $register -H \"X-Consul-Token: \$CONSUL_HTTP_TOKEN\""
	check "another user's client does not" sh -c "$exports && ! $register"
	check "the greeting hides the token" test "$(grep -cFf "$dir/token" "$tmp/one.out")" = 0
	page=$(sed -n 's/^  page *//p' "$tmp/one.out")
	check "the status page opens" sh -c "curl -sf $page | grep -q dev-1"
	check "Consul's path points to it" sh -c "curl -s ${page}ui/ | grep -q 'page is at /'"
fi
admit=$(sed -n 's/^  add a host *kith \(admit .*\) > dev-2.join/\1/p' "$tmp/one.out")
# shellcheck disable=SC2086 # its words are the arguments
"$kith" $admit >"$tmp/dev-2.join" 2>"$tmp/admit.err" || diag "$(cat "$tmp/admit.err")"
launch_as two "$kithd" --dev -o cluster.join-file="$tmp/dev-2.join" >"$tmp/two.out" 2>"$tmp/two.log"
until_true grep -q '^  status' "$tmp/two.out"
both() { [ "$("$kith" --socket "$look" members --plain | grep -c '^alive')" -eq 2 ]; }
check "a second one joins the first" until_true both
stop one TERM
check "it ends with 0" test "$ended" -eq 0
stop two TERM

# ---- a state directory

resume() { # NAME OPTION...
	name=$1
	shift
	launch_as "$name" "$kithd" --dev --state "$tmp/$name" --socket "$tmp/$name.sock" "$@" \
		>"$tmp/$name.out" 2>"$tmp/$name.log"
	until_true grep -q production "$tmp/$name.out"
}
ports() { grep -Eo '(127\.0\.0\.1:|-p )[0-9]+' "$tmp/$1.out" | xargs; }
gossip() { ports "$1" | cut -d' ' -f1; }
meet() { ask b -q register "$1" && ask a wait "service $1>=1" --for 30s; }
cluster a b
resume a
resume b -o "cluster.seed=$(gossip a)"
check "members with state directories meet" until_true meet first
before="$(ports a) $(ports b)"
stop b
stop a
resume a
resume b
check "they keep all their ports" test "$(ports a) $(ports b)" = "$before"
check "and meet again without a seed" until_true meet second
taken=$(gossip b)
stop b
launch_as thief "$kithd" --dev -o "network.listen=$taken" >"$tmp/thief.out" 2>"$tmp/thief.log"
until_true grep -q production "$tmp/thief.out"
resume b
check "a member whose port is taken warns" logged b "listen.not-kept .*old=${taken#*:}"
check "and meets the other from a new port" until_true meet third
before=$(ports b)
stop thief
stop b
resume b
check "which it keeps" test "$(ports b)" = "$before"
stop b
stop a

# root's default configuration is the machine's, which a test must not touch.
mkdir -p "$tmp/open/.config/kith"
echo 'no setting' >"$tmp/open/.config/kith/kith.conf"
as_user=''
[ "$(id -u)" -ne 0 ] || as_user='setpriv --reuid=65534 --regid=65534 --clear-groups'
chmod -R a+rwX "$tmp/open" && chmod a+x "$tmp"
# shellcheck disable=SC2086 # its words are the arguments
greets_with() { # VARIABLE=VALUE...
	: >"$tmp/three.out"
	launch_as three $as_user env -u HOME -u XDG_CONFIG_HOME -u XDG_STATE_HOME TMPDIR="$tmp/open" "$@" \
		"$kithd" --dev >"$tmp/three.out" 2>&1
	until_true grep -q '^dev-1 of' "$tmp/three.out" && stop three
}
if $as_user "$kithd" -V >/dev/null 2>&1; then
	check "it ignores the default configuration" greets_with HOME="$tmp/open"
	for flag in --check --check=bind --check=draft --print-config; do
		# shellcheck disable=SC2086 # its words are the arguments
		check "so does --dev $flag" $as_user env XDG_CONFIG_HOME="$tmp/open/.config" HOME="$tmp/open" \
			TMPDIR="$tmp/open" "$kithd" --dev $flag
	done
	check "it needs no home directory" greets_with
else
	skip "it ignores the default configuration" "it needs setpriv and a build that all users can run"
fi
check "nothing is left" test "$(find "$tmp" -name 'kith-dev.*' | wc -l)" -eq 0

done_testing
