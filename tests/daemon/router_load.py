# SPDX-License-Identifier: ISC
"""router_load.py PORT FILE: loads the example router while FILE exists, and prints each new target.

It fails at the first request that is not redirected.
"""

import concurrent.futures
import http.client
import os
import sys
import urllib.parse


def load(worker):
    seen, count = set(), 0
    while os.path.exists(sys.argv[2]):
        connection = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]), timeout=20)
        connection.request("GET", f"/{worker}/{count}")
        reply = connection.getresponse()
        assert reply.status == 307, (reply.status, reply.reason, reply.read())
        connection.close()
        port = urllib.parse.urlsplit(reply.getheader("Location")).port
        if port not in seen:
            os.write(1, b"target %d\n" % port)
        seen.add(port)
        count += 1
    return count


with concurrent.futures.ThreadPoolExecutor(8) as pool:
    print(sum(pool.map(load, range(8))), "requests")
