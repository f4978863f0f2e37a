"""The tiers of tests. By default, this runs those of `make test`; MERIDIAN_TEST_ALL=1 adds all the others."""

import argparse
import os
import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from parts import Budget, Part, Run

LOGS = Path(".build/test-logs")
PYTEST: list[str] = [".build/interop-venv/bin/pytest", "-v", "-rfEs", "--durations=10"]
PYTEST_RESULT: str = r"^=+ .*\d+ passed.* =+$"
SWIFT_TEST: list[str] = ["swift", "test", "--skip-build"]
SWIFT_RESULT: str = r"Test run with [1-9]\d* tests? "
# Seeds have no deadlines, so they yield to tests with real processes.
IDLE: list[str] = ["chrt", "--idle", "0"]
SIMULATE: list[str] = [*IDLE, "Tools/simulate/simulate.py"]
SEEDS_RESULT: str = r"simulation: [1-9]\d* of \d+ seeds passed"

DEBUG_BUILD = Part("debug build", ["scripts/build.sh", "--tests"], 11)
RELEASE_BUILD = Part("release build", ["scripts/build.sh"], 13.5)
SWIFT_TESTS = Part(
    "Swift tests",
    SWIFT_TEST,
    6,
    SWIFT_RESULT,
    [DEBUG_BUILD],
    {"MERIDIAN_SEEDS": os.environ.get("MERIDIAN_SEEDS", "20")},
)
# The duration of the Swift tests, which unlike that of a build does not depend on earlier runs.
MACHINE_SPEED: Path = LOGS / "swift-test-seconds"

QUICK_FILES: list[str] = "client replication tls lag cli failover_command quick_starts scripts parts".split()
# A name, the minutes, and a pattern of file names. A file belongs to the first group that matches it.
PROCESS_GROUPS: list[tuple[str, float, str]] = [
    ("failover", 5, r"failover|witness|quorum|epoch|message_id|client_ids|spark|winning"),
    ("recovery", 5, r"upgrade|backup|restore|protection|refill|rebuild|faults|verify|journal|transactions"),
    ("replication", 5, r"replicat|relay|link|lag|mesh|peers|pulsar|compaction|tables|order|sync|brokers"),
    ("everything else", 10, r""),
]


def binary(configuration: str) -> str:
    return os.path.abspath(f".build/{configuration}/meridian")


def process_tests(name: str, minutes: float, selection: Sequence[str], build: Part) -> Part:
    workers: str = os.environ.get("MERIDIAN_TEST_WORKERS") or str(min(8, 2 * len(os.sched_getaffinity(0))))
    tested: str = os.environ.get("MERIDIAN_BIN") or binary("release" if build is RELEASE_BUILD else "debug")
    return Part(name, [*PYTEST, "-n", workers, *selection], minutes, PYTEST_RESULT, [build], {"MERIDIAN_BIN": tested})


def process_groups() -> list[Part]:
    remaining: list[Path] = sorted(Path("Tests/Interop").rglob("test_*.py"))
    parts: list[Part] = []
    for name, minutes, pattern in PROCESS_GROUPS:
        files: list[str] = [str(path) for path in remaining if re.search(pattern, path.stem)]
        remaining = [path for path in remaining if str(path) not in files]
        parts.append(process_tests(f"process tests of {name}", minutes, files, RELEASE_BUILD))
    return parts


def release_tests(*needs: Part) -> Part:
    modules: str = ":".join(map(os.path.abspath, ("Benchmarks", "Tests/Interop")))
    environment: dict[str, str] = {"MERIDIAN_BIN": binary("release"), "PYTHONPATH": modules}
    return Part("release tests", [*PYTEST, "Tests/Release"], 2, PYTEST_RESULT, needs, environment)


def upgrade_test() -> Part:
    test: str = "Tests/Interop/test_upgrade.py::test_a_mesh_is_upgraded_and_rolled_back_process_by_process[0.4.0]"
    part: Part = process_tests("upgrade and rollback with 0.4.0", 2, ["-n0", test], DEBUG_BUILD)
    return part if os.environ.get("MERIDIAN_0_4_0") else replace(part, lacks="MERIDIAN_0_4_0")


def chart_tests() -> Part:
    """Debian has no package of Helm. Only CI fails without it."""
    has_helm = bool(os.environ.get("CI") or shutil.which("helm") or shutil.which("micromamba"))
    command: list[str] = ["scripts/test-kubernetes.sh", "chart"]
    return Part("chart tests", command, 0.5, r"^\d+ passed", lacks=None if has_helm else "helm or micromamba")


def first_tier() -> list[Part]:
    files: list[str] = [f"Tests/Interop/test_{name}.py" for name in QUICK_FILES]
    return [
        DEBUG_BUILD,
        process_tests("real-client tests", 1.5, files, DEBUG_BUILD),
        SWIFT_TESTS,
        Part("mesh seeds", [*SIMULATE, "--sample"], 1, SEEDS_RESULT, [DEBUG_BUILD]),
    ]


def second_tier() -> list[Part]:
    """The most valuable parts come first, because CI may lack the time for the last ones."""
    seeds = int(os.environ.get("MERIDIAN_SEEDS", "500"))
    packages = Part("packages", ["Tools/package/package.sh"], 0.5, needs=[RELEASE_BUILD])
    simulator = Part("optimized simulator", [*IDLE, "scripts/build.sh", "Simulator"], 2.5, needs=[RELEASE_BUILD])
    optimized: list[str] = [*SIMULATE, "--binary=.build/release/Simulator", f"--seeds={seeds}"]
    models: str = "SimulationTests.*/(storage|region|noClientMisses)"
    return [
        chart_tests(),
        RELEASE_BUILD,
        *process_groups(),
        packages,
        release_tests(packages),
        # It uses the ports of the shipped topologies, like the parts above.
        Part(
            "Compose test",
            ["scripts/test-compose.sh"],
            14,
            r"^compose test.*(all passed|skipped)",
            [RELEASE_BUILD],
            {"MERIDIAN_BIN": binary("release")},
            is_background=True,
        ),
        simulator,
        Part("mesh seeds, optimized", optimized, 10, SEEDS_RESULT, [simulator]),
        Part("seeds of storage and models", [*IDLE, *SWIFT_TEST, "--filter", models], 3, SWIFT_RESULT, [DEBUG_BUILD]),
        # Only a debug build checks `assert`, overlapping accesses on the data path and leaked promises.
        Part("mesh seeds, unoptimized", [*SIMULATE, f"--seeds={(seeds + 9) // 10}"], 4, SEEDS_RESULT, [DEBUG_BUILD]),
    ]


def continue_ci(begun: float) -> bool:
    """CI is stopped after 90 minutes."""
    slowdown: float = max(1, float(MACHINE_SPEED.read_text()) / (60 * SWIFT_TESTS.minutes))
    budget = Budget(finish_by=begun + 80 * 60, stop_at=begun + 88 * 60, slowdown=slowdown)
    return Run(LOGS, budget).perform([upgrade_test()], second_tier())


def main() -> bool:
    parser = argparse.ArgumentParser(prog="scripts/test.sh", description=__doc__)
    add = parser.add_mutually_exclusive_group().add_argument
    add("--interop-only", action="store_true", help="run all process tests, on the debug binary or MERIDIAN_BIN")
    add("--release-only", action="store_true", help="test the release binary and the packages that are already built")
    add("--upgrade-only", action="store_true", help="upgrade from MERIDIAN_0_4_0 to the debug binary, and roll back")
    add("--continue-ci", type=float, metavar="START", help="after `make test`, fill a CI run that began at this time")
    options = parser.parse_args()
    if options.continue_ci is not None:
        return continue_ci(options.continue_ci)
    run = Run(LOGS)
    if options.upgrade_only:
        return run.perform([upgrade_test()])
    if options.release_only:
        return run.perform([release_tests()])
    if options.interop_only:
        build = Part("debug build", ["scripts/build.sh", "--debug"], 5)
        tests: Part = process_tests("process tests", 30, ["Tests/Interop"], build)
        return run.perform([tests] if os.environ.get("MERIDIAN_BIN") else [build, tests])
    is_all: bool = os.environ.get("MERIDIAN_TEST_ALL", "") not in ("", "0")
    # Before the parts, which have no terminal on which sudo could ask for a password.
    if is_all and subprocess.run(["scripts/setup.sh", "valgrind"]).returncode != 0:
        return False
    has_passed: bool = run.perform(first_tier() + (second_tier() if is_all else []))
    MACHINE_SPEED.write_text(str(run.seconds(SWIFT_TESTS) or 0))
    return has_passed


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    sys.exit(0 if main() else 1)
