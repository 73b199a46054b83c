#!/bin/sh
# SPDX-License-Identifier: ISC
#
# libnss_kith as getent loads it: names of the cluster resolve on a host whose resolver knows nothing of it.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kithd:?}"

why=
"$kithd" -VV | grep -q '^no DNS' && why="by design: this kithd is built without DNS"
[ -f "${top_builddir:?}/.libs/libnss_kith.so.2" ] || why="by design: libnss_kith is not built"
[ -z "$SANITIZER" ] || why="by design: getent cannot load a sanitized library"
if [ -n "$why" ]; then
	skip "names resolve" "$why"
	done_testing
	exit
fi

cluster a
printf '[dns]\ndomain = kith.internal\ndomain = consul\n' >"$tmp/a.conf"
start a -c "$tmp/a.conf" -o dns.listen=127.0.0.1:0
ask a register web --port 80 2>/dev/null
KITH_DNS_SOCKET=$tmp/a.sock.dns
KITH_NSS_DOMAINS=$tmp/nss-domains
export KITH_DNS_SOCKET KITH_NSS_DOMAINS
finds() { # WANTED GETENT-ARGUMENT...: the addresses that it prints
	finds_want=$1
	shift
	finds_got=$(LD_LIBRARY_PATH=$top_builddir/.libs getent -s hosts:kith "$@" | awk '{ print $1 }' | sort -u)
	[ "$finds_got" = "$finds_want" ] || { echo "$finds_got"; return 1; }
}
# getent ahostsv4 asks nothing on a host whose only address is loopback.
finds_ipv4() { # SOURCES NAME
	LD_LIBRARY_PATH=$top_builddir/.libs python3 -c 'import ctypes, socket, sys
getattr(ctypes.CDLL(None), "__nss_configure_lookup")(b"hosts", sys.argv[1].encode())
assert socket.getaddrinfo(sys.argv[2], None, socket.AF_INET)[0][4][0] == "127.0.0.1"' "$@"
}
# Plays a new kithd: it fails the first so many AAAA queries, and answers all other queries.
finds_early() { # FAILURES ADDRESS...
	KITH_DNS_SOCKET=$tmp/early$1 LD_LIBRARY_PATH=$top_builddir/.libs python3 - "$@" <<'END'
import ctypes, os, socket, sys, threading
def serve(failures):
    while True:
        with server.accept()[0] as client:
            query = client.recv(512)[2:]
            address = bytes([127, 0, 0, 1] if query[-3] == 1 else [0] * 15 + [1])
            reply = query[:2] + b"\x84\0\0\1\0\1" + query[8:]
            reply += b"\xc0\x0c" + query[-4:] + bytes([0] * 5 + [len(address)]) + address
            if len(address) == 16 and failures > 0:
                reply, failures = query[:2] + b"\x80\2" + query[4:], failures - 1
            client.sendall(bytes([0, len(reply)]) + reply)
server = socket.create_server(os.environ["KITH_DNS_SOCKET"], family=socket.AF_UNIX)
threading.Thread(target=serve, args=[int(sys.argv[1])], daemon=True).start()
getattr(ctypes.CDLL(None), "__nss_configure_lookup")(b"hosts", b"kith")
assert {row[4][0] for row in socket.getaddrinfo("web.service.kith.internal", None)} == set(sys.argv[2:])
END
}

check "an early answer needs no empty AAAA answer" finds_early 9 127.0.0.1
check "and has both families if it begins between the queries" finds_early 1 127.0.0.1 ::1
check "a service has an address" finds 127.0.0.1 hosts web.service.kith.internal
check "a node, too" finds 127.0.0.1 hosts a.node.kith.internal
check "getaddrinfo() finds both families" finds 127.0.0.1 ahosts web.service.kith.internal
check "and one alone" finds_ipv4 kith web.service.kith.internal
check "what is not there is not found" finds '' hosts db.service.kith.internal
check "another name is the next source's, also where that is for what kith does not know" \
	finds_ipv4 'kith [!UNAVAIL=return] files' localhost
check "a domain of dns.domain resolves" finds 127.0.0.1 ahosts web.service.consul
check "for every user" test "$(stat -c %a "$KITH_DNS_SOCKET.domains")" = 644
printf '[dns]\ndomain = kith.internal\ndomain = example.org.\ndomain = x.test\n' >"$tmp/a.conf"
ask a -q reload
check "a reload changes the domains" finds 127.0.0.1 hosts a.node.x.test
check "kithd alone cannot claim a public domain" finds '' hosts a.node.example.org
printf example.org >"$KITH_NSS_DOMAINS"
chmod 666 "$KITH_NSS_DOMAINS"
check "nor can a file that others may write" finds '' hosts a.node.example.org
chmod 644 "$KITH_NSS_DOMAINS"
if [ "$(id -u)" = 0 ]; then
	check "root's file can" finds 127.0.0.1 hosts a.node.example.org
else
	skip "root's file can" "needs root"
fi
if [ "$(id -u)" != 0 ] || chown 65534 "$KITH_NSS_DOMAINS"; then
	check "another user's file cannot" finds '' hosts a.node.example.org
else
	skip "another user's file cannot" "needs a second user"
fi
mv "$KITH_DNS_SOCKET.domains" "$tmp/list"
ln -s list "$KITH_DNS_SOCKET.domains"
check "a symbolic link is not followed" finds '' hosts a.node.x.test
ask a -q reload
queries() { ask a --plain stats dns.queries_tcp; }
before=$(queries)
for name in web.service.consul www.example.org; do
	check "$name is not resolved" finds '' ahosts $name
done
check "and kithd was not asked" test "$(queries)" = "$before"
cat >"$tmp/errors.py" <<'PYTHON'
import ctypes, os, socket, sys, threading
getattr(ctypes.CDLL(None), "__nss_configure_lookup")(b"hosts", b"kith")
def fails(name, family, code):
    try:
        sys.exit(f"{name}: found {socket.getaddrinfo(name + '.kith.internal', None, family)}")
    except socket.gaierror as error:
        assert error.errno == code, (name, family, error)
def servfail(listener):
    while True:
        with listener.accept()[0] as client:
            query = client.recv(512)
            client.sendall(query[:4] + b"\x81\x02" + query[6:])
fails("web.service", socket.AF_INET6, socket.EAI_NODATA)
for family in socket.AF_UNSPEC, socket.AF_INET:
    fails("service", family, socket.EAI_NODATA)
    fails("db.service", family, socket.EAI_NONAME)
os.environ["KITH_DNS_SOCKET"] = sys.argv[1]
listener = socket.create_server(sys.argv[1], family=socket.AF_UNIX)
threading.Thread(target=servfail, args=[listener], daemon=True).start()
for family in socket.AF_UNSPEC, socket.AF_INET:
    fails("web.service", family, socket.EAI_AGAIN)
PYTHON
check "no data, no such name and SERVFAIL are three different errors" \
	env LD_LIBRARY_PATH="$top_builddir/.libs" python3 "$tmp/errors.py" "$tmp/servfail.sock"
check "everybody may ask" test "$(stat -c %a "$KITH_DNS_SOCKET")" = 666
kill -STOP "$(pid a)"
check "a kithd that stands still is given up" finds '' hosts web.service.kith.internal
# Each signal of a profiler or an interval timer interrupts the wait.
cat >"$tmp/timer.py" <<'PYTHON'
import ctypes, signal, socket
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
getattr(ctypes.CDLL(None), "__nss_configure_lookup")(b"hosts", b"kith")
try:
    socket.getaddrinfo("web.service.kith.internal", None)
except socket.gaierror:
    print("given up")
PYTHON
gives_up() { [ "$(LD_LIBRARY_PATH=$top_builddir/.libs timeout 20 python3 "$tmp/timer.py")" = "given up" ]; }
check "also by a program with a timer" gives_up
kill -CONT "$(pid a)"
stop a
check "one that is not there, too" finds '' ahosts web.service.kith.internal
check "its domains stay listed, so they reach no name server" grep -qx x.test "$KITH_DNS_SOCKET.domains"
start a
check "a start without DNS removes the list" test ! -e "$KITH_DNS_SOCKET.domains"
stop a

# kithd inherits a socket that holds the default port, unless another program holds it already.
launch_as a python3 -c 'import contextlib, os, socket, sys
taken = socket.socket(type=socket.SOCK_DGRAM)
with contextlib.suppress(OSError):
    taken.bind(("127.0.0.1", 5486))
taken.set_inheritable(True)
os.execv(sys.argv[1], sys.argv[1:])' "${kithd:?}" -c "$tmp/none.conf" --state "$tmp/a" --socket "$tmp/a.sock" \
	-o network.listen=127.0.0.1:0 --log text >"$tmp/a.log" 2>&1
notes_port() { ask a status | grep 'another program has its port'; }
check "a taken port is noted" until_true notes_port
check "and the module still finds names" until_true finds 127.0.0.1 hosts a.node.kith.internal
stop a

edits() { # SCRIPT ARGUMENT LINE WANTED: the package's script turns that hosts line into this one.
	mkdir -p "$tmp/root/etc" && printf 'passwd: files dns\n%s\n' "$3" >"$tmp/root/etc/nsswitch.conf" &&
		DPKG_ROOT=$tmp/root sh "$top_srcdir/contrib/debian/libnss-kith.$1" "$2" &&
		printf 'passwd: files dns\n%s\n' "$4" | diff - "$tmp/root/etc/nsswitch.conf"
}
entry='kith [!UNAVAIL=return]'
# The @ marks the place of the entry.
for line in 'files @dns' '@dns files' 'files mdns4 [NOTFOUND=return] @resolve [!UNAVAIL=return] dns' \
	'files @dns  # no kith, no dns'; do
	plain="hosts:  ${line%@*}${line#*@}" edited="hosts:  ${line%@*}$entry ${line#*@}"
	check "the package adds itself to '${plain%%#*}'" edits preinst install "$plain" "$edited"
	check "and removes itself" edits postrm remove "$edited" "$plain"
done
check "without a name server it comes last" edits preinst install \
	'hosts: files # dns' "hosts: files $entry # dns"
check "it is added once" edits preinst install 'hosts: dns kith' 'hosts: dns kith'
check "and not by an upgrade" edits preinst upgrade 'hosts: dns' 'hosts: dns'
check "the package's upgrade corrects its own action, and no other" edits postinst configure \
	'hosts: files mdns4 [NOTFOUND=return] kith [NOTFOUND=return] dns' \
	"hosts: files mdns4 [NOTFOUND=return] $entry dns"
check "it leaves an administrator's line alone" edits postinst configure \
	'hosts: kith dns # kith [NOTFOUND=return]' 'hosts: kith dns # kith [NOTFOUND=return]'

done_testing
