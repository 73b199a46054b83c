#!/bin/sh
# SPDX-License-Identifier: ISC
#
# timed.sh DRIVER --test-name NAME ...: runs Automake's test driver, and then prints the elapsed time as
# "TIME: NAME 1.25 s" for contrib/check. It reads the uptime, because BusyBox's date has only whole seconds.

read -r began_s _ </proc/uptime
sh "$@" || exit
read -r ended_s _ </proc/uptime
LC_ALL=C awk -v name="$3" -v began_s="$began_s" -v ended_s="$ended_s" \
	'BEGIN { printf "TIME: %s %.2f s\n", name, ended_s - began_s }'
