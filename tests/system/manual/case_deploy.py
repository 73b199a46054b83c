#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The manual's deployments lose no request behind Debian's proxies; long_deploy.py has the whole table."""

import harness  # noqa: F401
from deploy.proxies import HAProxy, Nginx, Router
from deploy.runner import Plan, run

run([Plan("drain", "restart", ["deployment"]), Plan("run", "restart", ["deployment"]),
     Plan("drain", "steady", ["broken"]), Plan("run", "steady", ["crash", "power"]),
     Plan("run", "steady", ["broken"]), Plan("router", "restart", ["deployment"]),
     Plan("colours", "steady", ["blue_green"]), Plan("run", "steady", ["timed_drain"]),
     Plan("drain", "steady", ["canary"]), Plan("run", "steady", ["canary"])],
    [HAProxy, Nginx, Router])
