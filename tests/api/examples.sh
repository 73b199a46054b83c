#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The programs of contrib/examples, built against the installed files, in a cluster with a real kithd.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/support/example.sh"
: "${tmp:?}" "${kith:?}" "${ended:=}" "${CC:=cc}"
examples=$top_srcdir/contrib/examples
needs_tools "the examples work" jq

unset MAKEFLAGS MFLAGS MAKELEVEL TESTS
check "the libraries install" make -C "${top_builddir:?}" DESTDIR="$tmp/root" \
	install-libLTLIBRARIES install-kithincludeHEADERS install-pkgconfigDATA
pc_dir=$(dirname "$(find "$tmp/root" -name libkith.pc)")
lib_dir=$(dirname "$(find "$tmp/root" -name libkith.la)")
build() { # NAME LIBRARY [ARGUMENTS]
	flags=$(PKG_CONFIG_PATH=$pc_dir PKG_CONFIG_SYSROOT_DIR=$tmp/root pkg-config --static --cflags --libs "$2")
	# shellcheck disable=SC2086 # lists of flags
	$CC -Wall -Wextra -Wno-missing-field-initializers -Werror ${SANITIZER:+-fsanitize=$SANITIZER} -o "$tmp/$1" "$examples/$1.c" ${3-} $flags \
		-Wl,-rpath,"$lib_dir"
}
check "member.c builds" build member libkith
check "service.c builds" build service libkith
check "peers.c builds" build peers libkith-client
check "member.c has at most 30 lines" test "$(wc -l <"$examples/member.c")" -le 30
shown "$top_srcdir/man/kith-agent.3" >"$tmp/shown"
check "kith-agent(3) shows it" diff -u "$examples/member.c" "$tmp/shown"
for path in "$examples"/*.c; do
	name=${path##*/}
	check "a page names $name" grep -qE "^\.(Pa|Ql) (.*[ /])?$name( |\$)" "$top_srcdir"/man/*.3
done

# An event expires only after an hour, so a wrapper marks the event "old" as expired.
cat >"$tmp/expire.c" <<'C'
#include <kith/broadcast.h>
#include <string.h>
__typeof__(kith_node_user_event_next) __real_kith_node_user_event_next;
int __wrap_kith_node_user_event_next(const struct kith_node *n, uint64_t after, struct kith_broadcast *e)
{
	const int got = __real_kith_node_user_event_next(n, after, e);

	if (got == 1 && e->content.name.len == 3 && memcmp(e->content.name.p, "old", 3) == 0)
		e->expired = true;
	return got;
}
C
check "events.c builds" build events libkith "$tmp/expire.c -Wl,--wrap=kith_node_user_event_next"

spawn() { # NAME ARGUMENT...
	program=$1
	shift
	: >"$tmp/$program.log"
	KITH_SOCKET=$tmp/a.sock "$tmp/$program" "$@" >>"$tmp/$program.log" 2>&1 &
	echo $! >"$tmp/$program.pid"
}
prints() { until_true logged "$1" "$2" || ! cat "$tmp/$1.log"; }
signed() { ask a "$@" --authority "$tmp/test.authority"; }
has_service() {
	ask a services api --json | jq -e '.services[0] |
		.port == 8080 and .tags == ["v2"] and .meta.path == "/v2" and .ports.metrics == 9100'
}

cluster a
start a -o node.tag=role=db
listen_a=$(addr a)
umask 077
signed admit one -q --seed "localhost:${listen_a##*:}" >"$tmp/one.join"
signed admit two -q --seed "$listen_a" | "$kith" join - -q --state "$tmp/two" --config "$tmp/conf"
spawn peers
spawn member "$tmp/one.join" "$tmp/one" 127.0.0.1:0
check "member joins through a seed name" prints member '^a joined$'
check "peers sees it" prints peers '^one added: alive, 1 live$'
spawn service "$tmp/two" 127.0.0.1:0
check "service reads kithd's tag" prints service '^a joined, role db$'
check "kithd lists its service whole" until_true has_service
check "and its tag" ask a members two tag.role=api
check "member sees it" prints member '^two joined$'

stop service
check "service announces a restart" prints peers '^two status: restarting, 2 live$'
check "its service stays" has_service
stop a
sed -i '/^seed/d' "$tmp/two/cluster.join"
spawn service "$tmp/two" 127.0.0.1:0
check "it rejoins from its snapshot, without seeds or kithd" prints member '^two alive$'
start a -o "network.listen=$listen_a"
check "peers catches up after the restart of kithd" prints peers '^two status: alive, 2 live$'
check "and adds no member twice" test "$(grep -c added "$tmp/peers.log")" -eq 2
stop service INT
check "service leaves" prints peers '^two removed: left, 1 live$'
check "with exit status 0" test "$ended" -eq 0

cp "$tmp/one.join" "$tmp/one.before"
is_renewed() { ! cmp -s "$tmp/one.join" "$tmp/one.before"; }
check "member takes a renewed certificate" signed renew one
check "and stores it" until_true is_renewed
check "member is revoked" signed revoke one
end_of member
check "and ends" test "$ended" -eq 1

signed admit three -q --seed "$listen_a" | "$kith" join - -q --state "$tmp/three" --config "$tmp/conf"
spawn events "$tmp/three" 127.0.0.1:0
check "events joins" ask a wait 'member three alive'
ask a -q event other --filter a
ask a -q event own --filter three
ask a -q event old
ask a -q event all
check "it gets an event without a filter" prints events '^all$'
check "and its own, but no expired one and none for another host" test "$(xargs <"$tmp/events.log")" = "own all"

done_testing
