#!/usr/bin/env python3
"""Lists Swift tuple expressions that contain `await`, which the optimizer can miscompile (see CONTRIBUTING.md)."""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

TOKEN: re.Pattern[str] = re.compile(
    r'//[^\n]*|/\*.*?\*/|(#+)".*?"\1|""".*?"""|"(?:\\\((?:[^()]|\([^()]*\))*\)|\\.|[^"\\\n])*"|\bawait\b|[][(){},]',
    re.DOTALL,
)
# Formatted code has no space between a function and its arguments.
CALLEE_END: re.Pattern[str] = re.compile(r"[\w)\]}>?!`]")
AWAIT_BEFORE: re.Pattern[str] = re.compile(r"(?<!\bfor )(?<!\bfor try )\bawait\s+\Z")


@dataclass
class Bracket:
    offset: int
    may_be_tuple: bool
    awaits: bool
    has_comma: bool = False


def awaited_tuples(source: str) -> list[int]:
    """The line of each tuple that can suspend between its elements."""
    lines: list[int] = []
    brackets: list[Bracket] = []
    for token in TOKEN.finditer(source):
        text: str = token.group()
        if text in ("(", "[", "{"):
            before: str = source[max(0, token.start() - 80) : token.start()]
            may_be_tuple: bool = text == "(" and not CALLEE_END.match(before[-1:])
            brackets.append(Bracket(token.start(), may_be_tuple, bool(AWAIT_BEFORE.search(before))))
        elif not brackets:
            continue
        elif text == ",":
            brackets[-1].has_comma = True
        elif text == "await":
            brackets[-1].awaits = True
        elif text in (")", "]", "}"):
            closed: Bracket = brackets.pop()
            if closed.may_be_tuple and closed.has_comma and closed.awaits:
                lines.append(source.count("\n", 0, closed.offset) + 1)
            # A closure suspends when it is called, not where it is written.
            elif closed.awaits and text != "}" and brackets:
                brackets[-1].awaits = True
    return lines


def main(directories: list[str]) -> int:
    paths: list[Path] = sorted(path for directory in directories for path in Path(directory).rglob("*.swift"))
    places: list[str] = [f"{path}:{line}" for path in paths for line in awaited_tuples(path.read_text())]
    for place in places:
        print(f"{place}: the optimizer can corrupt this tuple; await into a local variable first", file=sys.stderr)
    return 1 if places else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
