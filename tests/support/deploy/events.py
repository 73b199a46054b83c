# SPDX-License-Identifier: ISC
"""The events of the table. Each returns the numbers of the requests that may fail, if there are any."""

import asyncio
import contextlib
import random
import re
import signal
from pathlib import Path

from clients import SOURCE, recipe, recipes
from deploy.load import Load
from deploy.machine import NEW, OLD, Machine, ended, setting, until
from examples import COMMAND
from lab import BOUND_S

CONDITIONS = ["steady", "restart", "upgrade"]  # of kithd
HELD_MS = 5000
UNPACK_S = 1  # a package replaces the programs before it restarts kithd


class Site:
    """Three backends, and one host for the proxies, their clients and the operator."""

    def __init__(self, lab, kind, proxies, condition):
        self.net, self.condition = lab.net, condition
        self.front = Machine(lab.hosts[0])
        self.backends = [kind(host, self.front) for host in lab.hosts[1:]]
        self.machines = [self.front, *self.backends]
        self.proxies = [proxy(self.front) for proxy in proxies]
        self.load, self.tasks, self.restarts = Load(self.proxies), [], 0

    async def start(self):
        for machine in self.machines:
            await machine.start_kithd()
        for proxy in self.proxies:
            await proxy.start()
        for backend in self.backends:
            await backend.install()
            backend.start()
            self.tasks.append(asyncio.create_task(backend.serve_systemctl()))
        await self.backends[0].open_site()
        self.tasks.append(asyncio.create_task(self.load.run()))
        await self.settle()
        await self.load.collect()

    async def settle(self):
        """Waits until each proxy passes a new request to each backend that works."""
        first = len(self.load.requests)
        wanted = {(proxy.name, f"{backend.name}/{backend.release()}") for proxy in self.proxies
                  for backend in self.backends if backend.release() != "broken"}
        await until(lambda: wanted <= {(r.proxy, r.answer) for r in self.load.requests[first:]},
                    "each proxy uses each working backend")

    async def await_share(self, backend, least, most):
        """Waits until the backend has answered that many of the last 105 requests of each proxy."""
        def has_share(proxy):
            last = [r.answer for r in self.load.requests[first:] if r.proxy == proxy.name and r.answer]
            return len(last) >= 105 and least <= last[-105:].count(answer) <= most

        first, answer = len(self.load.requests), f"{backend.name}/{backend.release()}"
        await until(lambda: all(map(has_share, self.proxies)), f"{answer} gets {least} to {most} of 105")

    async def follow(self, display):
        """Runs the commands of a display, each on the host of its prompt."""
        machines = {"admin": self.front, **{backend.name: backend for backend in self.backends}}
        for name, command in COMMAND.findall(display):
            via = "export KITH_VIA=ops@web-2; " * ("--everywhere" in command)
            await machines[name].run(via + command.replace("/srv/web/", ""))

    async def downgrade(self):
        """Returns every host and its running kith commands to the old release. No request counts."""
        async with self.load.pause:
            await asyncio.gather(*(backend.stop() for backend in self.backends))
            for machine in self.machines:
                await machine.restart_kithd(OLD)
            for proxy in self.proxies:
                await proxy.restart_kith()
            for backend in self.backends:
                backend.start()
            working = [backend for backend in self.backends if backend.release() != "broken"]
            for backend in working:
                await backend.run("until : </dev/tcp/127.0.0.1/8080; do sleep 0.2; done 2>/dev/null")
            await self.front.run(f"kith wait 'service web=={len(working)}' --for 55s")
        await self.settle()
        await self.load.collect()

    @contextlib.asynccontextmanager
    async def disturbing(self, backend):
        """Restarts or upgrades kithd at random moments, on this backend and on the proxies' host."""
        is_over = asyncio.Event()

        async def wait_up_to(seconds):
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(is_over.wait(), random.uniform(0, seconds))

        async def restart(machine):
            await machine.restart_kithd(NEW, keeps_sockets=machine is backend or random.random() < 0.5)
            self.restarts += 1

        async def disturb(machine):
            if machine.version is OLD:
                await wait_up_to(backend.upgrade_within_s - UNPACK_S)
                machine.install_kith(NEW)
                await asyncio.sleep(UNPACK_S)
                await restart(machine)
            elif self.condition == "restart":
                await wait_up_to(random.choice([0.05, 5]))  # the first choice meets the drain itself
                while not is_over.is_set():
                    await restart(machine)
                    await wait_up_to(5)

        tasks = asyncio.gather(disturb(backend), disturb(self.front))
        try:
            yield
        finally:
            is_over.set()
            await tasks

    async def deploy(self, release):
        """Runs the manual's script, and returns its exit status and the release of each backend."""
        visited = self.front.write("visited", "")
        self.front.write("deploy", self.backends[0].displays()[-1])
        if self.condition == "restart":  # a proxy that then backs off misses the first drain
            await self.front.restart_kithd(NEW, keeps_sockets=False)
            self.restarts += 1
        script = self.front.spawn("deploy", f"./deploy {release}")
        for count, backend in enumerate(self.backends, 1):
            if script.poll() is None:
                async with self.disturbing(backend):
                    await until(lambda: script.poll() is not None
                                or visited.read_text().count("\n") > count,
                                f"the script finishes {backend.name}", 2 * BOUND_S)
        return await ended(script), [backend.release() for backend in self.backends]

    async def strike(self, victim, fault):
        """Causes a fault while the victim works on a POST of each proxy. Returns the victim's requests.

        The clients pause until no request is on its way, so that the victim's log is exact."""
        def have_arrived():
            arrived = {number for backend in self.backends for number in backend.received()}
            return all(r.number in arrived for r in self.load.requests if r.took_s is None)

        async with self.load.pause:
            missing = self.proxies
            for _ in range(20):
                held = [self.load.send(proxy, "POST", HELD_MS) for proxy in missing for _ in self.backends]
                await until(have_arrived, "each request has reached a backend")
                received = set(victim.received())
                missing = [proxy for proxy in missing
                           if not any(r.proxy == proxy.name and r.number in received for r in held)]
                if not missing:
                    sent = {r.number for r in self.load.requests if r.took_s is None} & received
                    fault()
                    await ended(victim.unit)
                    return sent
        raise AssertionError(f"{missing[0].name} sends nothing to {victim.name}")


async def deployment(site):
    result = await site.deploy("v2")
    assert result == (0, ["v2"] * 3), f"the script ended with {result}"


async def broken(site):
    before = [backend.release() for backend in site.backends]
    status, releases = await site.deploy("broken")
    assert status != 0 and releases == ["broken", *before[1:]], f"the script ended with {status, releases}"
    output, first = (site.front.root / "deploy.log").read_text(), site.backends[0]
    assert f"stopped at {first.name}" in output, output
    # A kithd that has just restarted has no output of the check yet.
    assert first.symptom in output or site.condition != "steady", output


async def rollback(site):
    result = await site.deploy("v1")
    assert result == (0, ["v1"] * 3), f"the script ended with {result}"


async def boot(site, victim):
    site.net.heal()
    await victim.start_kithd()
    victim.start()


async def restart_host(site, victim, *drop_ins):
    unit = Path(SOURCE, "contrib/systemd/kith-shutdown.service").read_text()
    async with victim.job:
        victim.host.process.send_signal(signal.SIGPWR)
        for text in unit, *drop_ins:
            await victim.run(re.search(r"sleep \d+", setting(text, "ExecStop"))[0])
        await victim.stop()
        await victim.stop_kithd()
        site.net.cut(victim.host)
        victim.power_off()
        await asyncio.sleep(3)  # the firmware
        await boot(site, victim)


async def reboot(site):
    victim = site.backends[1]
    async with site.disturbing(victim):
        await restart_host(site, victim, recipe("kith-operations.7", "Reboots"))
        await site.settle()


async def maintenance(site):
    before, after = recipes("kith-operations.7", "MAINTENANCE OF A HOST")
    victim = site.backends[2]
    async with site.disturbing(victim):
        await site.follow(before)
        await restart_host(site, victim)
    async with site.disturbing(victim):
        await site.follow(after)
        await victim.run(": </dev/tcp/127.0.0.1/8080")  # the steps must not succeed before the program does


async def crash(site):
    victim = site.backends[2]
    async with site.disturbing(victim):
        sent = await site.strike(victim, victim.crash)
        await site.front.run(f"kith wait 'service web==0 where node={victim.name}'")
        victim.start()
        await site.settle()
    return sent


async def power(site):
    victim = site.backends[0]

    def cut():
        site.net.cut(victim.host)
        victim.power_off()

    async with site.disturbing(victim):
        async with victim.job:
            sent = await site.strike(victim, cut)
            # The proxies' kithd may never run for as long as a verdict takes.
            await site.backends[1].run(f"kith wait 'member {victim.name} failed' --for 55s")
            await boot(site, victim)
        await site.settle()
    return sent


async def canary(site):
    trial, rest = recipes("kith-operations.7", "A canary")
    first = site.backends[0]
    site.front.write("deploy", first.displays()[-1])
    await site.follow(trial)
    assert [backend.release() for backend in site.backends] == ["v2", "v1", "v1"]
    await site.await_share(first, 3, 7)
    await site.follow(rest)
    assert [backend.release() for backend in site.backends] == ["v2"] * 3
    await site.await_share(first, 28, 42)


async def blue_green(site):
    async def expect_only(release, step):
        """The step's own requests may go anywhere."""
        await step
        first = len(site.load.requests)
        for backend in site.backends:
            backend.serving = release
        await site.await_share(site.backends[0], 28, 42)
        answers = {r.answer[-2:] for r in site.load.requests[first:] if r.answer}
        assert answers == {release}, f"{answers} answer instead of {release}"

    one, _, last = site.backends
    await expect_only("v1", asyncio.gather(*(backend.restart_green("broken" if backend is last else "v2")
                                             for backend in site.backends)))
    await expect_only("v1", one.switch("blue", "green", status=1))
    await last.restart_green("v2")
    await expect_only("v2", one.switch("blue", "green"))
    await expect_only("v1", one.switch("green", "blue"))


async def timed_drain(site):
    drain, *rest = recipe("kith-operations.7", "For a limited time").splitlines(keepends=True)
    victim = site.backends[2]
    await site.follow(drain)
    await site.await_share(victim, 0, 0)
    victim.crash()
    await ended(victim.unit)
    victim.start()
    await victim.run("until : </dev/tcp/127.0.0.1/8080; do sleep 0.2; done 2>/dev/null")
    await site.await_share(victim, 0, 0)
    await site.follow("".join(rest))


EVENTS = {event.__name__: event
          for event in (deployment, broken, rollback, reboot, maintenance, crash, power)}
# Only case_deploy.py runs these; they are no rows of the table.
ALL_EVENTS = {**EVENTS, **{event.__name__: event for event in (canary, blue_green, timed_drain)}}
