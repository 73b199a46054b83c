#!/bin/sh
# SPDX-License-Identifier: ISC
#
# kithd tells apart a state file that is unfinished, one that has lost entries, and one that it cannot read.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${ended=}"

cluster a
start a
until_true test -f "$tmp/a/has-services"
ask a -q register web:80
one_entry=$(wc -c <"$tmp/a/services")
ask a -q register db:81
stop a
cp -a "$tmp/a" "$tmp/sound"

reset() { rm -r "$tmp/a" && cp -a "$tmp/sound" "$tmp/a"; }
start_shows() { # NAME LOSSES SERVICES
	start a
	ask a -q wait ready --for 20s
	check "$1" test "$(ask a status --json | grep -c services_lost) $(ask a -qp services | wc -l)" = "$2 $3"
	stop a
	reset
}

printf '\100\000abcdhalf' >>"$tmp/a/services"
start_shows "an unfinished append is no loss" 0 2
truncate -s +200 "$tmp/a/services"
start_shows "nor are the zeros of a power cut" 0 2
printf '\004\000abcdfull' >>"$tmp/a/services"
start_shows "a complete entry with a wrong checksum is a loss" 1 2
truncate -s -1 "$tmp/a/services"
start_shows "so is a cut within a stored entry" 1 1
truncate -s "$one_entry" "$tmp/a/services"
start_shows "a cut between two entries" 1 1
head -n 1 "$tmp/sound/services" >"$tmp/a/services"
start_shows "and a cut to the first line" 1 0

# An older release raises the epoch, leaves the mark alone, and writes no count.
start a
ask a -q wait ready --for 20s
stop a
cp "$tmp/sound/has-services" "$tmp/a"
head -n 1 "$tmp/sound/services" >"$tmp/a/services"
start_shows "the empty file of an older release is no loss" 0 0

# A link to itself cannot be opened, even by root.
for files in services has-services kept admitted names retries 'epoch epoch.old'; do
	for file in $files; do
		rm -f "$tmp/a/$file"
		ln -s "$file" "$tmp/a/$file"
	done
	launch a
	end_of a
	check "an unreadable $file prevents the start" test "$ended" -eq 71
	launch a --check
	end_of a
	check "and fails the check" test "$ended" -eq 71
	check "and stays in place" test -L "$tmp/a/$file" -a ! -L "$tmp/a/services.damaged"
	reset
done
check "no message advises a new identity" test "$(grep -c 'new identity' "$tmp/a.log")" -eq 0

done_testing
