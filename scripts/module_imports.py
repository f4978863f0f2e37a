#!/usr/bin/env python3
"""Checks that Package.swift covers every import, and that the client commands need no server module.

SwiftPM accepts an undeclared import whenever that module happens to be built already.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

CLIENT: str = "ClientCommands"
SERVERS: frozenset[str] = frozenset(
    {"Admin", "Bookie", "Broker", "GeoReplication", "Ledgers", "Proxy", "Region", "Subscriptions", "TopicLog", "Topics"}
)

NAME: re.Pattern[str] = re.compile(r'"(\w+)"')
GROUND: re.Pattern[str] = re.compile(r"^let ground\b.*", re.MULTILINE)
TARGET: re.Pattern[str] = re.compile(
    r'(?:floor\(|name:)\s*"(\w+)",\s*(?:dependencies:\s*(?:named\(\s*)?)?(\[[^]]*\])?[\s+]*(ground)?'
)
TESTS: re.Pattern[str] = re.compile(r'\btests\(\s*"(\w+)",\s*(\[[^]]*\])?[\s+]*(ground)?')
IMPORT: re.Pattern[str] = re.compile(r"^ *(?:@\S+ )*(?:\w+ )?import (?:\w+ (?=\w+\.))?(\w+)", re.MULTILINE)


def declared_dependencies(manifest: str) -> dict[str, set[str]]:
    """Reads the manifest as text, because `swift package dump-package` would compile it."""
    ground: list[str] = NAME.findall("".join(GROUND.findall(manifest)))
    graph: dict[str, set[str]] = {}
    for target, listed, has_ground in TARGET.findall(manifest):
        graph.setdefault(target, set()).update(NAME.findall(listed), ground if has_ground else [])
    for target, listed, has_ground in TESTS.findall(manifest):
        graph[f"{target}Tests"] = {target, "TestSupport", *NAME.findall(listed), *(ground if has_ground else [])}
    return graph


def undeclared_imports(sources: Path, graph: dict[str, set[str]]) -> Iterator[str]:
    modules: set[str] = {path.name for path in sources.iterdir() if path.is_dir()}
    for module in sorted(modules):
        undeclared: set[str] = modules - graph.get(module, set())
        for path in sorted((sources / module).rglob("*.swift")):
            for name in sorted(undeclared.intersection(IMPORT.findall(path.read_text()))):
                yield f"{path.relative_to(sources.parent)}: add {name} to the dependencies of {module} in Package.swift"


def unordered_test_imports(tests: Path, graph: dict[str, set[str]]) -> Iterator[str]:
    """Tests may also import the dependencies of their dependencies, which are built before them."""
    for target in sorted(path.name for path in tests.glob("*") if path.name in graph):
        reached: set[str] = {target}
        while more := {name for known in reached for name in graph.get(known, set())} - reached:
            reached |= more
        for path in sorted((tests / target).rglob("*.swift")):
            for name in sorted((set(graph) - reached).intersection(IMPORT.findall(path.read_text()))):
                yield f"{path.relative_to(tests.parent)}: add {name} to the dependencies of {target} in Package.swift"


def server_dependencies(graph: dict[str, set[str]]) -> Iterator[str]:
    """Reports the shortest path to each server module, without the modules that it brings along."""
    paths: list[list[str]] = [[CLIENT]]
    seen: set[str] = {CLIENT}
    while paths:
        path: list[str] = paths.pop(0)
        if path[-1] in SERVERS:
            yield f"Package.swift: {' -> '.join(path)} reaches a server module; move the shared code to a lower module"
            continue
        new: list[str] = sorted(graph.get(path[-1], set()) - seen)
        seen.update(new)
        paths += [[*path, name] for name in new]


def main(root: Path) -> int:
    graph: dict[str, set[str]] = declared_dependencies((root / "Package.swift").read_text())
    problems: list[str] = [
        *(f"Package.swift: no target {name}; update {__file__}" for name in sorted({CLIENT, *SERVERS} - set(graph))),
        *undeclared_imports(root / "Sources", graph),
        *unordered_test_imports(root / "Tests", graph),
        *server_dependencies(graph),
    ]
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path.cwd()))
