#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Builds each release from git, then upgrades a cluster of it host by host and goes back
# (tests/lab/long_upgrade.py), and runs one of its daemons through three certificate lifetimes.
# Runs its client programs with the new library, and the new library with its kithd.
# Upgrades a dual-stack cluster of 1.3.0 under requests (tests/lab/long_upgrade_families.py).
# Upgrades clusters of 1.3.0 and 1.4.0 under etcd and proxies (tests/lab/long_upgrade_clients.py).
# Then tries the newer features beside members of the first release.

: "${top_srcdir:?}" "${top_builddir:?}" "${jobs:?}"
lab=$top_srcdir/tests/lab
status=0
make -C "$top_builddir" tests/lab/switch tests/api/model || exit 99

use_release() { # COMMIT
	old=$top_srcdir/build-check-$1
	sh "$top_srcdir/contrib/dist/build-release.sh" "$1" "$old" || exit 99
	export OLD_KITH="$old/kith" OLD_KITHD="$old/kithd" KITHD_OLD="$old/kithd"
}

use_release c3f4bc84
python3 -B "$lab/long_upgrade_clients.py" client_first ipv4_web_client_first ipv4_web_client_last \
	named_web_client_first || status=1
use_release 93c9a7f5
python3 -B "$lab/long_upgrade_clients.py" client_first client_last ipv4_etcd || status=1

for release in 447b623a 48291781 c3f4bc84 93c9a7f5 bddccc9a 10ec76e9 6c15f197 30756b4 d834cd7; do
	use_release $release
	python3 -B "$lab/long_upgrade.py" || status=1
	[ $release != 93c9a7f5 ] || python3 -B "$lab/long_upgrade_families.py" || status=1
	python3 -B "$top_srcdir/tests/daemon/long_renewal.py" || status=1
	CXX=${CXX:-c++} top_srcdir=$old sh "$old/tests/daemon/client.sh" || status=1
	MODEL_OLD_KITHD=1 KITHD=$old/kithd sh "$top_srcdir/tests/daemon/views.sh" || status=1
	[ $release != 447b623a ] || python3 -B "$top_srcdir/tests/daemon/hubs.py" older_member || status=1
	[ $release != bddccc9a ] || python3 -B "$top_srcdir/tests/daemon/rotation.py" older_member || status=1
	case $release in 447b623a | 48291781 | c3f4bc84 | 93c9a7f5 | bddccc9a) continue ;; esac # pools came with 1.2.0
	python3 -B "$top_srcdir/tests/daemon/pools.py" older_member || status=1
done
python3 -B "$lab/case_failover.py" || status=1
python3 -B "$lab/long_incidents.py" old_member rehearsal || status=1
python3 -B "$lab/long_mixed_events.py" || status=1
exit $status
