#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Configuration files as people and editors write them.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kith:?}" "${kithd:?}" "${out=}"

cluster a
dir="$tmp/etc [prod]"
conf=$dir/kith.conf
mkdir -p "$dir/conf.d"

write() { printf '%b\n' "$1" >"$conf"; }
validate() { run --check -c "$conf" --state "$tmp/a" -o network.listen=127.0.0.1; }
# reads NAME TEXT SETTINGS: the files yield these settings, joined by '|'.
reads() {
	write "$2"
	got=$("$kithd" --print-config -c "$conf" --state "$tmp/a" -o network.listen=127.0.0.1 \
		2>"$tmp/err" | sed -n 's/ * ; [^;]*\.conf:[0-9]*$//p' | paste -sd '|')
	check "$1" test "$got" = "$3"
	[ "$got" = "$3" ] || diag "$got $(cat "$tmp/err")"
}
warns() { check "  with a warning" grep -q "$1" "$tmp/err"; }
is_quiet() { check "  without a warning" test ! -s "$tmp/err"; }
refuses() { # NAME TEXT MESSAGE
	write "$2"
	validate
	claim_exit "$1" 78 "$3"
	check "  in one line" test "$(printf '%s\n' "$out" | wc -l)" -eq 1
}

reads "keys in capitals" '[service.a]\nPORT = 1\nMeta.Env = x\n[failover.f]\n  TRY = a\n  Try = b' \
	'port = 1|meta.Env = x|try = a|try = b'
reads "a failover entry loses its last dot" '[failover.f]\ntry = pay. zone=EU' 'try = pay zone=EU'
is_quiet
for entry in pay:443 pay.service.kith.internal 'pay-*' 'pay zone=eu_1'; do
	reads "the entry $entry is kept" "[failover.f]\ntry = $entry" "try = $entry"
	warns 'kith.conf:2: warning: failover.f.try'
done

web='[service.web]\n'
exec="[checks]\nexec = yes\n${web}check.exec ="
reads "' ;' ends a command" "$exec cd / ; false" 'exec = yes|check.exec = cd /'
warns "kith.conf:4: warning: .*rest of the line does not run.*remove the blank before each ';'"
validate
claim_exit "--check prints the warning" 0 'kith.conf:4: warning'
reads "a command keeps its quotes" "$exec '/bin/true'" "exec = yes|check.exec = '/bin/true'"
is_quiet
reads "also around arguments" "$exec 'test -f ok'" "exec = yes|check.exec = 'test -f ok'"
warns 'remove the quotes'
write "$exec echo $(printf '%04078d' 0)"
validate
claim_exit "a command may fill a line of 4096 bytes" 0
write "[node]\ntag = a=$(printf '%0400d' 0)"
validate
claim_exit "one node tag may be long" 0

reads "indented settings" "$web  tag = a\n  b ; c\n  port = 80\n  [log]\n\tlevel = debug" \
	'level = debug|port = 80|tag = a|tag = b'
is_quiet
reads "indented settings without blanks" "$web  tag=a\n  port=80" 'port = 80|tag = a'
reads "node tags named like settings" '[node]\n tag = a=b\n zone=eu' 'tag = a=b|tag = zone=eu'
is_quiet
reads "service tags named like settings" "${web}tag = a\n  weight=5" 'tag = a|tag = weight=5'
warns 'kith.conf:3: .*further value'
reads "a misspelled indented setting" "$web tag = a\n prot = 80" 'tag = a|tag = prot = 80'
warns 'kith.conf:3: .*further value'
reads "an IPv6 address is not a header" '[cluster]\nseed = ::1\n [::1]:9' 'seed = ::1|seed = [::1]:9'

reads "paired quotes come off" "${web}port = '80'\ntag = \"a # b\"\ntag = 'c' 'd'\ntag = '\"e\"'" \
	"port = 80|tag = a # b|tag = 'c' 'd'|tag = '\"e\"'"
is_quiet
reads "'#' stays in a value" "${web}tag = v2 # March" 'tag = v2 # March'
warns "kith.conf:2: .*'#'"
write "${web}tag =\0302\0240a"
validate
claim_exit "a no-break space causes a warning" 0 'kith.conf:2: warning' 'no-break space'
for text in '[log]\nlevel =\0302\0240info' '[dns]\nttl = 5s\0302\0240' "${web}port = 80\0302\0240" \
	'[log]\nlevel\0302\0240= info' "${web}port\0302\0240= 80"; do
	write "$text"
	validate
	claim_exit "an error names a no-break space" 78 'kith.conf:2' 'no-break space'
done
reads "keywords in other spellings" \
	"[log]\nlevel = WARN\n[checks]\nexec = On\n[dns]\nonly-passing = 0\n${web}check.initial = Passing" \
	'only-passing = no|exec = yes|level = warning|check.initial = passing'

refuses "'#' behind a number" "${web}port = 8080  # main" "'#' does not start a comment"
refuses "'#' behind a check target" "${web}check.tcp = 80 # main" "'#' does not start a comment"
refuses "UTF-16" '\0377\0376[\0a\0]\0\n\0b\0' UTF-16
refuses "too many services" "$(seq -f '[service.s%g]|port = 1' 1000 | tr '|' '\n')" 'more than 512'
refuses "too many tags" "$web$(seq -f 'tag = t%g' 100)" 'use at most 64'
refuses "too many meta keys" "$web$(seq -f 'meta.k%g = v' 100)" 'use at most 64'
refuses "a long URL" "${web}check.http = http://localhost/$(printf '%02040d' 0)" 'at most 2048 bytes'
refuses "a large file" "$(seq -f '# %g' 12000)" '64 KiB'

write "$web tag = a\n  weight = heavy"
validate
claim_exit "a bad setting below a list is no further value" 78 \
	"kith.conf:3: service.web.weight: 'heavy' is not a whole number"
claim_exit "  and the error names the cure" 78 'quote the whole line if it is a further value of tag'
reads "  which works" "$web tag = a\n  'weight = heavy'" 'tag = a|tag = weight = heavy'

first="${web}id = one\nport = 1"
drop_in() { printf '%b\n' "$web$2" >"$dir/conf.d/$1.conf"; }
drop_in 1 'port = 2'
reads "a drop-in without an id overrides" "$first" 'id = one|port = 2'
drop_in 1 'id = two'
reads "an id alone renames" "$first" 'id = two|port = 1'
warns '1.conf:1: .*renames'
drop_in 1 'port = 2\nid = two'
reads "an id and a port add an instance" "$first" 'id = one|port = 1|id = two|port = 2'
drop_in 2 'port = 3\nid = "one"'
reads "a known id selects its instance" "$first" 'id = one|port = 3|id = two|port = 2'
is_quiet
ln -s moved "$dir/conf.d/gone.conf"

write '[service.db. ]\n tag = a\n port = 5'
start a -c "$conf"
check "the start logs a dangling link" until_true logged a "config\.warning.*gone.conf.*'moved'"
check "both instances are registered" ask a wait 'service web>=2' --for 20s
check "a configured name is trimmed" ask a wait 'service db>=1' --for 20s
ask a -q register 'api. ' --port 1
check "a registered name is trimmed" ask a wait 'service api>=1' --for 20s
check "and deregistered as it was spelled" ask a deregister 'api. '
write '[service.db]\n tag = a\n port = x'
ask a reload >/dev/null 2>&1
check "a reload refuses a bad indented setting" until_true logged a 'reload-failed.*kith.conf:3'
write '[service.db]\ntag = a # b'
ask a -q reload
check "a reload logs warnings" until_true logged a 'config\.warning.*kith.conf:2'
stop a QUIT

done_testing
