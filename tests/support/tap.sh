# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# TAP for shell tests. Source it, call ok/not_ok/check/skip once per claim, end with done_testing,
# which prints the plan and is the exit status.
#
#	. "$top_srcdir/tests/support/tap.sh"
#	check "the map names what the header declares" cmp a b
#	done_testing

tap_count=0
tap_failed=0

ok() {
	tap_count=$((tap_count + 1))
	echo "ok $tap_count - $*"
}

not_ok() {
	tap_count=$((tap_count + 1))
	tap_failed=$((tap_failed + 1))
	echo "not ok $tap_count - $*"
}

# skip NAME REASON: a claim that cannot be tried here, and why. Begin the reason with "by design: " if no
# machine could try it in this build. In CI, contrib/check counts every other skip as a failure.
skip() {
	tap_count=$((tap_count + 1))
	echo "ok $tap_count - $1 # SKIP $2"
}

# has_tools NAME PROGRAM...: succeeds if all are on the PATH, and otherwise skips the claim.
has_tools() {
	tap_name=$1
	: "${2:?name the claim, and then its programs}"
	shift
	for tap_tool; do
		command -v "$tap_tool" >/dev/null && continue
		skip "$tap_name" "$tap_tool is missing"
		return 1
	done
}

# needs_tools NAME PROGRAM...: the same, but it ends the test.
needs_tools() {
	has_tools "$@" && return
	done_testing
	exit
}

# has_version NAME PROGRAM VERSION: like has_tools, for a version that begins with VERSION.
has_version() {
	has_tools "$1" "$2" || return
	tap_version=$("$2" --version | grep -oE '[0-9]+\.[0-9.]+' | head -n 1)
	case $tap_version in "$3" | "$3".*) return 0 ;; esac
	skip "$1" "$2 $3 is missing: this is version $tap_version"
	return 1
}

# check NAME COMMAND...: the claim holds if the command succeeds; its output follows a failure.
check() {
	tap_name=$1
	shift
	if tap_out=$("$@" 2>&1); then
		ok "$tap_name"
	else
		not_ok "$tap_name"
		diag "$tap_out"
	fi
	case $tap_out in *SKIP*) tap_repeat_skips ;; esac
}

# The command of a claim may be a test itself, whose skips must not vanish with its output.
tap_repeat_skips() {
	while read -r tap_line; do
		case $tap_line in
		ok*' # SKIP '* | 1..0' # SKIP '* | SKIP:*' # SKIP '*)
			skip "$tap_name: ${tap_line% # SKIP *}" "${tap_line#* # SKIP }"
			;;
		SKIP:*) skip "$tap_name: ${tap_line%% - *}" "${tap_line#* - }" ;;
		esac
	done <<-END
		$tap_out
	END
}

# none_exists PATH...: fails, and names the path, if any of them exists.
none_exists() {
	for tap_path; do
		[ -e "$tap_path" ] || [ -L "$tap_path" ] || continue
		echo "$tap_path exists"
		return 1
	done
}

diag() {
	printf '%s\n' "$*" | sed 's/^/# /'
}

done_testing() {
	echo "1..$tap_count"
	[ "$tap_count" -gt 0 ] && [ "$tap_failed" -eq 0 ]
}
