#!/usr/bin/env python3
"""Counts the work that no batch shares: the allocations of an isolated message, and the instructions of a command.

usage: fixed_costs.py BINARY [message | commands]
"""

import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from typing import Any

from counts import free_port, run, until

RATE = 100
SECONDS = 5
TOPIC = "counts/isolated/t"
COMMANDS = ["--version", "topics list --help"]


class Region:
    """A standalone region with the default storage, whose allocations are counted."""

    def __init__(self, binary: str, name: str, work: Path) -> None:
        self.home = work / name
        self.home.mkdir()
        ports = {key: free_port() for key in ("brokerServicePort", "brokerServicePortTls", "webServicePort")}
        self.url = f"pulsar://127.0.0.1:{ports['brokerServicePort']}"
        self.admin = f"http://127.0.0.1:{ports['webServicePort']}"
        run(binary, "certs", "issue", name, "--dir", work / "certs", "--ip", "127.0.0.1")
        settings = {
            "clusterName": name,
            "bindAddress": "127.0.0.1",
            "advertisedAddress": "127.0.0.1",
            "logLevel": "error",
            "tlsCertificateFilePath": f"{work}/certs/{name}.crt",
            "tlsKeyFilePath": f"{work}/certs/{name}.key",
            "tlsTrustCertsFilePath": f"{work}/certs/ca.crt",
        }
        (self.home / "region.json").write_text(json.dumps(settings | ports))
        (self.home / "allocations").write_bytes(bytes(8))
        self.process = subprocess.Popen(
            [binary, "standalone", "--config", "region.json"],
            cwd=self.home,
            env=os.environ | {"LD_PRELOAD": str(work / "allocations.so"), "ALLOCATIONS_FILE": "allocations"},
            stdout=subprocess.DEVNULL,
        )

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()

    def get(self, path: str) -> Any:
        with urllib.request.urlopen(f"{self.admin}/admin/v2/{path}", timeout=30) as answer:
            return json.load(answer)

    def allocations(self) -> int:
        return int.from_bytes((self.home / "allocations").read_bytes(), sys.byteorder)


def allocation_rate(regions: list[Region]) -> float:
    """Allocations per second in all regions."""
    before, begun = sum(region.allocations() for region in regions), time.monotonic()
    time.sleep(SECONDS)
    return (sum(region.allocations() for region in regions) - before) / (time.monotonic() - begun)


def message_allocations(binary: str, work: Path) -> float:
    """To publish a message in one region and consume it in another, without the allocations of idle regions."""
    run("clang", "-O2", "-shared", "-fPIC", "-o", work / "allocations.so", Path(__file__).with_name("allocations.c"))
    run(binary, "certs", "create-ca", "--dir", work / "certs")
    with contextlib.ExitStack() as stack:

        def start(*arguments: object) -> "subprocess.Popen[bytes]":
            client = stack.enter_context(subprocess.Popen([binary, *map(str, arguments)], stdout=subprocess.DEVNULL))
            stack.callback(client.kill)
            return client

        def delivered() -> int:
            return int(eu.get(f"persistent/{TOPIC}/stats")["msgOutCounter"])

        us, eu = regions = [stack.enter_context(contextlib.closing(Region(binary, n, work))) for n in ("us", "eu")]
        until(lambda: all(region.get("clusters") for region in regions), "the regions")
        run(binary, "join", f"us={us.admin}", f"eu={eu.admin}", "--namespace", TOPIC.rpartition("/")[0])
        start("consume", TOPIC, "--service-url", eu.url, "-s", "s", "--from=earliest")
        options = ("--service-url", us.url, "--size", 1024, "--no-batching", "--rate", RATE, "--count", RATE * 300)
        producer = start("produce", TOPIC, *options)
        until(lambda: delivered() > RATE, "the first messages")
        before, begun = delivered(), time.monotonic()
        busy = allocation_rate(regions)
        message_rate = (delivered() - before) / (time.monotonic() - begun)
        producer.kill()
        return (busy - allocation_rate(regions)) / message_rate


def command_instructions(binary: str, work: Path) -> list[int]:
    # Valgrind 3.19 cannot read the compiler's line tables.
    run("strip", "--strip-debug", "-o", work / "meridian", binary)
    counts = []
    for command in COMMANDS:
        run("valgrind", "--tool=callgrind", f"--callgrind-out-file={work}/out", work / "meridian", *command.split())
        counts.append(int(re.findall(r"^totals: (\d+)", (work / "out").read_text(), re.MULTILINE)[0]))
    return counts


def main(binary: str, parts: list[str]) -> None:
    with tempfile.TemporaryDirectory() as directory:
        if "message" in parts:
            count = message_allocations(binary, Path(directory))
            print(f"{'isolated message, two regions':30}{count:14,.0f} allocations")
        if "commands" in parts:
            counts = command_instructions(binary, Path(directory))
            for command, count in zip(COMMANDS, counts, strict=True):
                print(f"{'meridian ' + command:30}{count:14,} instructions ({count / counts[0]:.2f} x {COMMANDS[0]})")


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["message"], ["commands"]):
        sys.exit(__doc__)
    main(os.path.abspath(sys.argv[1]), sys.argv[2:] or ["message", "commands"])
