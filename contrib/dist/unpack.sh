#!/bin/sh
# SPDX-License-Identifier: ISC
#
# unpack.sh DIRECTORY PACKAGE...: puts the programs of these Debian packages into DIRECTORY/bin, unless this
# machine has the one that is called like its package. Nothing is installed, since these would start a
# service; what they are linked with comes along. A second run fetches only what is still missing.

set -eu
umask 022
mkdir -p "$1/bin" "$1/packages/partial"
directory=$(cd "$1" && pwd)
shift

for package; do
	shift
	command -v "$package" >/dev/null || [ -x "$directory/bin/$package" ] || set -- "$@" "$package"
done
[ $# -gt 0 ] || exit 0

if ! command -v apt-get >/dev/null; then
	echo "unpack.sh: this is no Debian; missing are: $*" >&2
	exit 1
fi
echo "unpacking: $*"
apt() {
	apt-get -qq -y -o Debug::NoLocking=true -o APT::Sandbox::User= \
		-o Dir::Cache::archives="$directory/packages" "$@" >/dev/null
}
download="install --no-install-recommends --download-only"
# A machine may have no lists, or old ones, and its user no right to renew them.
# shellcheck disable=SC2086 # three words
apt $download "$@" 2>/dev/null || {
	mkdir -p "$directory/lists/partial"
	apt -o Dir::State::lists="$directory/lists" update
	apt -o Dir::State::lists="$directory/lists" $download "$@"
}
# systemd comes along for the install scripts, and its programs work only where it is installed.
rm -f "$directory"/packages/systemd_*.deb
for file in "$directory"/packages/*.deb; do
	dpkg-deb -x "$file" "$directory"
	rm "$file"
done

# Since OpenSSH 9.8, sshd runs further programs, which it expects at their installed paths.
part_of_sshd() { # OPTION NAME
	part=$directory/usr/lib/openssh/sshd-$2
	[ ! -x "$part" ] || printf " -o 'Sshd%sPath=\"%s\"'" "$1" "$part"
}

libraries=$(find "$directory/usr/lib" "$directory/lib" -name '*.so.*' -exec dirname {} + 2>/dev/null |
	sort -u | tr '\n' ':')
for program in "$directory"/usr/bin/* "$directory"/usr/sbin/*; do
	[ -x "$program" ] || continue
	wrapper=$directory/bin/${program##*/}
	options=''
	[ "${program##*/}" != sshd ] || options=$(part_of_sshd Session session)$(part_of_sshd Auth auth)
	printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec "%s"%s "$@"\n' "${libraries%:}" "$program" "$options" \
		>"$wrapper"
	chmod +x "$wrapper"
done
