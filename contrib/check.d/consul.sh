#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The same generated requests and HCL files to Consul and to kithd. Takes consul from the PATH;
# conda-forge has it.

: "${top_srcdir:?}" "${top_builddir:?}"
make -C "$top_builddir" tests/support/switch || exit 99
status=0
python3 -B "$top_srcdir/tests/system/consul/long_consul.py" || status=1
python3 -B "$top_srcdir/tests/system/consul/long_consul_catalog.py" || status=1
python3 -B "$top_srcdir/tests/system/consul/long_consul_parameters.py" || status=1
python3 -B "$top_srcdir/tests/system/consul/long_consul_files.py" || status=1
exit $status
