#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Under real Docker: the recipe with kith run of kith-containers(7) as printed, and a labelled container
# through a restart of the engine.

. "${top_srcdir:?}/tests/install/docker.sh"
: "${tap_failed:?}" "${dockerd:?}"
inside() { docker exec "$(docker ps -q)" /busybox "$@"; }

example() { sh -c "exec $2" >run.log 2>&1 & }
eval "$(python3 -B "$top_srcdir/tests/support/examples.py" "$top_srcdir/man/kith-containers.7" "WITHOUT LABELS")"
run=$!
check "the container starts" until_true inside true
check "Docker's proxy accepts on loopback without a server" bash -c ': </dev/tcp/127.0.0.1/8080'
check "the check fails meanwhile" until_true sh -c 'kith check web | grep refused'
check "so another host does not get the instance" on_peer kith wait 'service web==0' --for 0s
inside touch /go
check "it does once the server listens" on_peer kith wait 'service web==1' --for 30s
check "and the address works" test "$(on_peer curl -sS "http://$(on_peer kith --plain dns web.service A |
	cut -f 4):8080/")" = page
kill "$run"
check "the stop signal ends the container" until_true sh -c '! docker ps -aq | grep .'
check "and the registration" on_peer kith wait 'service web==0'

kith containers >containers.log 2>&1 &
docker run -d --init -p 80 -l kith.service=web --health-cmd x --health-interval 1h web >/dev/null
check "a labelled container waits for its HEALTHCHECK" until_true grep 'has not passed yet' containers.log
docker rm -f "$(docker ps -q)" >/dev/null
printf 'FROM web\nHEALTHCHECK --interval=2s CMD ["/busybox", "true"]\n' | docker build -qt checked - >/dev/null
docker run -d --init -p 80 -l kith.service=web checked >/dev/null && inside touch /go
check "and is listed once that passes" on_peer kith wait 'service web==1' --for 30s
lines=$(wc -l <containers.log)
kill "$dockerd" && wait "$dockerd"
check "a stopped engine is noticed" until_true grep 'stay registered' containers.log
check "the engine starts again" run_dockerd
check "and is followed" until_true sh -c 'test "$(grep -c following containers.log)" = 2'
check "its HEALTHCHECK passes again" until_true sh -c 'docker ps | grep "(healthy)"'
check "the instance has passed throughout" test "$(tail -n +$((lines + 1)) containers.log | grep -c '^kith: [a-z_]*: ')" = 0
check "and is still listed" on_peer kith wait 'service web==1' --for 0s
[ "$tap_failed" -eq 0 ] || diag "$(tail ./*.log)"
done_testing
