#!/bin/sh
# SPDX-License-Identifier: ISC
#
# What a running kithd keeps to itself: it is nobody important, leaves no core, shows its memory to nobody, and
# holds no secret there that it is done with. Most of it takes root to look at.

. "${top_srcdir:?}/tests/support/lib.sh"

: "${tmp:?}" "${kith:?}" "${kithd:?}"

if [ "$(id -u)" -ne 0 ]; then
	skip "a running daemon is private" "it takes root to look"
	done_testing
	exit
fi
python=$(python3 -c 'import sys; print(sys.executable)') || exit 99
proc() { cat "/proc/$(pid a)/$1"; }

cluster a
chmod 711 "$tmp"
chown -R nobody "$tmp/a"
start a --socket "$tmp/run/a.sock" -v
is_alone() { "$kith" --socket "$tmp/run/a.sock" status | grep '^alone'; }
check "started by root, it serves" until_true is_alone
check "as the owner of its state" sh -c "[ \"\$(stat -c %U '$tmp/a/epoch')\" = nobody ]"
uid=$(id -u nobody)
check "for good" grep -q "^Uid:	$uid	$uid	$uid	$uid\$" "/proc/$(pid a)/status"
check "with his groups" sh -c "! grep -qw '^Groups:.*[	 ]0' /proc/$(pid a)/status"
check "without any capability" grep -q '^CapEff:	0*$' "/proc/$(pid a)/status"
check "it leaves no core" sh -c "grep -q '^Max core file size *0 *0 ' /proc/$(pid a)/limits"
check "who asks is known" until_true logged a "control\\.connect.* uid=0"
if [ -n "$SANITIZER" ]; then
	skip "its memory is its own" "by design: the address sanitizer keeps what was freed"
else
	check "its memory is its own" test "$(stat -c %u "/proc/$(pid a)/environ")" = 0
	# Each secret as bytes and as the text that it is in its file: how often it lies in memory.
	"$python" - "$(pid a)" "$tmp/a/identity" "$tmp/a/cluster.join" >"$tmp/found" <<'PYTHON'
import base64, re, sys
secrets = {}
for path in sys.argv[2:]:
    with open(path, encoding="utf-8") as file:
        for key, text in re.findall(r"^(identity|cluster-key) = (\S+)", file.read(), re.M):
            secrets[key] = base64.b64decode(text)[:32]
            secrets[key + "-text"] = text.encode()
found = dict.fromkeys(secrets, 0)
with open(f"/proc/{sys.argv[1]}/maps", encoding="utf-8") as maps, \
     open(f"/proc/{sys.argv[1]}/mem", "rb", buffering=0) as memory:
    for line in maps:
        start, end = (int(n, 16) for n in line.split()[0].split("-"))
        if " rw" not in line or "[v" in line:
            continue
        memory.seek(start)
        content = memory.read(end - start)
        for key, secret in secrets.items():
            found[key] += content.count(secret)
print(*(f"{key}={count}" for key, count in sorted(found.items())))
PYTHON
	diag "$(cat "$tmp/found")"
	# A rotation hands out the cluster key, so the node lists it as configured and as in use.
	check "only the node holds the secrets, and no text that was read remains" \
		grep -qx 'cluster-key=2 cluster-key-text=0 identity=1 identity-text=0' "$tmp/found"
fi
stop a QUIT

# Root can read these files, and the daemon's user cannot.
mkdir -m 755 "$tmp/etc" "$tmp/etc/conf.d"
printf '[http]\ntoken-file = %s\n' "$tmp/etc/token" >"$tmp/etc/kith.conf"
chmod 644 "$tmp/etc/kith.conf"
(umask 077 && echo a-long-enough-secret >"$tmp/etc/token" && echo '[service.db]' >"$tmp/etc/conf.d/db.conf")
check_as_root() { run --check -c "$tmp/etc/kith.conf" --state "$tmp/a" -o network.listen=127.0.0.1:0; }
cure() { chgrp "$(id -g nobody)" "$1" && chmod g+rX "$1"; }
check_as_root
claim_exit "the check fails on an unreadable token" 77 "token: cannot open it" "runs as user $uid"
cure "$tmp/etc/token"
check_as_root
claim_exit "and warns of an unreadable draft" 0 "db.conf: cannot open it" "chgrp $(id -g nobody) PATH"
cure "$tmp/etc/conf.d/db.conf"
check_as_root
# In a coverage build, the daemon's user cannot write the counts, and libgcov always reports that.
check "the cure works" test "${code?}:$(printf %s "${out?}" | grep -v '^profiling:')" = 0:
done_testing
