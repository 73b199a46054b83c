#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""floor.h names the previous release and its protocol, and this build states a higher protocol."""

import os
import re
from pathlib import Path

from harness import check, finish

TOP = Path(os.environ["top_srcdir"])
PROTOCOL_MAX = r"#define KITH_PROTOCOL_MAX (\d+)"


def find(pattern, file):
    return re.search(pattern, (TOP / file).read_text())[1]


def numbers(release):
    return [int(number) for number in release.split(".")]


floor = find(r'#define KITH_FLOOR_RELEASE "(.*)"', "src/codec/floor.h")
floor_protocol = int(find(r"KITH_FLOOR_PROTOCOL = (\d+)", "src/codec/floor.h"))
previous = find(r"previous=\w+ # (.*)", "contrib/dist/previous.sh")
stated = int(find(PROTOCOL_MAX, "include/kith/kith.h"))
# A fixture holds only what its release added, so the protocol may be in an earlier one.
apis = {api.parent.name: api.read_text() for api in TOP.glob("tests/compat/releases/*.*/api.txt")}
released = max(int(protocol) for release, api in apis.items() if numbers(release) <= numbers(floor)
               for protocol in re.findall(PROTOCOL_MAX, api))

check("floor.h and previous.sh name the same release", floor == previous, f"{floor} and {previous} differ")
check("that release is recorded", floor in apis, f"record {floor} as tests/compat/README.md describes")
check("floor.h has its protocol", floor_protocol == released, f"set KITH_FLOOR_PROTOCOL to {released}")
check("the build has a higher protocol", stated > released, f"raise KITH_PROTOCOL_MAX to {released + 1}")
finish()
