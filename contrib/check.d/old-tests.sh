#!/bin/sh
# SPDX-License-Identifier: ISC
#
# old-tests.sh [SCRIPT...]: runs the last release's unchanged scripts of tests/cli, tests/daemon and tests/api
# against this build, or only the named ones. They notice a change that was made together with its test.
# old-tests.expected lists the failures that are intended.

. "${top_srcdir:?}/contrib/dist/previous.sh"
top=$top_srcdir
old=$top/build-check-old-tests

list_scripts() {
	for folder in tests/daemon tests/cli tests/api; do
		awk -v folder=$folder '/^[^\t]/ { is_tier = $1 ~ /_scripts$/ }
			is_tier { for (i = 1; i <= NF; i++) if (sub(/^%D%/, folder, $i)) print $i }' \
			"$old/$folder/local.mk"
	done
}

rm -rf "$old" && unpack_previous "$old" || exit 99
cd "${top_builddir:?}" || exit 99
make -s -j"${jobs:?}" tests/api/model tests/api/views tests/api/router tests/support/crowd || exit 99
only=$*
scripts=${only:-$(list_scripts)}

# The environment and the driver are those of make check.
export top_srcdir="$old" CC="${CC:-cc}" CXX="${CXX:-c++}" NM=nm OBJDUMP=objdump READELF=readelf SANITIZER=''
# shellcheck disable=SC2016 # the inner shell expands them
echo "$scripts" | xargs -n 1 -P $((3 * jobs)) sh -c '
	script=$top_srcdir/$1
	case $1 in *.py) shell="python3 -B" ;; *) shell=sh ;; esac
	sh "$0/tests/support/timed.sh" "$0/build-aux/tap-driver.sh" --test-name "$1" \
		--log-file "$script.log" --trs-file "$script.trs" -- $shell "$script" >"$script.results"' "$top" ||
	exit 99
echo "# the output of each script is in ${old#"$top/"}/SCRIPT.log"
cat "$old"/tests/*/*.results |
	awk -v only="$only" -f "$top/contrib/dist/expected.awk" "$top/contrib/check.d/old-tests.expected" -
