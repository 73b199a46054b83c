#!/bin/sh
# SPDX-License-Identifier: ISC
#
# isolated.sh COMMAND...: runs the command with the same user id in a network namespace of its own, which
# has only loopback. Where the machine allows none, the tests share its ports; that is what own_port of
# lib.sh and reserve_port() of harness.py are for.
#
# An ordinary user needs a user namespace too, in which other users and groups appear as nobody.

PATH=$PATH:/usr/sbin:/sbin
isolate='unshare --net' drop=''
if [ "$(id -u)" -ne 0 ]; then
	isolate='unshare --net --map-current-user --keep-caps'
	drop='setpriv --inh-caps=-all --ambient-caps=-all'
fi
# shellcheck disable=SC2086,SC2016 # lists; the inner shell expands the rest
if $isolate $drop true 2>/dev/null && $isolate ip link set lo up 2>/dev/null; then
	exec $isolate sh -c 'ip link set lo up && exec "$@"' sh $drop "$@"
fi
exec "$@"
