#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs the two recipes of contrib/seeds/README.md as printed, with the packages under systemd.
# Avahi is real, and a script stands in for the cloud's command. Every host joins with a ticket
# whose only seed is dead.
#
# It takes the packages of deb-build.sh if that has run.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${cache:?}" "${work:?}" "${tap_failed:?}"

seeds_file=/etc/kith/conf.d/seeds.conf

example() { need "$here: $(echo "$2" | head -n 1)" on "$here" "$2"; }
follow() { # SECTION HOST...
	steps=$(python3 -B "$top_srcdir/tests/support/examples.py" "$top_srcdir/contrib/seeds/README.md" "$1")
	need "the README has commands under $1" test -n "$steps"
	shift
	for here; do
		eval "$steps"
	done
}

start() { # HOST NUMBER
	boot "$1" "$2" /lib/systemd/systemd
	need "$1 runs kithd" until_true on "$1" 'systemctl is-active kithd'
}

timed() { # CLAIM COMMAND...
	claim=$1 began_ms=$(date +%s%3N)
	shift
	need "$claim" until_true "$@"
	diag "that took $(($(date +%s%3N) - began_ms)) ms"
}

# all_meet POOL TENS: hosts 1 to 3 of the pool see each other alive, at addresses with these tens.
all_meet() {
	for n in 1 2 3; do
		on "$1-$n" "kith -p members state=alive | grep -c '192.0.2.$2[123]:' | grep -x 3" || return
	done
}

# renumber OLD_TENS NEW_TENS: all old addresses go first, so that no host can announce its move.
renumber() {
	for n in 1 2 3; do ip_in "web-$n" "addr del 192.0.2.$1$n/24 dev eth0" "addr flush dev eth0 scope global"; done
	for n in 1 2 3; do ip_in "web-$n" "addr add 192.0.2.$2$n/24 dev eth0" "route add default dev eth0"; done
}

save_journals() {
	for journal in "$work"/*/var/log/journal; do
		journalctl -q -D "$journal" -u kithd -u kith-seeds -n 9 >>"${journal%/var/log/journal}.log"
	done
}
trap '[ "$tap_failed" -eq 0 ] || save_journals; at_end' EXIT

[ -d "$cache/packages" ] || need "the packages build" sh "$top_srcdir/contrib/dist/deb" "$cache/packages"
new_host image
cp "$cache"/packages/*.deb "$cache"/packages/optional/libnss-kith_*.deb "$work/image/root"
# The booted hosts cannot reach a mirror, so apt downloads now. policy-rc.d keeps it from starting services.
need "the image gets systemd, kith and a ticket" prepare image '
	cd /root; printf "APT::Get::Assume-Yes true;\nAPT::Install-Recommends false;\n" >/etc/apt/apt.conf.d/yes
	printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d
	apt-get install systemd dbus ./*.deb; apt-get install -d avahi-daemon libnss-mdns
	: >/etc/machine-id; rm -f /var/lib/dbus/machine-id; mkdir -p /etc/kith
	umask 077; kith init prod --no-member --seed 192.0.2.250; kith ticket >/etc/kith/ticket.join'

# ---- a LAN with DHCP

for i in 1 2 3; do
	new_host "web-$i" image
	start "web-$i" "1$i"
done
check "a host is alone without the recipe" on web-3 'kith -p members | wc -l | grep -x 1'
follow 'A LAN with DHCP' web-1 web-2 web-3
timed "the hosts meet" all_meet web 1
check "kithd runs in the sandbox of its unit" on web-3 '
	status=/proc/$(systemctl show -P MainPID kithd)/status
	grep "^Seccomp:.2" $status; grep "^Uid:.$(id -u kith)" $status; test -z "$(systemctl show -P DropInPaths kithd)"'
renumber 1 2
timed "they reunite after every address has changed" all_meet web 2
for i in 1 2 3; do halt "web-$i" KILL; done
renumber 2 3
for i in 3 2 1; do start "web-$i" "1$i"; done
timed "and after a power cut that ends with new addresses" all_meet web 3
for i in 1 2 3; do halt "web-$i" KILL; done

# ---- an inventory

install /dev/stdin "$work/image/usr/local/bin/aws" <<'SCRIPT'
#!/bin/sh
[ "$1 $2 $#" = 'ec2 describe-instances 9' ] && cat "$HOME/listing" && [ ! -e "$HOME/outage" ]
SCRIPT
printf '192.0.2.41\t192.0.2.42\tNone\t192.0.2.43\n' >"$work/image/root/listing"
for i in 1 2 3; do
	new_host "app-$i" image
	start "app-$i" "4$i"
done
follow 'Seeds from an inventory' app-1 app-2 app-3
timed "the hosts meet" all_meet app 4
check "they wait for the dead seed" on app-3 'not kith wait ready --for 100ms'
timed "and then become ready" on app-3 'kith wait ready --for 1s'

new_host app-4 image
(cd "$work/app-1" && cp -a --parents etc/systemd/system etc/kith/list-seeds usr/local/sbin "$work/app-4")
start app-4 44
check "a host that boots with the recipe joins them without that wait" on app-4 'kith wait ready --for 20s'

echo 192.0.2.44 >>"$work/app-1/root/listing"
timed "the timer gives kithd a new seed" on app-1 'kith --json status | grep -F 192.0.2.44:5484'

# The remaining checks start the service themselves, more often than systemd allows by default.
on app-1 'systemctl stop kith-seeds.timer kith-seeds; mkdir /etc/systemd/system/kith-seeds.service.d
	printf "[Unit]\nStartLimitIntervalSec=0\n" >/etc/systemd/system/kith-seeds.service.d/often.conf
	systemctl daemon-reload' 2>/dev/null
keeps_seeds() { # SETUP MESSAGE
	on app-1 "cp $seeds_file before; $1; not systemctl start kith-seeds; cmp before $seeds_file" &&
		until_true on app-1 "journalctl -t kith-seeds -n 1 | grep '$2'"
}
check "a failed listing keeps the seeds" keeps_seeds 'echo 192.0.2.9 >listing; touch outage' 'exited with 1'
check "so does an empty one" keeps_seeds 'rm outage; : >listing' 'no usable address'
check "and one without an address" keeps_seeds 'echo None 0.0.0.0 >listing' 'no usable address'

cat >"$work/app-1/root/listing" <<'LISTING'
["192.0.2.42", "2001:db8::43", null] [2001:db8::44]:5484,192.0.2.43:5484 192.0.2.42
[chaos]
allow = yes
example.org cafe:80 192.0.2.256 192.0.2.5:99999 192.0.2.0/24 02:00:00:00:00:01 12:30:00 :: *
LISTING
check "only addresses reach the file" on app-1 "systemctl start kith-seeds; tail -n +3 $seeds_file >found
	printf 'seed = %s\n' 192.0.2.42 192.0.2.43:5484 2001:db8::43 '[2001:db8::44]:5484' | diff - found"

printf '\357\273\277192.0.2.42\r\n[192.0.2.43 192.0.2.44]\r\n' >"$work/app-1/root/listing"
check "a BOM or a bracket hides no address" on app-1 "systemctl start kith-seeds
	grep -c '^seed = 192.0.2.4[234]\$' $seeds_file | grep -x 3"

seq -f 192.0.2.%g 100 199 >"$work/app-1/root/listing"
check "a file that kithd refuses is taken back" keeps_seeds \
	'{ echo [cluster]; seq -f "seed = 192.0.2.%g" 200 220; } >/etc/kith/conf.d/many.conf' refused
check "100 addresses are sampled" on app-1 "rm /etc/kith/conf.d/many.conf; systemctl start kith-seeds
	grep -c '^seed = 192.0.2.1..\$' $seeds_file | grep -x 48; grep '2\.1[5-9].\$' $seeds_file"
check "the same listing causes no reload" on app-1 'systemctl show -P ExecReload kithd >before
	systemctl start kith-seeds; systemctl show -P ExecReload kithd | cmp - before'
check "a stopped kithd stays stopped" on app-1 "systemctl stop kithd; echo 192.0.2.42 >listing
	systemctl start kith-seeds; grep 192.0.2.42 $seeds_file; not systemctl is-active kithd"
done_testing
