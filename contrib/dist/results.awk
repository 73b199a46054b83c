# SPDX-License-Identifier: ISC
#
# awk [-v strict=yes] -f results.awk LOG...: sums up the logs of contrib/check, which hold TAP or the
# result lines of make check. It names every skip, prints "N passed, N failed, N skipped" last, and exits
# with 1 if a test failed. With -v details=FILE, that file follows the skips, which would hide it.
#
# A skip whose reason begins with "by design: " would happen on any machine. This machine causes every
# other skip, and `strict` counts those as failures.

function add_skip(test, claim, reason,    line) {
	sub(/^[0-9]+ *(- )?/, "", claim)
	line = test (claim == "" ? "" : ": " claim)
	if (sub(/^by design: /, "", reason))
		intended[++intended_count] = line " (" reason ")"
	else
		forced[++forced_count] = line " (" (reason == "" ? "no reason given" : reason) ")"
}

# text is "NUMBER - CLAIM # SKIP REASON", or "- REASON" if make check skipped the whole test.
function read_skip(test, text) {
	if (match(text, / *# SKIP */))
		add_skip(test, substr(text, 1, RSTART - 1), substr(text, RSTART + RLENGTH))
	else
		add_skip(test, "", substr(text, 3))
}

function print_skips(heading, lines, count,    i) {
	if (count > 0)
		print heading
	for (i = 1; i <= count; i++)
		print "   " lines[i]
}

FNR == 1 {
	step = FILENAME
	gsub(/.*\/|\.log$/, "", step)
}
/^SKIP: / { read_skip($2, substr($0, length($1 $2) + 3)); next }
/^(ok .*|1\.\.0 )# SKIP/ { read_skip(step, substr($0, length($1) + 2)); next }
/^(PASS:|XFAIL:|ok) / { passed++ }
/^(FAIL:|XPASS:|ERROR:|not ok) / { failed++ }

END {
	print_skips("Skipped by design:", intended, intended_count)
	print_skips("Skipped because of this machine" (strict ? ", which is a failure in CI:" : ":"),
		forced, forced_count)
	while (details != "" && (getline line <details) > 0)
		print "   " line
	skipped = intended_count
	if (strict)
		failed += forced_count
	else
		skipped += forced_count
	printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
	exit failed > 0
}
