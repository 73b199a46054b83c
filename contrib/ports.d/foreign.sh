#!/bin/sh
# SPDX-License-Identifier: ISC
#
# foreign.sh [ARCHITECTURE...]: cross-compiles kith and runs it under qemu-user. armhf has 32-bit
# sizes and times, arm64 an unsigned char, and s390x the other byte order.
# Runs in the background.

. "${top_srcdir:?}/tests/support/lib.sh"
: "${tmp:?}" "${jobs:=2}" "${top_builddir:?}"

cache=$top_srcdir/build-check-foreign
[ $# -gt 0 ] || set -- armhf arm64 s390x

# Debian's foreign -dev packages conflict with the native ones, so they are only unpacked.
unpack() { # ARCHITECTURE ROOT
	mkdir -p "$2.apt/lists/partial" "$2.apt/archives/partial" && : >"$2.apt/status" || return
	cat >"$2.apt/conf" <<-CONF
		APT::Architecture "$1"; #clear APT::Architectures; APT::Architectures { "$1"; };
		APT::Sandbox::User ""; Debug::NoLocking "true";
		Dir::State "$2.apt"; Dir::State::status "$2.apt/status"; Dir::Cache "$2.apt";
	CONF
	apt-get -c "$2.apt/conf" -qq update
	# shellcheck disable=SC2046 # a list
	apt-get -c "$2.apt/conf" -qq install --download-only --no-install-recommends libcmocka-dev \
		$(sh "$top_srcdir/contrib/dist/packages.sh" libraries) || return
	for file in "$2.apt"/archives/*.deb; do dpkg-deb -x "$file" "$2.new" || return; done
	find "$2.new" -type l -lname '/*' | while read -r link; do
		ln -sfn "$2$(readlink "$link")" "$link"
	done
	mv -T "$2.new" "$2"
}

build() {
	mkdir -p "$build" && cd "$build" || return
	libraries=$root/usr/lib/$triplet
	# Debian's cross gcc is too old for kith, and supplies only the start files and libgcc.
	runtime=$(dirname "$("$triplet-gcc" -print-libgcc-file-name)")
	PKG_CONFIG_SYSROOT_DIR=$root PKG_CONFIG_LIBDIR=$libraries/pkgconfig:$root/usr/share/pkgconfig \
		"$top_srcdir/configure" -q --host="$triplet" --enable-werror --disable-shared \
		PKG_CONFIG=pkg-config CC="clang-22 --target=$triplet --sysroot=$root --gcc-install-dir=$runtime" \
		CFLAGS=-O1 LDFLAGS="-Wl,-rpath-link,$libraries:$root/lib/$triplet" && make -k -j"$jobs" >/dev/null
}

# The slow unit tests would take a quarter of an hour each under qemu.
unit_tests() {
	make -k -C "$build" -j"$jobs" check-short ONLY=unit CFLAGS=-O0 LOG_COMPILER="$qemu" \
		>"$tmp/unit.log" 2>&1 && return
	grep -E '^(FAIL|ERROR)|error' "$tmp/unit.log"
	false
}

simulate() { "$@" swarm --seed 7 --log 2>&1 | grep ' hash '; }

# emulate NAME: makes $tmp/ARCHITECTURE.NAME, which runs that program of the build.
emulate() {
	printf '#!/bin/sh\nexec %s "%s" "$@"\n' "$qemu" "$build/$1" >"$tmp/$arch.$1"
	chmod +x "$tmp/$arch.$1"
}

# The service is in conf.d, which a program without large-file support may fail to list.
join_cluster() {
	"$tmp/$arch.kith" admit "$arch" --authority "$tmp/test.authority" >"$tmp/$arch.join" &&
		"$tmp/$arch.kith" join "$tmp/$arch.join" --state "$tmp/$arch" &&
		mkdir -p "$tmp/etc.$arch/conf.d" && : >"$tmp/etc.$arch/kith.conf" &&
		printf '[service.web]\nport = 80\n' >"$tmp/etc.$arch/conf.d/web.conf"
}

lists_all() { [ "$("$tmp/$1.kith" --socket "$tmp/$1.sock" services web --plain | wc -l)" -eq "$2" ]; }

cluster native
start native
ask native register web --port 80 >/dev/null 2>&1
ln -s "$top_builddir/kith" "$tmp/native.kith"
native_hash=$(simulate "$top_builddir/kith-sim")
check "the native simulator has a hash" test -n "$native_hash"

for arch; do
	triplet=$(dpkg-architecture -a"$arch" -qDEB_HOST_GNU_TYPE 2>/dev/null)
	root=$cache/$arch.root build=$cache/$arch
	qemu="qemu-${triplet%%-*} -L $root"
	has_tools "$arch" clang-22 "$triplet-gcc" "${qemu%% *}" || continue
	[ -d "$root" ] || check "$arch: the libraries unpack" unpack "$arch" "$root"
	check "$arch: kith builds without a warning" build
	check "$arch: the unit tests and vectors pass" unit_tests
	for program in kith kithd kith-sim; do emulate $program; done
	check "$arch: a seed is the same run" test "$(simulate "$tmp/$arch.kith-sim")" = "$native_hash"
	check "$arch: its command admits a host" join_cluster
	# shellcheck disable=SC2034 # start runs it
	kithd=$tmp/$arch.kithd
	start "$arch" -c "$tmp/etc.$arch/kith.conf" -o "cluster.seed=$(addr native)"
done
for host in native "$@"; do
	check "$host lists the services of all" until_true lists_all "$host" $(($# + 1))
done
done_testing
