# SPDX-License-Identifier: ISC
"""Runs the cases of one network in one lab, and judges their cells."""

import collections
import concurrent.futures
import os
import subprocess
import time

from grid import judge
from grid.cells import cells_of
from grid.events import EVENTS
from grid.interfaces import INTERFACES, Asker
from grid.machines import World
from grid.networks import NETWORKS
from grid.servers import COMPANION, REGISTRATIONS, TRIED
from harness import end_all
from lab import BOUND_S
from networks.answers import NotReady, api

FIRST_PORT = 8000
BEFORE_EVENTS_S = 15  # the members have chosen their addresses, and kithd has seen each socket
SETTLING_S = 70  # a minute for kith, and some more
GAP_S = 2  # between two rounds of lookups and calls
ROUNDS = 3  # a cell gets the verdict of most rounds
CALLS_MAX = 256

Result = collections.namedtuple("Result", "verdict evidence")


class Trial(World):
    def __init__(self, release, cases):
        super().__init__(release)
        self.cases = cases
        self.cells = [cell for cell in cells_of(cases) if release.has_proxy or cell.interface != "proxy"]
        self.instances, self.owners, self.askers, self.events = {}, {}, {}, []
        self.callers = concurrent.futures.ThreadPoolExecutor(CALLS_MAX)
        os.environ["LD_LIBRARY_PATH"] = str(release.libs)

    def close(self):
        end_all()
        super().close()

    # ---- the set-up

    def serve(self, host, name, instances):
        """Starts one server on the ports of all these instances."""
        steps = [word for each in instances for word in each.fill(each.server.companion).split()]
        return host.spawn(self.release.server, name, *steps, stdout=subprocess.DEVNULL)

    def owner_of(self, case):
        is_embedded = case.registration == "embedded"
        name = case.event + "-embedded" * is_embedded
        if name not in self.owners:
            owner = self.owners[name] = self.add(name, self.owners_site)
            owner.is_embedded = is_embedded
            owner.add_container()
            owner.configure("[checks]", "exec = yes")
            if self.is_firewalled:
                owner.close_firewall()
            self.askers[owner, "host"] = Asker(owner, owner)
            self.askers[owner, "container"] = Asker(owner.container, owner)
        return self.owners[name]

    def asker_of(self, cell):
        if cell.asker in ("host", "container"):
            return self.askers[self.instances[cell.case].owner, cell.asker]
        return self.askers[cell.asker, cell.interface == "agent"]

    def build(self):
        NETWORKS[self.cases[0].network].build(self)
        for name, (site, *admission) in {"neighbour": [self.owners_site], **self.remote}.items():
            for is_embedded in False, True:
                host = self.add(name + "-embedded" * is_embedded, site, *admission)
                host.is_embedded = is_embedded
                self.askers[name, is_embedded] = Asker(host, host)
        device = self.add("device", self.devices_site or self.owners_site)
        for port, case in enumerate(self.cases, FIRST_PORT):
            self.instances[case] = REGISTRATIONS[case.registration](
                case, f"s{port}", port, self.owner_of(case), device)
        for owner in self.owners.values():
            own = [each for each in self.instances.values() if each.owner is owner]
            self.events.append(EVENTS[own[0].case.event](owner, own))
            next(self.events[-1])
        self.members = list(dict.fromkeys(self.seeds + [asker.daemon for asker in self.askers.values()]))
        for instance in self.instances.values():
            self.define(instance)

    def define(self, instance):
        service = instance.service
        instance.define()
        instance.define_companion(self.seeds[0])
        for host in {self.asker_of(cell).daemon for cell in self.cells if cell.case == instance.case}:
            host.configure(f"[failover.{service}]", f"try = {service} tag={TRIED}", f"try = {service}")

    def boot(self):
        self.found(self.members)
        self.serve(self.seeds[0], COMPANION, self.instances.values())
        for hosts in self.seeds, self.members[len(self.seeds):]:
            for host in hosts:
                host.start()
            for host in hosts:
                assert host.is_embedded or host.succeeds("wait", "ready", "--for", f"{BOUND_S - 1}s"), \
                    f"{host.name} is not ready"
        for instance in self.instances.values():
            instance.start()
            instance.register()
        for asker in self.askers.values():
            asker.start()
        proxied = collections.defaultdict(dict)
        for cell in self.cells:
            if cell.interface == "proxy":
                proxied[self.asker_of(cell).daemon][cell.case] = self.instances[cell.case]
        for host, instances in proxied.items():
            host.start_proxies(instances.values())

    def lists_all_instances(self):
        rows = api(self.seeds[0], "/kith/v1/services?all=true")["services"]
        return len(rows) == 2 * len(self.instances)

    # ---- lookups and calls

    def look_up(self, cell):
        try:
            return set(INTERFACES[cell.interface](self.asker_of(cell), self.instances[cell.case]))
        except NotReady:
            return set()

    def places_of(self, instance):
        """Returns every place at which each instance of the service could work, most preferred first."""
        return {name: [(address, instance.port) for address in host.addresses()]
                for name, host in ((TRIED, instance.host), (COMPANION, self.seeds[0]))}

    def call_all(self, wanted):
        """Calls the places of each cell from its asker, and returns the function that has the replies."""
        def key(cell, place):
            return self.asker_of(cell).place, place, self.instances[cell.case].server.is_udp

        keys = {key(cell, place) for cell, places in wanted.items() for place in places
                if not isinstance(place, str)}
        replies = dict(zip(keys, self.callers.map(lambda each: judge.call(*each), keys)))
        return lambda cell, place: replies[key(cell, place)]

    def judge(self):
        given = {cell: self.look_up(cell) for cell in self.cells}
        known = {case: self.places_of(instance) for case, instance in self.instances.items()}
        reply = self.call_all({cell: places.union(*known[cell.case].values())
                               for cell, places in given.items()})
        results = {}
        for cell, places in given.items():
            working = [name for name, own in known[cell.case].items()
                       if any(reply(cell, place) == name for place in own)]
            replies = {place: place or None if isinstance(place, judge.Reply)
                       else (place if place in working else None) if isinstance(place, str)
                       else reply(cell, place) for place in sorted(places)
                       if not isinstance(place, judge.Spare) or reply(cell, place)}
            verdict = judge.verdict(list(replies.values()),
                                    working[:1] if cell.interface == "failover" else working)
            results[cell] = Result(verdict, f"replies: {replies}; working: {working}")
        return results

    def use(self, is_done, within_s):
        """Lets applications look up and call their services until that state. Returns whether it came."""
        deadline_s = time.monotonic() + within_s
        while not is_done():
            if time.monotonic() > deadline_s:
                return False
            pause_until_s = time.monotonic() + GAP_S
            self.call_all({cell: self.look_up(cell) for cell in self.cells
                           if cell.interface in ("dns", "agent")})
            time.sleep(max(0, pause_until_s - time.monotonic()))
        return True

    def run_events(self):
        waiting = {event: next(event, None) for event in self.events}

        def are_over():
            for event, state in waiting.items():
                if state and state():
                    waiting[event] = next(event, None)
            return not any(waiting.values())

        assert self.use(are_over, 2 * BOUND_S), "an event has not reached its state"

    # ---- the two ways to run

    def run_settled(self):
        """Judges after fixed times, because a wrong answer has no state to wait for."""
        assert self.use(self.lists_all_instances, BOUND_S), "the seed does not list all instances"
        self.judge()  # starts the watches
        self.use(lambda: False, BEFORE_EVENTS_S)
        self.run_events()
        self.use(lambda: False, SETTLING_S)
        rounds = [self.judge() for _ in range(ROUNDS)]
        results = {}
        for cell in self.cells:
            verdicts = [each[cell].verdict for each in rounds]
            results[cell] = rounds[verdicts.index(max(verdicts, key=verdicts.count))][cell]
        return results

    def run_until(self, expected):
        """Ends as soon as each cell has the verdict of expected(cell)."""
        def wait_for(wanted):
            deadline_s = time.monotonic() + SETTLING_S
            while True:
                results = self.judge()
                if time.monotonic() > deadline_s or all(wanted(*each) for each in results.items()):
                    return results

        before = wait_for(lambda cell, result: cell.case.event == "none" or result.verdict == judge.RIGHT)
        assert all(before[cell].verdict == judge.RIGHT for cell in before if cell.case.event != "none"), \
            "an answer is wrong before its event"
        self.run_events()
        return wait_for(lambda cell, result: result.verdict == expected(cell))
