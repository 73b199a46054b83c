#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs LAPTOPS AND CLOUD HOSTS of kith-networks(7) as printed, with the packages under systemd and
# ssh. The servers are behind one-to-one NAT, and each laptop has a NAT of its own. The page then
# replaces both hubs. After a laptop's start, the script only observes it, and cuts its power once.
# Last, the recipe for port 443 lets a laptop work behind a router that passes nothing else.
#
# It takes the packages of deb-build.sh if that has run.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${cache:?}" "${work:?}" "${tap_failed:?}"

# behind HOST OUTER INNER_PREFIX NUMBER RULES: gives the host a router at the address OUTER.
behind() {
	router=$1-router port=to-$1
	new_network "$1" && new_network "$router" || return
	ip_in switch "link add $port type veth peer name wan netns $work/$router.net" \
		"link set $port master switch up"
	ip_in "$router" "addr add $2/24 dev wan" "link set wan up" \
		"route replace 192.0.2.0/24 dev wan" "route replace 198.51.100.0/24 dev wan" \
		"link add lan up type veth peer name eth0 netns $work/$1.net" "addr add $3.254/24 dev lan"
	ip_in "$1" "addr add $3.$4/24 dev eth0" "link set eth0 up" "route add default via $3.254"
	nsenter --net="$work/$router.net" sysctl -qw net.ipv4.ip_forward=1 &&
		printf 'table ip nat {\n%s\n}\n' "$5" | nsenter --net="$work/$router.net" nft -f -
}

cloud_host() { # HOST OUTER INNER_PREFIX
	behind "$1" "$2" "$3" 5 "
		chain inward { type nat hook prerouting priority -100; iifname wan dnat to $3.5; }
		chain outward { type nat hook postrouting priority 100; oifname wan masquerade; }"
}

laptop() { # HOST OUTER NUMBER
	behind "$1" "$2" 192.168.1 "$3" '
		chain outward { type nat hook postrouting priority 100; oifname wan masquerade; }
		chain input { type filter hook input priority 0; iifname wan meta l4proto { tcp, udp } drop; }'
}

# bob repeats ann's steps up to the start. The page's later commands on a laptop only show results.
example() { # HOST COMMAND
	case $1:$2 in
	ann:scp* | ann:kith\ join* | ann:systemctl*)
		need "bob: $2" on bob "$(echo "$2" | sed s/ann/bob/)"
		;;
	ann:* | bob:*) return ;;
	admin:kith\ authority\ seeds*) set -- "$1" "$2 2>seeds.out" ;;
	east-1:kith\ status*)
		timed "the laptops use the first hubs" both_use 1
		set -- "$1" "timeout 60 sh -c 'until $2; do sleep 1; done'" # a reader types more slowly
		;;
	admin:kith\ revoke\ east-1*) check "the former hubs may stop" on admin 'grep "may stop now" seeds.out' ;;
	esac
	need "$1: $(printf %s "$2" | tr -s '\\\n ' ' ')" on "$1" "$2"
}

uses() { # LAPTOP NUMBER_OF_BOTH_HUBS
	on "$1" "kith status && kith -p members state=alive | grep -c -E '(east|west)-$2' | grep -x 2 &&
		seeds=\$(kith status -v | grep -oE '(192.0.2|198.51.100).[12]:5484' | sort -u | xargs) &&
		test \"\$seeds\" = '192.0.2.$2:5484 198.51.100.$2:5484'"
}
both_use() { uses ann "$@" && uses bob "$@"; }

timed() { # CLAIM COMMAND...
	claim=$1 began_ms=$(date +%s%3N)
	shift
	need "$claim" until_true "$@"
	diag "that took $(($(date +%s%3N) - began_ms)) ms"
}

save_journals() {
	for journal in "$work"/*/var/log/journal; do
		journalctl -q -D "$journal" -u kithd -n 9 >>"${journal%/var/log/journal}.log"
	done
}
trap '[ "$tap_failed" -eq 0 ] || save_journals; at_end' EXIT

need "this machine has nft (Debian: nftables)" command -v nft
[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"
new_host image
cp "$cache"/packages/*.deb "$work/image/root"
printf '%s\n' '192.0.2.1 east-1' '192.0.2.2 east-2' '198.51.100.1 west-1' '198.51.100.2 west-2' \
	'192.0.2.99 admin' >>"$work/image/etc/hosts"
# policy-rc.d keeps apt from starting services here.
need "the image gets systemd, ssh and kith" prepare image '
	cd /root; printf "APT::Get::Assume-Yes true;\nAPT::Install-Recommends false;\n" >/etc/apt/apt.conf.d/yes
	printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
	apt-get install systemd openssh-server ./*.deb; rm /usr/sbin/policy-rc.d; : >/etc/machine-id
	ssh-keygen -qt ed25519 -N "" -f .ssh/id_ed25519; cp .ssh/id_ed25519.pub .ssh/authorized_keys
	echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts'

for number in 1 2; do
	need "east-$number gets its NAT" cloud_host east-$number 192.0.2.$number 10.0.$number
	need "west-$number gets its NAT" cloud_host west-$number 198.51.100.$number 10.1.$number
done
need "ann gets its NAT" laptop ann 192.0.2.101 20
need "bob gets its NAT" laptop bob 192.0.2.102 31
hosts='east-1 east-2 west-1 west-2 ann bob admin'
for host in $hosts; do
	new_host "$host" image
	boot "$host" 99 /lib/systemd/systemd # only admin has no network yet, and takes this number
done
for host in $hosts; do need "$host runs sshd" until_true on "$host" 'systemctl is-active ssh'; done

for section in 'LAPTOPS AND CLOUD HOSTS' 'OPERATING A PARTIAL MESH'; do
	steps=$(python3 -B "$top_srcdir/tests/support/examples.py" "$top_srcdir/man/kith-networks.7" "$section")
	eval "$steps"
done

timed "the laptops use the new hubs" both_use 2
for host in east-1 west-1 ann; do halt $host KILL; done
boot ann 99 /lib/systemd/systemd
timed "also after a power cut" both_use 2
timed "all members are healthy" on east-2 'kith status --all | grep "^healthy: 4 of 4"'
check "no laptop has a setting" test -z "$(find "$work/ann/etc/kith/conf.d" "$work/bob/etc/kith/conf.d" -type f)"

recipes=$top_srcdir/contrib/networks/README.md
eval "$(python3 -B "$top_srcdir/tests/support/examples.py" "$recipes" 'Only port 443 is open')"
need "ann's router lets only TCP port 443 out" nsenter --net="$work/ann-router.net" nft 'table ip guests {
	chain forward { type filter hook forward priority 0; policy drop; tcp dport 443 accept; tcp sport 443 accept; }; }'
timed "ann reaches a hub at port 443" on ann 'kith members name=east-2 | grep direct,tcp'
timed "and the other hub lists it as alive" on west-2 'kith -p members name=ann state=alive | grep relayed'
done_testing
