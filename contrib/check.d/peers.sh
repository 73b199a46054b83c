#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The recipes of kith-peers(7) with Debian's etcd and NATS, and conda-forge's RabbitMQ, PostgreSQL and Redis.
# Arguments, such as etcd_staggered, go to tests/system/manual/long_peers.py.

. "${top_srcdir:?}/tests/support/tap.sh"
needs_tools "clustered programs find their peers" micromamba etcd etcdctl dnsmasq curl openssl

programs=$top_srcdir/build-check-peers
conda=$programs/conda
make -C "${top_builddir:?}" tests/support/switch || exit 99
sh "$top_srcdir/contrib/dist/unpack.sh" "$programs" nats-server || exit 99
[ -x "$conda/bin/redis-server" ] ||
	micromamba create -y -p "$conda" --override-channels -c conda-forge rabbitmq-server=4.2 postgresql=18 \
		redis-server ||
	exit 99
# RabbitMQ's wrappers in bin/ would give all brokers one directory.
PATH=$programs/bin:$conda/lib/rabbitmq/sbin:$conda/lib/erlang/bin:$conda/bin:$PATH \
	python3 -B "$top_srcdir/tests/system/manual/long_peers.py" "$@"
