# SPDX-License-Identifier: ISC
#
# awk [-v only='SCRIPT...'] -f expected.awk LIST RESULTS: copies the result lines of make check, and turns
# each failure that LIST expects into an XFAIL. A line of LIST is "SCRIPT | CLAIM | REASON". Exits with 1
# after any other failure, or if an expected one did not occur. `only` names the scripts of a partial run.
# A failure need not occur if its reason begins with "Sometimes: ".

function fail(line) {
	print line
	has_failed = 1
}

FILENAME == ARGV[1] {
	if (/^(#|$)/)
		next
	if (!/^[^ ]+ \| .+ \| [^|]+$/)
		fail("ERROR: " FILENAME " - line " FNR " is not SCRIPT | CLAIM | REASON")
	else if (match($0, / \| [^|]+$/) && (only == "" || index(" " only " ", " " $1 " ")))
		reasons[substr($0, 1, RSTART - 1)] = substr($0, RSTART + 3)
	next
}

/^(FAIL|XPASS|ERROR): / {
	claim = substr($0, index($0, " - ") + 3)
	key = $2 " | " claim
	if (key in reasons) {
		print "XFAIL: " $2 " - " claim " # " reasons[key]
		occurred[key] = may_exit_1[$2] = 1
	} else if (claim != "exited with status 1" || !($2 in may_exit_1)) {
		fail($0)
	}
	next
}

/^PASS: / { has_passed = 1 }
{ print }

END {
	for (key in reasons)
		if (!(key in occurred) && reasons[key] !~ /^Sometimes: /)
			fail("XPASS: " key " - did not fail: remove it from " ARGV[1])
	if (!has_passed)
		fail("ERROR: no claim passed")
	exit has_failed
}
