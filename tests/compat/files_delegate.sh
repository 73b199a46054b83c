#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The signing log of 2.0.0 lacks the days that an admission asked for. Its delegate admitted the host
# plain under a limit of 30 days, and got a limit of 365 days. It then admitted the host chosen with
# --days 60, and the host later without that option.

. "${top_srcdir:?}/tests/support/lib.sh"
. "$top_srcdir/tests/compat/clock.sh"
: "${kith:?}"
use_fixture "$top_srcdir/tests/compat/releases/2.0.0/delegate"

ends_on() { # HOST DATE
	"$kith" admit "$1" -a raised.authority >"$1.join" && tail -n 1 raised.issued | cut -f 6 | grep "^$2T"
}
check "a repeated admission keeps --days" ends_on chosen 2020-03-01
check "but not the delegate's former limit" ends_on plain 2020-12-31
"$kith" admit later -a raised.authority >later.join
"$kith" authority vouch raised --certificate-days 730 -a test.authority
check "nor does a limit become a choice by such a repeat" ends_on later 2021-12-31
done_testing
