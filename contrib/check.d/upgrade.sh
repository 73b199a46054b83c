#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds each release from git, then upgrades a cluster of it host by host and goes back
# (tests/lab/long_upgrade.py), and runs one of its daemons through three certificate lifetimes.
# Runs its client programs with the new library, and the new library with its kithd.
# Upgrades a dual-stack cluster of 1.3.0 under requests (tests/lab/long_upgrade_families.py).
# Then tries the newer features beside members of the first release.

: "${top_srcdir:?}" "${top_builddir:?}" "${jobs:?}"
lab=$top_srcdir/tests/lab
status=0
make -C "$top_builddir" tests/lab/switch tests/api/model || exit 99

for release in 93c9a7f5 bddccc9a 10ec76e9 6c15f197 30756b4 d834cd7; do
	old=$top_srcdir/build-check-$release
	if ! git -C "$top_srcdir" cat-file -e "$release^{commit}"; then
		echo "commit $release is missing: use a full clone, or run git fetch --unshallow" >&2
		exit 1
	fi
	mkdir -p "$old" && git -C "$top_srcdir" archive $release | tar -x -C "$old" &&
		(cd "$old" && autoreconf -fi && ./configure -q CFLAGS=-O0 && make -s -j"$jobs" kith kithd) ||
		exit 99
	export OLD_KITH="$old/kith" OLD_KITHD="$old/kithd" KITHD_OLD="$old/kithd"
	python3 -B "$lab/long_upgrade.py" || status=1
	[ $release != 93c9a7f5 ] || python3 -B "$lab/long_upgrade_families.py" || status=1
	python3 -B "$top_srcdir/tests/daemon/long_renewal.py" || status=1
	CXX=${CXX:-c++} top_srcdir=$old sh "$old/tests/daemon/client.sh" || status=1
	MODEL_OLD_KITHD=1 KITHD=$old/kithd sh "$top_srcdir/tests/daemon/views.sh" || status=1
	[ $release != bddccc9a ] || python3 -B "$top_srcdir/tests/daemon/rotation.py" older_member || status=1
	case $release in 93c9a7f5 | bddccc9a) continue ;; esac # pools came with 1.2.0
	python3 -B "$top_srcdir/tests/daemon/pools.py" older_member || status=1
done
python3 -B "$lab/case_failover.py" || status=1
python3 -B "$lab/long_incidents.py" old_member rehearsal || status=1
python3 -B "$lab/long_mixed_events.py" || status=1
exit $status
