# SPDX-License-Identifier: ISC
"""read.py asyncio|requests URL: prints the data of each event."""

import asyncio
import json
import sys
import urllib.parse


def show(line):
    if line.startswith("data:"):
        print(json.dumps(json.loads(line[5:])), flush=True)


async def read(url):
    reader, writer = await asyncio.open_connection(url.hostname, url.port)
    writer.write(f"GET {url.path}?{url.query} HTTP/1.0\r\n\r\n".encode())
    async for line in reader:
        show(line.decode())


if sys.argv[1] == "asyncio":
    asyncio.run(read(urllib.parse.urlsplit(sys.argv[2])))
else:
    import requests
    for text in requests.get(sys.argv[2], stream=True).iter_lines(decode_unicode=True):
        show(text)
