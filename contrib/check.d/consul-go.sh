#!/bin/sh
# SPDX-License-Identifier: ISC
#
# Calls every Consul route of kithd through Consul's Go package, and Consul too. Takes consul and go from
# the PATH; conda-forge has both. The package comes from Debian 11, the last release that has it.

. "${top_srcdir:?}/tests/support/tap.sh"
: "${top_builddir:?}"
needs_tools "Consul's Go package works with kithd" consul go apt-get dpkg-deb
directory=$top_srcdir/build-check-consul-go

apt() {
	apt-get -qq -o Dir::Etc::SourceList="$directory/sources.list" -o Dir::Etc::SourceParts=- \
		-o Dir::State::lists="$directory/lists" -o Dir::Cache="$directory" \
		-o APT::Sandbox::User= -o Acquire::Languages=none "$@"
}

# Only what the package imports: Debian's dependencies are those of the whole agent.
unpack() (
	mkdir -p "$directory/lists/partial" && cd "$directory" || exit
	suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
	# shellcheck disable=SC2016 # apt expands it
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $suite" | head -n 1)
	echo "deb ${mirror:?apt knows no Debian mirror: run apt-get update} bullseye main" >sources.list
	set -- golang-golang-x-sys-dev
	for name in armon-go-metrics fatih-color hashicorp-consul hashicorp-go-cleanhttp \
		hashicorp-go-hclog hashicorp-go-immutable-radix hashicorp-go-rootcerts \
		hashicorp-golang-lru hashicorp-serf mattn-go-colorable mattn-go-isatty \
		mitchellh-mapstructure; do
		set -- "$@" "golang-github-$name-dev"
	done
	apt update && apt download "$@" || exit
	for file in *.deb; do
		dpkg-deb -x "$file" partial || exit
	done
	mv partial/usr/share/gocode gocode
)

[ -d "$directory/gocode" ] || unpack || exit 99
GOPATH=$directory/gocode GO111MODULE=off CGO_ENABLED=0 GOTOOLCHAIN=local \
	go build -o "$directory/caller" "$top_srcdir/tests/system/consul/consul_caller.go" || exit 99
make -C "$top_builddir" tests/support/switch || exit 99
CONSUL_CALLER=$directory/caller python3 -B "$top_srcdir/tests/system/consul/long_consul_go.py"
