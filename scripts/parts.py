"""Runs the parts of a test run. Their output goes to log files; the terminal gets progress, failures and a summary."""

import os
import re
import signal
import subprocess
import time
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

PROGRESS_SECONDS: float = 30
# A stopped part has this long to remove its servers and containers.
CLEANUP_SECONDS: float = 45


@dataclass(frozen=True)
class Part:
    name: str
    command: Sequence[str]
    # Its usual duration on two fast cores.
    minutes: float
    # The line that shows that tests ran. Without it, the part fails even if its command succeeds.
    result: str | None = None
    needs: Sequence["Part"] = ()
    environment: dict[str, str] = field(default_factory=dict)
    # The next parts run concurrently with it, because it mostly waits.
    is_background: bool = False
    # A program or variable that is missing, so that the part is left out.
    lacks: str | None = None


@dataclass(frozen=True)
class Budget:
    """Times are in seconds since the Unix epoch."""

    # No part starts unless it is expected to finish by then.
    finish_by: float
    # A part that is still running then has hung.
    stop_at: float
    # How many times longer than `Part.minutes` this machine takes.
    slowdown: float

    def allows(self, part: Part, now: float) -> bool:
        return now + 60 * part.minutes * self.slowdown <= self.finish_by


def progress(log: str) -> str:
    """How far a build, pytest or the Swift tests have come."""
    if steps := re.findall(r"^\[(\d+)/\d+\] (?:Compiling|Emitting module|Linking) (\w+)", log, re.M):
        return "step {}, {}".format(*steps[-1])
    if percentages := re.findall(r"\[ *(\d+%)\]", log, re.M):
        return str(percentages[-1])
    ended: int = len(re.findall(r"^[✔✘] Test .* (?:passed|failed) after", log, re.M))
    return f"{ended} tests done" if ended else "running"


def skips(log: str) -> Counter[str]:
    """The number of skipped tests for each reason."""
    reasons: Counter[str] = Counter()
    for count, reason in re.findall(r"^SKIPPED \[(\d+)\] \S+ (.*)", log, re.M):
        reasons[reason] += int(count)
    for test, reason in re.findall(r'^➜ Test (.*?) skipped(?:: "(.*)"|\.)$', log, re.M):
        reasons[reason or f"the condition of {test} is not met"] += 1
    return reasons


def duration(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


class Job:
    """A started part, in its own process group."""

    def __init__(self, part: Part, logs: Path, stop_at: float) -> None:
        self.part: Part = part
        self.log: Path = logs / (re.sub(r"[^\w.]+", "-", part.name.lower()) + ".log")
        self.failure: str | None = None
        self.seconds: float | None = None
        self._stop_at: float = stop_at
        self._begun: float = time.time()
        with self.log.open("w") as output:
            self._process: subprocess.Popen[bytes] = subprocess.Popen(
                # `env` reports a missing program in the log, like any other failure.
                ["env", *part.command],
                env=os.environ | {"PYTHONUNBUFFERED": "1"} | part.environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )

    def output(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def result(self) -> str | None:
        pattern: str | None = self.part.result
        lines: list[str] = [line for line in self.output().splitlines() if pattern and re.search(pattern, line)]
        return lines[-1] if lines else None

    def wait(self) -> None:
        while not self._ends_within(min(PROGRESS_SECONDS, self._stop_at - time.time())):
            if time.time() >= self._stop_at:
                self.failure = "it did not finish in time"
                break
            print(f"   {duration(time.time() - self._begun)} {self.part.name}: {progress(self.output())}", flush=True)
        self.stop()
        # A background part may have ended long ago.
        self.seconds = max(0, (self.log.stat().st_mtime if self.part.is_background else time.time()) - self._begun)
        if not self.failure and self._process.returncode != 0:
            self.failure = f"exit status {self._process.returncode}"
        if not self.failure and self.part.result and not self.result():
            self.failure = "it ran no test"

    def stop(self) -> None:
        # SIGINT lets pytest run the teardown of its fixtures.
        for number in (signal.SIGINT, signal.SIGKILL):
            with suppress(ProcessLookupError):
                os.killpg(self._process.pid, number)
            self._ends_within(CLEANUP_SECONDS)

    def _ends_within(self, seconds: float) -> bool:
        with suppress(subprocess.TimeoutExpired):
            self._process.wait(max(seconds, 0))
        return self._process.returncode is not None


class Run:
    """Runs parts in order. After a failure, it continues with the parts that do not need the failed one."""

    def __init__(self, logs: Path, budget: Budget | None = None) -> None:
        logs.mkdir(parents=True, exist_ok=True)
        self._logs: Path = logs
        self._budget: Budget | None = budget
        self._jobs: dict[str, Job] = {}
        self._left_out: dict[str, str] = {}

    def perform(self, required: Sequence[Part], optional: Sequence[Part] = ()) -> bool:
        """The budget can leave out only the optional parts. Returns whether no part failed."""
        try:
            for part in [*required, *optional]:
                if reason := self._obstacle(part, is_optional=part in optional):
                    self._left_out[part.name] = reason
                else:
                    self._start(part)
            for job in self._running():
                self._await(job)
        finally:
            for job in self._running():
                job.failure = "it was interrupted"
                job.stop()
            self._summarize()
        return not any(job.failure for job in self._jobs.values())

    def seconds(self, part: Part) -> float | None:
        """How long the part took, if it has run."""
        return self._jobs[part.name].seconds if part.name in self._jobs else None

    def _running(self) -> list[Job]:
        return [job for job in self._jobs.values() if job.seconds is None]

    def _obstacle(self, part: Part, is_optional: bool) -> str | None:
        if part.lacks:
            return f"it needs {part.lacks}"
        for name in (needed.name for needed in part.needs):
            if name in self._left_out or (name in self._jobs and self._jobs[name].failure):
                return f"it needs the {name}"
        if is_optional and self._budget and not self._budget.allows(part, time.time()):
            return f"too little time is left for its {part.minutes * self._budget.slowdown:.0f} minutes"
        return None

    def _start(self, part: Part) -> None:
        print(f"== {part.name}", flush=True)
        stop_at: float = time.time() + 60 * (15 + 8 * part.minutes)
        if self._budget:
            stop_at = min(self._budget.stop_at, time.time() + 60 * (10 + 2 * part.minutes * self._budget.slowdown))
        job = self._jobs[part.name] = Job(part, self._logs, stop_at)
        if not part.is_background:
            self._await(job)

    def _await(self, job: Job) -> None:
        job.wait()
        if job.failure:
            print(f"   {job.part.name} failed: {job.failure}; see {job.log}", flush=True)

    def _summarize(self) -> None:
        print(f"\n== summary (the full output is in {self._logs})")
        skipped: Counter[str] = Counter()
        for name, job in self._jobs.items():
            state: str = "FAILED" if job.failure else "skipped" if " skipped: " in (job.result() or "") else "passed"
            print(f"{state:7} {duration(job.seconds or 0):>6} {name}")
            skipped += skips(job.output())
        for name, reason in self._left_out.items():
            print(f"left out: {name}: {reason}")
        for reason, count in skipped.most_common():
            print(f"skipped {count}: {reason}")
        for result in filter(None, map(Job.result, self._jobs.values())):
            print(result)
        for name, job in self._jobs.items():
            if job.failure:
                print(f"\n== FAILED: {name}: {job.failure}; see {job.log}", flush=True)
                subprocess.run([Path(__file__).with_name("failures.py"), job.log], check=False)
