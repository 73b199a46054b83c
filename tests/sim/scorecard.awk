# SPDX-License-Identifier: ISC
#
# awk -f scorecard.awk RECORDED MEASURED: compares two outputs of kith-sim scorecard, and prints TAP.
#
# A figure has worsened if its new median is above the recorded worst by more than the recorded spread.
# A few seeds can understate the spread, so it counts as at least a tenth of the worst, and as at least
# half a second, half a change, 2 KB or two suspicions.

function bound(recorded, column,    runs, spread, least) {
	split(recorded, runs, "/")
	spread = runs[3] - runs[1]
	least = headings[column] ~ /_kb$|suspicions/ ? 2 : 0.5
	if (spread < runs[3] / 10)
		spread = runs[3] / 10
	return runs[3] + (spread < least ? least : spread)
}

BEGIN { columns = split("cell named_s missing_s changes sent_kb received_kb link_kb behind_s suspicions", headings) }
/^#/ { next }
FILENAME == ARGV[1] { rows[$1] = $0; next }

{
	is_known = split(rows[$1], old) == columns && NF == columns
	faults = is_known ? "" : "# the row is not recorded, or incomplete\n"
	for (i = 2; is_known && i <= columns; i++) {
		split($i, new, "/")
		if (new[2] > bound(old[i], i) + 0.001)
			faults = faults "# " headings[i] " is " $i ", and was " old[i] "\n"
	}
	printf "%s %d - %s\n%s", faults == "" ? "ok" : "not ok", ++count, $1, faults
	failed += faults != ""
}

END {
	print "1.." count + 0
	exit failed > 0 || count == 0
}
