#!/usr/bin/env python3
"""Shows that the topic simulation finds deliberate mistakes.

All go into one copy of the sources, each behind a switch, so that one build serves them all.
"""

import argparse
import re
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from mistakes import MISTAKES, SEEDS
from simulate import ROOT, run_all, run_process

COPY = ROOT / ".build/mutants"
# Lines of one name are one mistake: what is guarded twice shows only without both guards.
NAMES = list(dict.fromkeys(mistake[0] for mistake in MISTAKES))
SWITCH = '\nimport Glibc\nprivate let mutant = getenv("MERIDIAN_MUTANT").flatMap { Int(String(cString: $0)) }\n'


def mutated() -> dict[Path, str]:
    """The text of each file that has mistakes."""
    texts: dict[Path, str] = {}
    for name, file, piece, replacement in MISTAKES:
        number = NAMES.index(name)
        (path,) = (ROOT / "Sources").rglob(f"{file}.swift")
        parts = re.split(r"\s+".join(map(re.escape, piece.split())), texts.get(path) or path.read_text() + SWITCH)
        if len(parts) == 1:
            sys.exit(f"mistakes.py: '{name}' needs `{piece}` in {path.name}; adapt it to the code")
        texts[path] = replacement.replace("ON", f"(mutant == {number})").replace("@", piece).join(parts)
    return texts


def build(texts: dict[Path, str]) -> Path:
    """Touches only what has changed, which keeps later builds short."""
    for folder in ("Package.swift", "Sources/**/*", "Tests/**/*"):
        for copy in list(COPY.glob(folder)):
            if copy.is_file() and not (ROOT / copy.relative_to(COPY)).exists():
                copy.unlink()
        for path in filter(Path.is_file, ROOT.glob(folder)):
            content = texts[path].encode() if path in texts else path.read_bytes()
            copy = COPY / path.relative_to(ROOT)
            if not copy.exists() or copy.read_bytes() != content:
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(content)
    lean: list[str] = ["--disable-index-store", "-debug-info-format", "none"]
    subprocess.run(["swift", "build", "--quiet", *lean, "--product", "Simulator"], cwd=COPY, check=True)
    return COPY / ".build/debug/Simulator"


def hunt(binary: Path, number: int, name: str) -> bool:
    seeds: Sequence[int] = SEEDS[name]
    for run in run_all(binary, seeds, {"MERIDIAN_MUTANT": str(number)}, size=4 if len(seeds) > 8 else 1):
        if run.failure and not run_process(binary, [run.seed], {})[0].failure:
            print(f"caught   {name}: seed {run.seed}: {run.failure}", flush=True)
            return True
    print(f"SURVIVED {name}", flush=True)
    return False


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", default=[""], help="only mistakes with one of these in their name")
    parser.add_argument("--check", action="store_true", help="only look whether each still fits the code")
    options = parser.parse_args()
    texts = mutated()
    if options.check:
        return 0
    binary = build(texts)
    caught = [hunt(binary, *mistake) for mistake in enumerate(NAMES) if any(w in mistake[1] for w in options.words)]
    print(f"{sum(caught)} of {len(caught)} mistakes were caught")
    return 0 if all(caught) else 1


if __name__ == "__main__":
    sys.exit(main())
