#!/bin/sh
# SPDX-License-Identifier: ISC
#
# control.app-group and control.read-group, tried as real users. Each names only the control socket.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/support/example.sh"
: "${tmp:?}" "${kith:?}" "${top_builddir:?}" "${CC:=cc}" "${ended=}"

if [ "$(id -u)" != 0 ] || ! setpriv --reuid 61001 --clear-groups "$kith" --version >/dev/null 2>&1; then
	skip "applications have a lesser access" "it needs root, setpriv and a build that all users can run"
	done_testing
	exit
fi

# Any two groups other than root's will do.
group() { getent group | awk -F: -v n="$1" -v field="$2" '$3 != 0 && ++i == n { print $field }'; }
apps=$(group 1 3)
readers=$(group 2 3)
as_ann="setpriv --reuid 61001 --regid 61001 --groups 61009,$apps"
ann() { $as_ann "$kith" "$@"; }
bob() { setpriv --reuid 61002 --regid "$apps" --clear-groups "$kith" "$@"; }
reader() { setpriv --reuid 61003 --regid 61003 --groups "$readers" "$kith" "$@"; }
stranger() { setpriv --reuid 61004 --regid 61004 --clear-groups "$kith" "$@"; }

# denied TEXT COMMAND...: it exits with 4, and prints the text.
denied() {
	denied_text=$1
	shift
	out=$("$@" 2>&1)
	code=$?
	claim_exit "denied: $*" 4 "$denied_text"
}
offers() { ask a services "$1" --all --plain | grep -q "$2"; }
lacks() { ! offers "$@" && ask a members >/dev/null; }
configure() { printf '[control]\napp-group = %s\nread-group = %s\n' "$1" "$2" >"$tmp/none.conf"; }

cluster a
chmod 711 "$tmp"
KITH_SOCKET=$tmp/a.sock
export KITH_SOCKET

start a
check "without the settings there is no application socket" test ! -e "$tmp/a-app.sock"
denied "control.app-group" ann members
ask a register db:5432 --check-ttl 1h 2>/dev/null
stop a

configure "$(group 1 1)" "$(group 2 1)"
: >"$tmp/a-app.sock"
launch a
end_of a
check "a foreign file in the socket's place stops the start" test "$ended" -eq 77
check "and stays" test -f "$tmp/a-app.sock"
rm "$tmp/a-app.sock"
start a
ask a check db pass --note secret 2>/dev/null
check "the application socket is named after the control socket" test -S "$tmp/a-app.sock"
check "the control socket keeps its mode" test "$(stat -c %a "$tmp/a.sock")" = 660
denied "control.read-group" stranger members
for verb in members services status check stats failover "why a" "wait members>=1"; do
	# shellcheck disable=SC2086 # a verb with its operands
	check "a reader runs kith $verb" reader $verb
done
denied "control.app-group" reader register web:80
hides_secrets() {
	"$1" check db --json >"$tmp/checks" && grep -q service:db "$tmp/checks" &&
		! grep secret "$tmp/checks"
}
shows_secrets() { ask a check db --json | grep -q secret; }
check "the operator sees the output of a check" shows_secrets
check "a reader sees no secret of a check" hides_secrets reader
check "nor does an application" hides_secrets ann

check "an application registers a service" ann register web:80 --check-ttl 1h --idempotency-key k
check "another user's key is another key" bob register mail:25 --idempotency-key k
check "and so is the operator's" ask a register ssh:22 --idempotency-key k
ann deregister late --idempotency-key again 2>/dev/null
check "a refused call leaves its key unused" ann register late:1 --idempotency-key again
ann deregister late 2>/dev/null
check "it reports its health" ann check web pass
check "it drains its service" ann drain web
check "and undrains it" ann undrain web
has_caller() { ask a history web --json | grep -q '"uid": *61001'; }
check "the history names the user" until_true has_caller
for verb in leave reload history "event x" "query x" "tag set a=b" "report db a fail"; do
	# shellcheck disable=SC2086 # a verb with its operands
	denied "may only read, and manage its own services" ann $verb
done
denied "does not belong to this user" ann drain
denied "does not belong to this user" ann deregister db
denied "belongs to another user" ann register db:1 --id db-2
denied "belongs to another user" ann run --service db -- sleep 600
denied "only with GET or HEAD" ann register x --check-http "http://$(addr a)/" --check-method POST

library=$top_builddir/.libs/libkith-client.so
if [ -f "$library" ]; then
	check "a program compiles" \
		compiles c "$CC -std=c11" "$top_srcdir/tests/api/app.c" "$library" "$tmp/app"
	chmod 755 "$tmp/app"
	# shellcheck disable=SC2086 # a command with its flags
	check "libkith-client needs no option" $as_ann "$tmp/app"
else
	skip "libkith-client needs no option" "by design: no shared library was built"
fi

# shellcheck disable=SC2086 # a command with its flags
python3 "$top_srcdir/tests/support/listening.py" 21001 \
	$as_ann "$kith" run --service job:21001 -- sleep 600 >"$tmp/run.log" 2>&1 &
echo $! >"$tmp/run.pid"
check "kith run needs no option" until_true offers job job
check "a reload keeps the owners" ask a reload
denied "does not belong to this user" bob deregister job
stop a KILL
# shellcheck disable=SC2034 # claim_exit reads it
out=$(ann members 2>&1)
# shellcheck disable=SC2034
code=$?
claim_exit "a crashed kithd is unreachable, not forbidden" 3 "connection refused"
start a
is_session() { ask a services job --json | grep -q '"owner_uid": *61001'; }
check "kith run registers again after a restart" until_true is_session
stop run
check "and its service ends with it" until_true lacks job job
was_never_denied() { ! grep 'belong\|allowed' "$tmp/run.log"; }
check "neither the restart nor its drain was denied" was_never_denied
denied "does not belong to this user" bob deregister web
check "a restart keeps the owner" ann drain web

bob drain mail 2>/dev/null
printf '[service.mail]\nport = 587\n' >>"$tmp/none.conf"
ask a reload 2>/dev/null
is_served() { ask a services "$1" --plain | grep -q "$2"; }
check "a reload takes an id from an application, without its drain" until_true is_served mail 587
denied "does not belong to this user" bob drain mail
stop a

configure "" "*"
printf '[service.web]\nport = 443\n' >>"$tmp/none.conf"
start a
check "so does a start" until_true is_served web 443
check "* lets every user read" stranger services
denied "read-only" ann register x
stop a KILL

# A start that fails at the application socket leaves what a client can find during any start.
rm "$tmp/a-app.sock" && mkdir -m 700 "$tmp/a-app.sock"
launch a
end_of a
# shellcheck disable=SC2034 # claim_exit reads it
out=$(stranger members 2>&1)
# shellcheck disable=SC2034
code=$?
claim_exit "a starting kithd is unreachable, not forbidden" 3 "no such socket"
rmdir "$tmp/a-app.sock"
start a
stop a KILL

: >"$tmp/none.conf"
start a
denied "not allowed to connect" stranger members
stop a

done_testing
