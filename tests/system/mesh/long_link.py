#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""24 daemons in two sites come to rest after an outage of the 1 Mbit/s link between them."""

import harness  # noqa: F401
from lab import check, run, say, scene
from sites import Cluster, Link, Watch, outage

WITHIN_S = 30  # twice the target, for a loaded machine; a storm lasts for minutes


def short_outage(lab):
    cluster = Cluster(lab, "kith")
    lab.net.shape(mbit=1)
    with Watch(cluster) as watch:
        results = watch.measure(outage, WITHIN_S)
    check("after a 3 s outage, traffic stays under twice that at rest", results["quiet_s"] <= WITHIN_S)
    check("and every host's answer stays complete", results["complete_s"] <= WITHIN_S)
    say(results)


run(scene([short_outage], hosts=24, families="4", cluster=False, network=Link))
