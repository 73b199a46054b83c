# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Fresh Debian hosts in namespaces, for the long tests that install kith. Needs root.
#
#	new_host NAME [FROM]     copies a root from debootstrap, or that of another host
#	new_debian NAME SUITE    makes a root of another release
#	prepare NAME SCRIPT      runs a script there with this machine's network, for apt
#	boot NAME N COMMAND...   starts its process 1, at 192.0.2.N and 2001:db8::N on a private network
#	on NAME SCRIPT           runs a script on a booted host; the first failure ends it
#	halt NAME SIGNAL         signals process 1, and returns its exit status
#
# A booted host also has a second card, which leads to no peer.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${tap_failed:?}"

# As process 1 of a namespace, the test leaves no process and no mount behind.
if [ $$ -ne 1 ]; then
	if ! unshare --mount --pid --net --fork true 2>/dev/null; then
		skip "kith installs on a fresh Debian" "this needs root and namespaces"
		done_testing
		exit
	fi
	exec unshare --mount-proc --pid --kill-child sh "$0" "$@"
fi

umask 022
cache=$top_srcdir/build-check-debian
enter=$top_srcdir/tests/install/enter.sh
mkdir -p "$cache" && work=$(mktemp -d "$cache/hosts.XXXXXX") || exit 99
cgroup=$(findmnt -fn -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/kith-${work##*/}

at_end() {
	for file in "$work"/*.pid; do
		[ ! -e "$file" ] || halt "$(basename "$file" .pid)" KILL
	done
	[ "$tap_failed" -eq 0 ] || diag "$(tail -n 10 "$work"/*.log)"
	[ ! -d "$cgroup" ] || find "$cgroup" -depth -type d -exec rmdir {} +
	umount "$work"/*.net
	rm -rf --one-file-system "$work"
}
trap at_end EXIT
trap 'exit 1' HUP INT TERM

# need NAME COMMAND...: a check that the rest of the test depends on.
need() {
	failed_before=$tap_failed
	check "$@"
	[ "$tap_failed" -ne "$failed_before" ] || return 0
	done_testing
	exit 1
}

until_true() {
	deadline_s=$(($(date +%s) + 120))
	until "$@" >/dev/null 2>&1; do
		[ "$(date +%s)" -lt $deadline_s ] || { "$@"; return; }
		sleep 0.5
	done
}

# bootstrap DIRECTORY [SUITE]: the mirror, any proxy and the default suite are those of this machine's apt.
bootstrap() {
	own_suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $own_suite" |
		head -n 1)
	eval "$(apt-config shell http_proxy Acquire::http::Proxy)"
	http_proxy=${http_proxy-} unshare --mount debootstrap --variant=minbase "${2-$own_suite}" \
		"$work/base" "${mirror:?apt knows no Debian mirror: run apt-get update}" || return
	[ -z "${http_proxy-}" ] || echo "Acquire::http::Proxy \"$http_proxy\";" >"$work/base/etc/apt/apt.conf"
	# An installed Debian has this archive too, and Debian 12 has clang-22 only there.
	apt-get indextargets --format "deb \$(REPO_URI) ${2-$own_suite}-security main" 'Origin: Debian' \
		"Codename: $own_suite-security" | head -n 1 >>"$work/base/etc/apt/sources.list"
	echo force-unsafe-io >"$work/base/etc/dpkg/dpkg.cfg.d/fast"
	printf '127.0.0.1 localhost\n::1 localhost\n' >"$work/base/etc/hosts"
	prepare base 'apt-get clean' && mv -T "$work/base" "$cache/$1"
}

new_debian() {
	[ -d "$cache/$2" ] || need "debootstrap makes a bare $2" bootstrap "$2" "$2"
	new_host "$1" "../$2"
}

new_host() { cp -a "$work/${2-../base}" "$work/$1" && echo "$1" >"$work/$1/etc/hostname"; }
prepare() { sh "$enter" "$work/$1" sh -exc "$2" </dev/null; }
init_of() { pgrep -P "$(cat "$work/$1.pid")"; }

# Until enter.sh has replaced itself, the host still has this machine's files, and `on` would change those.
is_up() {
	init=$(init_of "$1") && program=$(cat "/proc/$init/comm") && [ "$program" != sh ] &&
		[ "$(stat -Lc %d:%i "/proc/$init/root")" = "$(stat -c %d:%i "$work/$1")" ]
}

new_network() { touch "$work/$1.net" && unshare --net="$work/$1.net" ip link set lo up; }
ip_in() { # NETWORK COMMAND...
	network=$work/$1.net
	shift
	printf '%s\n' "$@" | nsenter --net="$network" ip -batch -
}

boot() {
	name=$1 number=$2
	shift 2
	if [ ! -e "$work/$name.net" ]; then
		new_network "$name"
		ip_in switch "link add port$number type veth peer name eth0 netns $work/$name.net" \
			"link set port$number master switch up"
		ip_in "$name" "addr add 192.0.2.$number/24 dev eth0" "link set eth0 up" "route add default dev eth0" \
			"addr add 2001:db8::$number/64 dev eth0 nodad" "route add ::/0 dev eth0"
		ip_in switch "link add spare$number up type veth peer name eth1 netns $work/$name.net"
		ip_in "$name" "addr add 10.0.2.$number/24 dev eth1" "addr add fd02::$number/64 dev eth1 nodad" \
			"link set eth1 up"
	fi
	echo 'nameserver 127.0.0.1' >"$work/$name/etc/resolv.conf"
	(
		# systemd manages the cgroup that it starts in, so it gets one of its own.
		if [ "$1" = /lib/systemd/systemd ]; then
			mkdir -p "$cgroup/$name" && echo 0 >"$cgroup/$name/cgroup.procs" || exit
		fi
		exec nsenter --net="$work/$name.net" sh "$enter" "$work/$name" "$@"
	) >"$work/$name.log" 2>&1 </dev/null &
	echo $! >"$work/$name.pid"
	need "$name boots" until_true is_up "$name"
}

on() {
	nsenter --all --target "$(init_of "$1")" /usr/bin/env -i -C /root HOME=/root LC_ALL=C \
		DEBIAN_FRONTEND=noninteractive PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin \
		sh -exc 'not() { ! "$@"; }; '"$2" </dev/null
}

halt() {
	kill "-$2" "$(init_of "$1")"
	pid=$(cat "$work/$1.pid")
	rm "$work/$1.pid"
	wait "$pid" 2>/dev/null
	while [ -e "/proc/$pid" ]; do sleep 0.1; done # a host that a subshell booted is no child
}

new_network switch && ip_in switch "link add switch type bridge" "link set switch up" || exit 99
[ -d "$cache/base" ] || need "debootstrap makes a bare Debian" bootstrap base
