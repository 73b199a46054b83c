#!/bin/sh
# SPDX-License-Identifier: ISC
#
# enter.sh ROOT COMMAND...: runs the command as process 1, with ROOT as its root and host name.
# The command cannot change the kernel's settings, modules or clock, and cannot reboot.
# READ_ONLY=DIRECTORY makes everything read-only except that directory.
# WITH_LAB=yes lets the command run the lab, which makes tun devices and sets up its own namespaces.

set -eu
if [ $$ -ne 1 ]; then
	exec unshare --mount --pid --uts --ipc --cgroup --kill-child sh "$0" "$@"
fi
mount --bind "$1" "$1"
cd "$1"
hostname "${1##*/}"
shift

mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
for setting in ${WITH_LAB:+proc/sys/net proc/sys/kernel/hostname}; do
	mount --bind "$setting" "$setting"
	mount -o remount,bind,rw "$setting"
done
mount --bind -o ro /sys sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
[ "$1" = /lib/systemd/systemd ] || mount -o remount,bind,ro sys/fs/cgroup
mount -t tmpfs -o mode=755 dev dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev
chmod 666 dev/*
ln -s /proc/self/fd pts/ptmx dev
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
mkdir dev/pts dev/net
mkdir -m 1777 dev/shm
[ -z "${WITH_LAB-}" ] || cp -a /dev/net/tun dev/net
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
pivot_root . mnt
umount -l /mnt
if [ -n "${READ_ONLY-}" ]; then
	mount --bind "$READ_ONLY" "$READ_ONLY"
	mount -o remount,bind,ro /
fi
exec /usr/bin/env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root container=other \
	DEBIAN_FRONTEND=noninteractive setpriv --bounding-set -sys_boot,-sys_time,-sys_module,-sys_rawio,-syslog "$@"
