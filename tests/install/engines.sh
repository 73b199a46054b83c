# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Source it after lib.sh. It boots members from the packages, under systemd and beside a container engine.
# Their image is BusyBox under the name nginx, so no registry is asked.

: "${cache:?}" "${work:?}" "${top_srcdir:?}"
page=$top_srcdir/man/kith-containers.7
[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"

prepare_engine() { # PACKAGE...
	new_host fresh && cp "$cache"/packages/*.deb "$work/fresh/root" && mkdir "$work/fresh/root/image" &&
		cp "$top_srcdir/tests/install/replica" "$work/fresh/root/image" && prepare fresh '
		cd /root; printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
		apt-get install -y --no-install-recommends systemd dbus iproute2 iptables busybox-static curl '"$*"' \
			./kithd_*.deb ./kith_*.deb ./libkith0_*.deb
		rm /usr/sbin/policy-rc.d; : >/etc/machine-id; cp /bin/busybox image'
}

# The first host founds the cluster. An engine sets up its bridges, and so needs the network's settings.
start_members() { # NAME...
	number=10
	for member; do
		new_host "$member" fresh
		WITH_LAB=yes boot "$member" $((number += 1)) /lib/systemd/systemd
		until_true on "$member" 'systemctl is-active multi-user.target' || return
		if [ "$member" = "$1" ]; then
			on "$1" 'kith init prod --seed 192.0.2.11'
		else
			on "$1" "kith admit $member" >"$work/$member/root/join" && on "$member" 'kith join join'
		fi && on "$member" 'systemctl start kithd; kith wait ready' || return
	done
}

# follow HOST SECTION: runs the commands of a section of the page in one shell.
follow() {
	example() { printf '%s\n' "$2"; }
	on "$1" "$(eval "$(python3 -B "$top_srcdir/tests/support/examples.py" "$page" "$2")" | sed "s/web-1/$1/")"
}
# shown PATTERN: prints the page's display from the line that matches.
shown() { sed -n "/$1/,/^\.Ed/p" "$page" | sed '$d'; }
