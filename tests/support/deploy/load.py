# SPDX-License-Identifier: ISC
"""Steady requests through each proxy. A slow answer does not delay the next request."""

import asyncio
import dataclasses
import itertools
import random
import re
import time

RATE_PER_S = 20  # for each proxy
WORK_MS = 50
TIMEOUT_S = 8


@dataclasses.dataclass
class Request:
    number: int
    proxy: str
    method: str
    work_ms: int
    began: float
    took_s: float = None
    answer: str = None  # HOST/RELEASE
    error: str = None
    is_repeated: bool = False


class Load:
    def __init__(self, proxies):
        self.proxies, self.requests, self.tasks = proxies, [], set()
        self.idle = {proxy: [] for proxy in proxies}
        self.numbers = itertools.count()
        self.pause = asyncio.Lock()

    async def run(self):
        due = time.monotonic()
        while True:
            was_paused = self.pause.locked()
            async with self.pause:
                for proxy in self.proxies:
                    self.send(proxy, random.choice(["GET", "POST"]), WORK_MS)
            due = (time.monotonic() if was_paused else due) + 1 / RATE_PER_S
            await asyncio.sleep(due - time.monotonic())

    def send(self, proxy, method, work_ms):
        request = Request(next(self.numbers), proxy.name, method, work_ms, time.time())
        self.requests.append(request)
        task = asyncio.create_task(self._finish(proxy, request))
        self.tasks.add(task)
        task.add_done_callback(self.tasks.remove)
        return request

    async def collect(self):
        """Returns the requests since the last call, once all of them have ended."""
        requests, self.requests = self.requests, []
        await asyncio.gather(*self.tasks)
        return requests

    async def _finish(self, proxy, request):
        try:
            await asyncio.wait_for(self._ask(proxy, request), TIMEOUT_S)
        except (OSError, EOFError, asyncio.TimeoutError) as error:
            request.error = type(error).__name__
        request.took_s = time.time() - request.began

    async def _ask(self, proxy, request):
        while self.idle[proxy]:
            reader, writer = self.idle[proxy].pop(0)
            if reader.at_eof():
                writer.close()
                continue
            try:
                return await self._exchange(proxy, request, reader, writer)
            except (ConnectionError, EOFError):
                if not proxy.closes_idle_clients:
                    raise
                request.is_repeated = True
                break
        streams = await asyncio.open_connection("127.0.0.1", proxy.port)
        return await self._exchange(proxy, request, *streams)

    async def _exchange(self, proxy, request, reader, writer):
        end = "Content-Length: 1\r\n\r\nx" if request.method == "POST" else "\r\n"
        is_kept = False
        try:
            line = f"{request.method} /{request.number}/{request.work_ms} HTTP/1.1"
            writer.write(f"{line}\r\nHost: web\r\n{end}".encode())
            head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
            if head.split()[1] != "200":
                request.error = "status " + head.split()[1]
                return
            length = int(re.search(r"content-length: (\d+)", head)[1])
            request.answer = (await reader.readexactly(length)).decode()
            is_kept = "connection: close" not in head and random.random() < 0.5
        finally:
            if is_kept:
                self.idle[proxy].append((reader, writer))
            else:
                writer.close()
