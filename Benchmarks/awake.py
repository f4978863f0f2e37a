#!/usr/bin/env python3
"""Runs a command while no core sleeps.

A core of a virtual machine that sleeps has to wait for its host when it wakes, often for milliseconds, and that hides what a
latency is made of. Here each core has a process that does nothing and gives way to everything else.

usage: awake.py COMMAND...
"""

import contextlib
import multiprocessing
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator


def occupy(core: int, parent: int) -> None:
    # The scheduler weighs sessions against each other before processes.
    os.setsid()
    group = pathlib.Path("/proc/self/autogroup")
    while group.exists():
        # It takes one such change in a tenth of a second.
        with contextlib.suppress(BlockingIOError):
            group.write_text("19")
            break
        time.sleep(0.1)
    os.sched_setaffinity(0, {core})
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    while os.getppid() == parent:
        os.sched_yield()


@contextlib.contextmanager
def awake() -> Iterator[None]:
    fork = multiprocessing.get_context("fork")
    processes = [fork.Process(target=occupy, args=(core, os.getpid())) for core in os.sched_getaffinity(0)]
    for process in processes:
        process.start()
    try:
        yield
    finally:
        for process in processes:
            process.kill()
            process.join()


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    with awake():
        sys.exit(subprocess.run(sys.argv[1:]).returncode)
