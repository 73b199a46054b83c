# SPDX-License-Identifier: ISC
"""listening.py PORT COMMAND...: runs a command that inherits a listener, for tests of kith run."""

import os
import signal
import socket
import sys

# No test connects to this address, and tests that run together may share the port.
listener = socket.create_server(("127.0.0.77", int(sys.argv[1])), reuse_port=True)
listener.set_inheritable(True)
for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores these
    signal.signal(number, signal.SIG_DFL)
os.execvp(sys.argv[2], sys.argv[2:])
