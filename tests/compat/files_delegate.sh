#!/bin/sh
# SPDX-License-Identifier: ISC
#
# The signing log of 2.0.0 lacks the days that an admission asked for. Its delegate admitted the host
# plain under a limit of 30 days, got a limit of 365 days, and admitted the host chosen with --days 60.

. "${top_srcdir:?}/tests/daemon/lib.sh"
. "$top_srcdir/tests/compat/clock.sh"
: "${kith:?}"
use_fixture "$top_srcdir/tests/compat/releases/2.0.0/delegate"

ends_on() { # HOST DATE
	"$kith" admit "$1" -a raised.authority >"$1.join" && tail -n 1 raised.issued | cut -f 6 | grep "^$2T"
}
check "a repeated admission does not keep the delegate's former limit" ends_on plain 2020-12-31
check "but it keeps --days" ends_on chosen 2020-03-01
done_testing
