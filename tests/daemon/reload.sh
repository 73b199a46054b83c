#!/bin/sh
# SPDX-License-Identifier: ISC
#
# A reload reports what is not in effect, and a failed part keeps what works.

. "${top_srcdir:?}/tests/daemon/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${ended=}" "${out=}"

cluster a
conf=$tmp/kith.conf
: >"$conf"
start a -c "$conf"
reload() {
	out=$(ask a reload 2>&1)
	code=$?
}

printf '[timing]\nprofile = wan\n' >"$conf"
reload
reload
claim_exit "a second reload still asks for the restart" 0 "needs restart: timing.profile"
: >"$conf"
reload
check "a change that was taken back needs none" test "$out" = reloaded

long=$(printf '%0300d' 0)
ask a -q tag set --persist "kept=$long"
printf '[node]\ntag = big=%s\n' "$long" >"$conf"
reload
claim_exit "a reload reports the persistent tags that it drops" 0 "persistent tags are not advertised"
reload
claim_exit "and so does the next" 0 "persistent tags are not advertised"
ask a -q tag unset --persist kept
reload
check "until they are unset" test "$out" = reloaded
stop a QUIT

done_testing
