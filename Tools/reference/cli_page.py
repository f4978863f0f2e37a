"""docs/reference/cli.md"""

import collections
import json
import re
from collections.abc import Iterator

from markdown_text import Record, code, codes, escape, link, page, table

# An option is described once, as a common option, if at least this many commands declare it identically.
COMMON_FROM = 25

INTRODUCTION = """
`meridian` is a single binary that contains every server and every tool. `meridian help COMMAND` and
`meridian COMMAND --help` print the same descriptions as this page.

Commands exit with 0 on success, 1 on failure and 64 on invalid usage. `meridian lag` has its own exit codes.
"""


def walk(command: Record, path: str) -> Iterator[tuple[str, Record]]:
    yield path, command
    for subcommand in command["subcommands"]:
        yield from walk(subcommand, f"{path} {subcommand['name']}")


def identity(parameter: Record) -> str:
    return json.dumps(parameter, sort_keys=True)


def long_name(parameter: Record) -> str:
    names: list[str] = parameter["names"]
    return next((name for name in names if name.startswith("--")), names[0])


def value(parameter: Record) -> str:
    return f"<{parameter['valueName']}>" if "valueName" in parameter else ""


def usage(path: str, command: Record) -> str:
    words = [path]
    if any(parameter["names"] and parameter["isOptional"] for parameter in command["parameters"]):
        words.append("[options]")
    for parameter in command["parameters"]:
        if not parameter["names"]:
            word = value(parameter) + (" ..." if parameter["isRepeating"] else "")
            words.append(f"[{word}]" if parameter["isOptional"] else word)
        elif not parameter["isOptional"]:
            words.append(f"{long_name(parameter)} {value(parameter)}".strip())
    return " ".join(words)


def row(parameter: Record) -> list[str]:
    description = [escape(parameter["abstract"]), escape(parameter["discussion"])]
    if parameter["values"]:
        description.append(f"Values: {codes(parameter['values'])}.")
    if parameter.get("defaultValue"):
        description.append(f"Default: {code(parameter['defaultValue'])}.")
    if parameter["names"] and parameter["isRepeating"]:
        description.append("Can be repeated.")
    return [code(f"{', '.join(parameter['names'])} {value(parameter)}".strip()), " ".join(description)]


def discussion(text: str) -> Iterator[str]:
    """Help text is laid out for a terminal. Examples and aligned lines keep their layout, and the rest is prose."""
    # Indented lines stay with the line that introduces them.
    for paragraph in re.split(r"\n\n(?! )", text):
        lines = paragraph.splitlines()
        if any(line.startswith((" ", "Example", "meridian ")) or ": meridian " in line for line in lines):
            yield f"```text\n{paragraph}\n```"
        else:
            yield escape(paragraph)


def describe(path: str, command: Record, common: set[str]) -> Iterator[str]:
    yield f"{'##' if path.count(' ') == 1 else '###'} {path}"
    yield escape(command["abstract"]) + (f" Alias: {codes(command['aliases'])}." if command["aliases"] else "")
    if not command["subcommands"]:
        yield f"```text\n{usage(path, command)}\n```"
    yield from discussion(command["discussion"])
    if command["subcommands"]:
        yield index(path, command)
    if own := [parameter for parameter in command["parameters"] if identity(parameter) not in common]:
        yield table(["argument", "description"], map(row, own))
    if shared := [long_name(parameter) for parameter in command["parameters"] if identity(parameter) in common]:
        yield f"{link('Common options')}: {codes(shared)}."


def index(path: str, command: Record) -> str:
    rows = ([link(f"{path} {sub['name']}"), escape(sub["abstract"])] for sub in command["subcommands"])
    return table(["command", "description"], rows)


def render(root: Record) -> str:
    commands = list(walk(root, root["name"]))[1:]
    options = [parameter for _, command in commands for parameter in command["parameters"] if parameter["names"]]
    counts = collections.Counter(map(identity, options))
    # A name can have only one common meaning: its most frequent one.
    by_name: dict[str, Record] = {}
    for option in sorted(options, key=lambda option: -counts[identity(option)]):
        if counts[identity(option)] >= COMMON_FROM:
            by_name.setdefault(long_name(option), option)
    common = set(map(identity, by_name.values()))
    blocks = [INTRODUCTION, *discussion(root["discussion"]), index(root["name"], root), "## Common options"]
    blocks.append(
        "Every command accepts `--help` and `--version`. Each command lists which of these options it accepts."
    )
    blocks.append(table(["option", "description"], (row(by_name[name]) for name in sorted(by_name))))
    for path, command in commands:
        blocks += describe(path, command, common)
    return page("Command-line reference", "Sources/ClientCommands and Sources/meridian", blocks)
