#!/usr/bin/env python3
"""Removes features and steps from the mix of a failing seed while it still fails alike. The result suits a directed test."""

import argparse
import sys
from collections.abc import Callable
from pathlib import Path

from simulate import ROOT, describe, run_process


def shrink(words: list[str], fails: Callable[[list[str]], bool]) -> list[str]:
    """Tries to remove ever shorter runs of words."""
    size: int = max(1, len(words) // 3)
    while size > 0:
        for end in range(len(words), 0, -size):
            if fails(shorter := words[: max(0, end - size)] + words[end:]):
                words = shorter
        size //= 2
    return words


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", type=int)
    parser.add_argument("text", help="a part of the failure that must remain, such as tornCommit")
    parser.add_argument("--binary", type=Path, default=ROOT / ".build/release/Simulator")
    options = parser.parse_args()

    def fails(words: list[str]) -> bool:
        failure: str = run_process(options.binary, [options.seed], {}, ["--mix", " ".join(words)])[0].failure
        return options.text in failure and not failure.startswith("invalid ")

    words: list[str] = describe(options.binary, [options.seed])[0].split()
    if not words or not fails(words):
        sys.exit(f'seed {options.seed} has no mix that fails with "{options.text}"')
    print(*shrink(words, fails))


if __name__ == "__main__":
    main()
