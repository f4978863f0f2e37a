"""One measurement of `make scale` at one size: its options, its time limit and its figures."""

import dataclasses
import pathlib
import sys
import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


class Stopped(Exception):
    """The measurement cannot continue. The figures so far are still valid."""


@dataclasses.dataclass
class Run:
    count: int
    time_limit: float
    directory: pathlib.Path
    simulator: str
    settings: dict[str, str]
    figures: dict[str, float] = dataclasses.field(default_factory=dict)
    problems: list[str] = dataclasses.field(default_factory=list)
    start: float = dataclasses.field(default_factory=time.monotonic)

    @property
    def remaining(self) -> float:
        """Seconds until the time limit."""
        return self.start + self.time_limit - time.monotonic()

    def note(self, name: str, value: float) -> None:
        self.figures[name] = value
        self.progress(f"{name}: {number(value)}")

    def progress(self, text: str) -> None:
        print(f"  [{time.monotonic() - self.start:5.0f} s] {text}", file=sys.stderr, flush=True)

    def check(self, doing: str) -> None:
        if self.remaining <= 0:
            raise Stopped(f"reached the time limit while {doing}")

    def wait(self, condition: Callable[[], object], doing: str, every: float = 0.05) -> float:
        """Returns the seconds until the condition is true."""
        start = time.monotonic()
        while not condition():
            self.check(doing)
            time.sleep(every)
        return time.monotonic() - start

    def timed(self, name: str, work: Callable[[], T]) -> T:
        self.check(f'about to measure "{name}"')
        start = time.monotonic()
        result = work()
        self.note(name, time.monotonic() - start)
        return result

    def spread(self, count: int, among: int) -> range:
        """About `count` evenly spaced numbers below `among`, from the highest."""
        return range(among - 1, -1, -max(1, among // count))


def number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 or value == int(value) else f"{value:.3g}"
