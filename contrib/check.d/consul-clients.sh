#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Traefik, Nomad with its consul-template, Vault, Prometheus and the consul command against kithd. Takes
# them from the PATH.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
exec python3 -B "$top_srcdir/tests/system/consul/long_consul_clients.py"
