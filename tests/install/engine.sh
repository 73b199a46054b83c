# shellcheck shell=sh
# SPDX-License-Identifier: ISC
#
# Source it after lib.sh. `engine` runs podman with files of its own, in the network $engine_network if set.

: "${work:?}"
needs_tools "the image runs under an engine" podman crun

# The engine keeps all its files in a mount namespace that ends with the test. Like the other test hosts,
# it sees only version 2 of the cgroups, read-only: crun does not support a mix of both versions.
mount -t tmpfs tmpfs /run && mkdir "$work/engine" || exit 99
mount -t cgroup2 cgroup2 /sys/fs/cgroup && mount -o remount,bind,ro /sys/fs/cgroup || exit 99
mount -t tmpfs tmpfs "$work/engine" && trap 'umount -l "$work/engine" /dev/null /sys/fs/cgroup; at_end' EXIT
# crun gives the files of a container's standard streams to its user, so /dev/null must be a copy.
cp -a /dev/null "$work/null" && mount --bind "$work/null" /dev/null && exec </dev/null || exit 99
cat >"$work/containers.conf" <<CONF
[containers]
cgroups = "disabled"
default_ulimits = []
http_proxy = false
[network]
network_backend = "cni"
network_config_dir = "$work/engine/networks"
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "none"
static_dir = "$work/engine/static"
volume_path = "$work/engine/volumes"
CONF
export CONTAINERS_CONF="$work/containers.conf"
new_network host
engine() {
	nsenter --net="${engine_network:-/proc/self/ns/net}" \
		podman --root "$work/engine/root" --runroot /run/engine "$@"
}
