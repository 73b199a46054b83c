# SPDX-License-Identifier: ISC
"""load.py FILE: sends requests to web until FILE exists. It caches the list, and never retries."""

import json
import os
import sys
import time
import urllib.request

CACHE_S, PAUSE_S, TIMEOUT_S = 1, 0.02, 5


def get(url):
    with opener.open(url, timeout=TIMEOUT_S) as answer:
        return answer.read()


opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
sent, failed, expiry, servers = 0, 0, 0, set()
while not os.path.exists(sys.argv[1]):
    if time.monotonic() >= expiry:
        rows = json.loads(get("http://127.0.0.1:8500/v1/health/service/web?passing"))
        expiry = time.monotonic() + CACHE_S
    sent += 1
    row = rows[sent % len(rows)]
    address = f'{row["Node"]["Address"]}:{row["Service"]["Port"]}'
    try:
        get(f"http://{address}/")
        servers.add(address)
    except OSError as error:
        failed += 1
        print(time.strftime("%T"), address, error)
    time.sleep(PAUSE_S)
print(f"{failed} of {sent} requests failed; {len(servers)} servers answered")
