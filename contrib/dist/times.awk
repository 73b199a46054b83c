# SPDX-License-Identifier: ISC
#
# awk -f times.awk LOG...: prints "SECONDS s  TEST (STEP)" for each line of tests/support/timed.sh in the
# logs of contrib/check. The step tells a run under the sanitizers from an optimised one.

/^TIME: / {
	step = FILENAME
	gsub(/.*\/|\.log$/, "", step)
	printf "%9s s  %s (%s)\n", $3, $2, step
}
