"""Measures what one tenant's 4 MB messages cost: the peak memory, and the longest delay of another tenant's messages.

The region has the buffers of a 1 GiB container. The other tenant sends 20 kB twice a second. MERIDIAN_BIN selects the binary.
"""

import argparse
import contextlib
import os
import pathlib
import resource
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from memory_load import create_namespace, peak_memory, producers, publish_at_once, slow_consumers, stall_in_mid_frame
from meridian import Region

SIZE: int = 4_000_000
ONE_MEGABIT: int = 125_000


def consume_slowly(region: Any, client: Any, topics: list[str], messages: int, seconds: int) -> None:
    with slow_consumers(region, topics, ONE_MEGABIT) as wires:
        for topic in sorted(set(topics)):
            producer: Any = client.create_producer(topic)
            for _ in range(messages):
                producer.send(os.urandom(SIZE))
        time.sleep(seconds)
        assert all(wire.is_open() for wire in wires), "a slow consumer was disconnected"


def stall(region: Any, seconds: int) -> None:
    wires: list[Any] = producers(region, ["public/default/t"] * 50)
    stall_in_mid_frame(wires, SIZE)
    time.sleep(seconds)


@contextlib.contextmanager
def quiet_tenant(region: Any) -> Iterator[list[float]]:
    """Yields the delays of its messages."""
    create_namespace(region, "quiet")
    delays: list[float] = []
    ended: threading.Event = threading.Event()
    with contextlib.closing(region.client()) as client:
        consumer: Any = client.subscribe("quiet/data/t", "s")
        producer: Any = client.create_producer("quiet/data/t", send_timeout_millis=0)

        def probe() -> None:
            while not ended.wait(0.5):
                start: float = time.monotonic()
                producer.send(bytes(20_000))
                consumer.acknowledge(consumer.receive())
                delays.append(time.monotonic() - start)

        thread: threading.Thread = threading.Thread(target=probe, daemon=True)
        thread.start()
        yield delays
        ended.set()
        thread.join(120)
        assert not thread.is_alive(), "a message of the other tenant never arrived"


def main() -> None:
    parser: argparse.ArgumentParser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cgroup", type=pathlib.Path, help="a control group with a memory limit, for the region")
    parser.add_argument("--seconds", type=int, default=40, help="how long the slow clients stay")
    parser.add_argument("--only", default="", help="measure only the loads whose names contain this")
    options: argparse.Namespace = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    many: list[str] = [f"public/default/t{number}" for number in range(100)]
    loads: dict[str, Callable[[Any, Any], None]] = {
        "100 consumers at 1 Mbit/s, the same 3 messages": lambda region, client: consume_slowly(
            region, client, many[:1] * 100, 3, options.seconds
        ),
        "100 consumers at 1 Mbit/s, different messages": lambda region, client: consume_slowly(
            region, client, many, 1, options.seconds
        ),
        "500 simultaneous publishes": lambda region, _: publish_at_once(producers(region, many * 5), os.urandom(SIZE)),
        "50 stalled publishes": lambda region, _: stall(region, options.seconds),
    }
    print("| load | peak memory | longest delay of the other tenant |\n| --- | --- | --- |")
    for name in (name for name in loads if options.only in name):
        with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
            region: Any = Region(directory)
            (region.directory / "conf").write_text("memoryBudgetMB=512\n")
            try:
                region.start(f"--config={directory}/conf")
                if options.cgroup:
                    (options.cgroup / "cgroup.procs").write_text(str(region.process.pid))
                with quiet_tenant(region) as delays, contextlib.closing(region.client()) as client:
                    loads[name](region, client)
                print(f"| {name} | {peak_memory(region) >> 20} MiB | {max(delays):.2f} s |", flush=True)
            finally:
                region.kill()


if __name__ == "__main__":
    main()
