#!/bin/sh
# SPDX-License-Identifier: ISC
#
# kith status --all shows on one host what is wrong on the others.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${out:=}" "${code:=}"

survey() { out=$(ask a status --all "$@" 2>&1); code=$?; }
has_row() { ask a status --all --plain | tr '\t' ' ' | grep -E "$1"; }
reports() { ask "$1" status | grep -F "[$2]"; }
is_silent_or_failed() { has_row "^(silent|failed) $1 "; }

cluster a b c
: >"$tmp/c.conf"
start a
start b -o "cluster.seed=$(addr a)"
start c -o "cluster.seed=$(addr a)" -c "$tmp/c.conf"
for name in a b c; do
	until_true ask $name wait 'members>=3' && until_true ask $name status
done
survey
claim_exit "equal members share a row" 0 "healthy: 3 of 3" " a b c"
out=$(ask a members --json)
claim_exit "the member list has the issuers" 0 '"issuer"'

mkdir -p "$tmp/b/retries/x"
ask b --idempotency-key one register web --port 80 >/dev/null 2>&1
check "a failed write of the keys is logged" until_true logged b 'file\.failed.*retries'
printf '[timing]\nprofile = wan\n' >"$tmp/c.conf"
ask c -q reload
check "a host reports its pending setting" reports c restart_needed
check "the asking host itself is healthy" ask a status
survey
claim_exit "it shows the problems of the others" 1 "degraded: b reported a problem; 2 of 3" \
	"problems: disk_failing" "needs restart: timing.profile"
survey --json
claim_exit "also as JSON" 1 '"pending_settings"' '"disk_failing"'
rm -r "$tmp/b/retries"
check "the write is repeated by itself" until_true logged b 'file\.written.*retries'

stop c KILL
check "a crashed member is named" is_silent_or_failed c
start c -o "cluster.seed=$(addr a)" -c "$tmp/c.conf"
for name in c b a; do
	until_true ask $name wait 'members>=3' && until_true ask $name status
done
check "the restart applies the setting" has_row '^healthy c .* wan .* -$'
survey
claim_exit "mixed profiles are a note" 0 "healthy: 3 of 3" "timing.profile differs"

done_testing
