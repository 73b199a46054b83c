#!/bin/sh
# SPDX-License-Identifier: ISC
#
# kith-seeds finds the addresses in a listing, and passes over the other words in silence.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${kithd:?}"

# This copy of the script keeps away from the host's configuration and its systemd.
mkdir "$tmp/bin"
sed "s|^file=.*|file=$tmp/seeds.conf|" "$top_srcdir/contrib/seeds/kith-seeds" >"$tmp/kith-seeds"
printf '#!/bin/sh\n' >"$tmp/bin/systemctl"
cat >"$tmp/bin/kithd" <<END
#!/bin/sh
[ "\$2" = -c ] || set -- "\$@" -c "$tmp/seeds.conf"
exec "$kithd" "\$@" -o network.advertise=127.0.0.1
END
chmod +x "$tmp"/bin/*

finds() { # LISTING SEED...
	rm -f "$tmp/seeds.conf"
	PATH=$tmp/bin:$PATH sh "$tmp/kith-seeds" echo "$1" 2>"$tmp/errors"
	shift
	printf 'seed = %s\n' "$@" >"$tmp/wanted"
	grep '^seed' "$tmp/seeds.conf" | diff "$tmp/wanted" - && diff /dev/null "$tmp/errors"
}

check "gcloud's lists" finds "['192.0.2.1'] ['192.0.2.2', '2001:db8::3'];['[2001:db8::4]:5484']" \
	192.0.2.1 192.0.2.2 2001:db8::3 '[2001:db8::4]:5484'
check "Ansible's inventory" finds "a ansible_host=192.0.2.1 ansible_port=22 b ansible_host='2001:db8::2'" \
	192.0.2.1 2001:db8::2
check "a MAC address or a time causes no error" finds '02:00:5e:00:53:01 192.0.2.1 12:30:00' 192.0.2.1
check "every form of an IPv6 address counts" finds \
	'2001:db8:0:0:0:0:0:1 2001:DB8::2 2001:db8:0:0:0:0:192.0.2.3 2001:db8::192.0.2.4' \
	2001:DB8::2 2001:db8:0:0:0:0:0:1 2001:db8:0:0:0:0:192.0.2.3 2001:db8::192.0.2.4

done_testing
