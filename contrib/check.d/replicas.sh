#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Runs the recipes of kith-containers(7) under podman, on a private bridge. Each replaces three replicas
# twice while a client on the engine's host sends requests.

. "${top_srcdir:?}/tests/install/lib.sh"
: "${work:?}"
needs_tools "the recipes run in pods" catatonit iptables
. "$top_srcdir/tests/install/engine.sh"

page=$top_srcdir/man/kith-containers.7
engine_network=$work/host.net
export BUILDAH_ISOLATION=chroot KITH_SOCKET="$work/kithd.sock" PATH="$work/kith/bin:$work/kith/sbin:$PATH"
podman() { engine "$@"; }
on_host() { nsenter --net="$engine_network" "$@"; }
example() { eval "$2"; }
commands() { python3 -B "$top_srcdir/tests/support/examples.py" "$page" "$1" | sed -z 's/\\\n//g'; }
# follow: runs the commands on its input, for the replica $name.
follow() { steps=$(sed "s/web-1/${name-}/g; s/$/ || return/") && [ -n "$steps" ] && eval "$steps"; }

add_bridge() {
	ip_in host "link add pods up address 02:00:00:00:00:01 type bridge" "addr add 192.0.2.1/24 dev pods" &&
		mkdir -p engine/networks && cat >engine/networks/podman.conflist <<CONF
{"cniVersion": "0.4.0", "name": "podman", "plugins": [{"type": "bridge", "bridge": "pods", "isGateway": true,
 "ipam": {"type": "host-local", "dataDir": "$work/engine/leases", "routes": [{"dst": "0.0.0.0/0"}],
          "ranges": [[{"subnet": "192.0.2.0/24", "gateway": "192.0.2.1"}]]}},
 {"type": "portmap", "capabilities": {"portMappings": true}}]}
CONF
}

build_images() {
	commands 'CONTAINERS AS MEMBERS' | follow && mkdir -p app/root web && mkdir -m 1777 app/root/tmp &&
		cc -static -o app/root/webd "$top_srcdir/tests/install/webd.c" &&
		printf 'FROM scratch\nCOPY root /\nUSER 1000:1000\nENTRYPOINT ["/webd"]\n' >app/Containerfile &&
		grep -E '^(FROM|COPY|ENTRYPOINT) ' "$page" >web/Containerfile &&
		engine build -t my-application app && engine build --pull=never -t web web &&
		echo 'STOPSIGNAL SIGWINCH' >>web/Containerfile && engine build --pull=never -t winch web
}

start_inside() { commands 'IN ONE CONTAINER' | follow; }
stop_inside() { engine stop "$name"; }

start_winch() { commands 'IN ONE CONTAINER' | sed 's/web kith run/winch kith run --stop-signal WINCH/' | follow; }
stop_winch() { stop_inside; }

start_published() {
	gossip=1548${name#web-} outer=1808${name#web-}
	ports="-p $gossip:5484/udp -p $gossip:5484 -p $outer:8080 -e KITHD_NETWORK_ADVERTISE=192.0.2.1:$gossip"
	options=$(sed -n "s/.*: \(--service web:\)18080\(.*\)\.$/\1$outer\2/p" "$page")
	commands 'IN ONE CONTAINER' | sed "s|run -d|& $ports|; s/--service web:8080/$options/" | follow
}
stop_published() { stop_inside; }

# The page's commands create the pod, start the sidecar, start the application, and stop all three.
# The three pods differ in the order of their starts and stops.
start_pod() {
	case $name in
	*1) commands 'AS A SIDECAR' | sed 4d | follow ;;
	*) commands 'AS A SIDECAR' | sed '2{h;d};3G;4d' | follow ;;
	esac
}
stop_pod() {
	case $name in
	*1) engine stop "$name-kith" && engine stop "$name-app" ;;
	*2) engine stop "$name-app" && engine stop "$name-kith" ;;
	esac && commands 'AS A SIDECAR' | sed -n 4p | follow
}

start_pair() {
	commands 'AS A SIDECAR' |
		sed '1d; 4d; 2s/--pod web-1/--read-only --cap-drop ALL/; 3s/--pod web-1/--network container:web-1-kith/' |
		follow
}
stop_pair() { engine stop "$name-app" && engine stop "$name-kith"; }

logs() { for id in $(engine ps -aq --filter "name=^$name"); do engine logs "$id"; done; }

# remove RECIPE: every container must exit with 0, and nothing of the replica remains.
remove() {
	"stop_$1" || return
	codes=$(engine ps -a --filter "name=^$name" --format '{{.ExitCode}}' | sort -u)
	[ "$codes" = 0 ] || { echo "exit codes of $name: $codes"; logs; return 1; }
	engine pod rm -i "$name" && engine rm -i "$name-app" && engine rm -i "$name" "$name-kith" &&
		engine volume prune -f
}
add() { "start_$1" && { kith wait "service web==${2:-3}" --for 30s || { logs; false; }; }; }
replace() { remove "$1" && kith wait 'service web==2' && add "$1"; }
runs_checks() {
	engine healthcheck run web-1-kith &&
		engine exec web-1-app kith register web:8080 --id checked --check-http http://127.0.0.1:8080/ &&
		kith wait 'service web==4' && engine exec web-1-app kith deregister checked && kith wait 'service web==3'
}
starts_without_seed() {
	commands 'IN ONE CONTAINER' | sed 's|run -d|run --rm --network none -e KITHD_NETWORK_LISTEN=127.0.0.1|; s|/webd|kith --version|' |
		follow >lonely.log 2>&1 && grep 'kithd is not ready after 10s' lonely.log
}
has_no_failed_member() { kith wait 'members==1' && ! grep -F member.failed host.log; }

need "the archive builds" sh "$top_srcdir/contrib/dist/archive"
cd "$work" && cp -R "$top_srcdir/build-archive/kith" . && add_bridge || exit 99
need "the host creates a cluster" on_host kith init prod --name host --state state --config etc --seed 192.0.2.1
on_host kithd -c etc/kith.conf --state state --socket "$KITH_SOCKET" --log text -o network.listen=192.0.2.1 \
	-o http.listen=127.0.0.1:8500 >host.log 2>&1 &
need "and runs it" kith wait ready --for 30s
need "the images build without a registry" build_images
diag "the image has $(engine image inspect -f '{{.Size}}' kith) bytes"

for recipe in inside winch published pod pair; do
	for number in 1 2 3; do
		name=web-$number
		need "$recipe: $name starts" add $recipe $number
	done
	[ $recipe != pod ] || need "the image passes its health check, and runs HTTP checks" runs_checks
	on_host python3 -B "$top_srcdir/tests/install/load.py" $recipe.done >$recipe.load 2>&1 &
	load=$!
	for name in web-1 web-2 web-3 web-1 web-2 web-3; do
		need "$recipe: $name stops by itself and is replaced" replace $recipe
	done
	touch $recipe.done && wait $load
	diag "$(cat $recipe.load)"
	check "$recipe: no request failed" grep '^0 of [1-9]' $recipe.load
	for name in web-1 web-2 web-3; do
		need "$recipe: $name is removed" remove $recipe
	done
	check "$recipe: no member failed" has_no_failed_member
done
check "the program starts even if no seed answers" starts_without_seed
done_testing
