"""Writes start.txt: the functions that a region runs for its start, its first message and its upkeep. `make order` runs it.

The system maps a program's file in pieces of 64 KiB or more. The linker puts these functions side by side, so that they need few pieces.
"""

import pathlib
import subprocess
import tempfile
import time

from meridian import BINARY, Region
from processes import run

CALLGRIND = "valgrind --tool=callgrind --demangle=no --compress-strings=no --separate-recs=1 --fair-sched=yes"
# What an idle region does from time to time has all been done by then.
UPKEEP_SECONDS = 12


def functions_run(work: pathlib.Path) -> set[str]:
    # Valgrind 3.19 cannot read the compiler's line tables.
    subprocess.run(["strip", "--strip-debug", "-o", work / "meridian", BINARY], check=True)
    launcher = work / "launch"
    launcher.write_text(f'#!/bin/sh\ncd "$(dirname "$0")"\nexec {CALLGRIND} --callgrind-out-file=out ./meridian "$@"\n')
    launcher.chmod(0o700)
    (work / "region.json").write_text("{}")
    region = Region(work)
    try:
        region.start("--config", "region.json", binary=launcher)
        run("produce", "t", "first", "--service-url", region.url)
        time.sleep(UPKEEP_SECONDS)
        # Now, so that what ends a region is left out.
        subprocess.run(["vgdb", f"--pid={region.process.pid}", "dump"], check=True, capture_output=True)
    finally:
        region.kill()
    lines = (work / "out.1").read_text().splitlines()
    return {line.partition("=")[2] for line in lines if line.startswith(("fn=", "cfn="))}


def main() -> None:
    with tempfile.TemporaryDirectory() as work:
        used = functions_run(pathlib.Path(work))
    own = subprocess.run(["nm", "--defined-only", "-j", BINARY], check=True, capture_output=True, text=True).stdout
    names = sorted(used.intersection(own.split()))
    head = "# Made by `make order`. The linker passes over names that no longer exist."
    pathlib.Path(__file__).with_name("start.txt").write_text("\n".join([head, *names, ""]))
    print(f"{len(names)} functions")


if __name__ == "__main__":
    main()
