#!/bin/sh
# SPDX-License-Identifier: ISC
#
# make check starts each test through isolated.sh, which gives it a network and changes nothing else.

. "${top_srcdir:?}/tests/support/tap.sh"

isolated() { sh "$top_srcdir/tests/support/isolated.sh" "$@"; }
ends_with() { isolated sh -c "exit $1"; [ $? -eq "$1" ]; }

check "the exit status is the command's" ends_with 7
check "the user stays the same" test "$(isolated id -u)" = "$(id -u)"
check "the capabilities stay the same" \
	test "$(isolated grep CapEff /proc/self/status)" = "$(grep CapEff /proc/self/status)"

if unshare --net --map-root-user ip link set lo up 2>/dev/null; then
	check "this test has only loopback, which is up" \
		test "$(ip -brief link show up | cut -d ' ' -f 1)" = lo
	check "another test has another network" \
		test "$(isolated readlink /proc/self/ns/net)" != "$(readlink /proc/self/ns/net)"
else
	skip "each test has a network of its own" "this machine allows no namespaces"
fi
done_testing
