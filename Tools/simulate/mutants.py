#!/usr/bin/env python3
"""Shows that the topic simulation and the tests of elections find deliberate mistakes.

All go into one copy of the sources, each behind a switch, so that one build serves them all.
"""

import argparse
import os
import random
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from election_mistakes import ELECTION
from mistakes import MISTAKES, SEEDS, Mistake
from simulate import MIXES, ROOT, run_all, run_process

COPY = ROOT / ".build/mutants"
# Lines of one name are one mistake: what is guarded twice shows only without both guards.
NAMES = list(dict.fromkeys(mistake[0] for mistake in MISTAKES))
SWITCH = '\nimport Glibc\nprivate let mutant = getenv("MERIDIAN_MUTANT").flatMap { Int(String(cString: $0)) }\n'

# Election depends on nothing, so its mutants need no build of the other modules.
ELECTION_PACKAGE = """// swift-tools-version: 6.2
import PackageDescription
let package = Package(name: "Mutants", targets: [
  .target(name: "Election"), .target(name: "TestSupport"),
  .testTarget(name: "ElectionTests", dependencies: ["Election", "TestSupport"])])
"""
ELECTION_SUPPORT = """import Testing
extension Trait where Self == ParallelizationTrait { public static var oneCore: Self { .serialized } }
"""


def mutated(mistakes: list[Mistake], folder: str) -> dict[Path, str]:
    """The text of each file that has mistakes."""
    names = list(dict.fromkeys(mistake[0] for mistake in mistakes))
    texts: dict[Path, str] = {}
    for name, file, piece, replacement in mistakes:
        number = names.index(name)
        (path,) = (ROOT / folder).rglob(f"{file}.swift")
        parts = re.split(r"\s+".join(map(re.escape, piece.split())), texts.get(path) or path.read_text() + SWITCH)
        if len(parts) == 1:
            sys.exit(f"The mistake '{name}' needs `{piece}` in {path.name}; adapt it to the code")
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


def hunt(binary: Path, number: int, name: str, seeds: Sequence[int]) -> bool:
    for run in run_all(binary, seeds, {"MERIDIAN_MUTANT": str(number)}, size=1):
        if run.failure and not run_process(binary, [run.seed], {})[0].failure:
            print(f"caught   {name}: seed {run.seed}: {run.failure}", flush=True)
            return True
    print(f"SURVIVED {name}", flush=True)
    return False


def build_election(texts: dict[Path, str]) -> Path:
    copy = ROOT / ".build/election-mutants"
    for folder in ("Sources/Election", "Tests/ElectionTests"):
        shutil.rmtree(copy / folder, ignore_errors=True)
        shutil.copytree(ROOT / folder, copy / folder)
    support = {ROOT / "Package.swift": ELECTION_PACKAGE, ROOT / "Sources/TestSupport/Cores.swift": ELECTION_SUPPORT}
    for path, text in (texts | support).items():
        (copy / path.relative_to(ROOT)).parent.mkdir(exist_ok=True)
        (copy / path.relative_to(ROOT)).write_text(text)
    subprocess.run(["swift", "build", "--quiet", "--build-tests"], cwd=copy, check=True)
    return copy / ".build/debug/MutantsPackageTests.xctest"


def failing_election_test(binary: Path, number: int) -> str | None:
    """The first test that fails with that mistake. The random faults are left out: each mistake has a directed test."""
    command = [str(binary), "--testing-library", "swift-testing", "--skip", "RandomFaultTests"]
    environment = os.environ | {"MERIDIAN_MUTANT": str(number)}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as run:
        for line in run.stdout or []:
            if found := re.search(r"Test (\w+)\S* recorded an issue", line):
                run.kill()
                return found[1]
    return "a crash" if run.returncode else None


def hunt_election(texts: dict[Path, str], words: list[str]) -> list[bool]:
    names = dict.fromkeys(mistake[0] for mistake in ELECTION)
    chosen = [(number, name) for number, name in enumerate(names) if any(w in f"election: {name}" for w in words)]
    if not chosen:
        return []
    binary = build_election(texts)
    if test := failing_election_test(binary, -1):
        sys.exit(f"The tests of Election fail without a mistake: {test}")
    caught = []
    for number, name in chosen:
        test = failing_election_test(binary, number)
        print(f"caught   election: {name}: {test}" if test else f"SURVIVED election: {name}", flush=True)
        caught.append(test is not None)
    return caught


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", default=[""], help="only mistakes with one of these in their name")
    parser.add_argument("--check", action="store_true", help="only look whether each still fits the code")
    parser.add_argument("--sample", type=int, metavar="N", help="only N random mistakes of the mesh simulation")
    parser.add_argument("--mixes", type=int, metavar="N", help="search N mixes instead of each mistake's plot")
    options = parser.parse_args()
    if any(count is not None and count < 1 for count in (options.sample, options.mixes)):
        parser.error("invalid count: expected at least 1")
    texts = mutated(MISTAKES, "Sources")
    election = mutated(ELECTION, "Sources/Election")
    if options.check:
        return 0
    caught = [] if options.sample or options.mixes else hunt_election(election, options.words)
    if chosen := [mistake for mistake in enumerate(NAMES) if any(w in mistake[1] for w in options.words)]:
        binary = build(texts)
        for number, name in sorted(random.sample(chosen, min(len(chosen), options.sample or len(chosen)))):
            caught.append(hunt(binary, number, name, MIXES[: options.mixes] if options.mixes else SEEDS[name]))
    if not caught:
        parser.error(f"no mistake has one of these in its name: {', '.join(options.words)}")
    print(f"{sum(caught)} of {len(caught)} mistakes were caught")
    return 0 if all(caught) else 1


if __name__ == "__main__":
    sys.exit(main())
