# SPDX-License-Identifier: ISC
# Turns kithd.service.in into the template kithd@.service, so that both have the same sandbox.
/^Description=/s|$| (%i)|
/^ConditionPathExists=/s|/kith/|/kith@%i/|
/^[A-Za-z]*Directory=/s|$|@%i|
/^Exec[A-Za-z]*=[^ ]*kithd/s|$| -c @sysconfdir@/kith@%i/kith.conf --state %S/kith@%i --socket %t/kith@%i/kithd.sock|
/^# .*XDG/d
/^Environment=XDG_/s|=.*|=KITH_SOCKET=%t/kith@%i/kithd.sock|
/^Wants=kith-renew/d
