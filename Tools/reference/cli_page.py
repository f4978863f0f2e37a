"""docs/reference/cli.md"""

import collections
import json
import re
from collections.abc import Callable, Iterator

from markdown_text import Record, code, codes, escape, link, page, table

# An option is described once, as a common option, if at least this many commands declare it identically.
COMMON_FROM = 25

INTRODUCTION = """
`meridian` is a single binary that contains every server and every tool. `meridian help COMMAND` and
`meridian COMMAND --help` print the same descriptions as this page.

Commands exit with 0 on success, 1 on failure and 64 on invalid usage. `meridian lag` has its own exit codes.

Two commands show the state of a mesh: [`meridian lag`](../guides/monitor-lag.md) says how far each region is behind,
and [`meridian doctor`](../guides/monitor-lag.md#find-faults-with-doctor) finds faults and says how to correct them.
"""


POLICY_INTRODUCTION = """
Each policy has the commands `get-NAME`, `set-NAME` and, unless noted, `remove-NAME`. Without its own value, a topic uses
the namespace's, and a namespace the broker's. The [policy reference](policies.md) has the defaults.

```sh
meridian namespaces set-retention demo/orders --time 3h --size 10G
meridian topics get-retention demo/orders/created --applied
```

The first table lists the argument and the [common options](#common-options) in each group of commands. The second
lists the policies and their own options.
"""

# The commands of one policy in one group, such as `namespaces`, by their verb: get, set or remove.
Policy = dict[str, Record]


def walk(
    command: Record, path: str, children: Callable[[Record], list[Record]] = lambda command: command["subcommands"]
) -> Iterator[tuple[str, Record]]:
    yield path, command
    for subcommand in children(command):
        yield from walk(subcommand, f"{path} {subcommand['name']}", children)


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
    if parameter["names"] and parameter["isRepeating"] and "Can be repeated" not in " ".join(description):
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


def policies(group: Record) -> dict[str, Policy]:
    """The subcommands that come as a pair of `get-NAME` and `set-NAME`, with their `remove-NAME`."""
    by_name = {name: sub for sub in group["subcommands"] for name in (sub["name"], *sub["aliases"])}
    names = [name.removeprefix("set-") for name in by_name if name.startswith("set-")]
    return {
        name: {verb: by_name[f"{verb}-{name}"] for verb in ("get", "set", "remove") if f"{verb}-{name}" in by_name}
        for name in names
        if f"get-{name}" in by_name
    }


def ordinary_subcommands(group: Record) -> list[Record]:
    tabulated = {command["name"] for policy in policies(group).values() for command in policy.values()}
    return [sub for sub in group["subcommands"] if sub["name"] not in tabulated]


def usual_parameters(group: Record, common: set[str]) -> dict[str, list[Record]]:
    """For each verb, the arguments and common options that most of the group's policies have."""
    usual = {}
    for verb in ("get", "set", "remove"):
        commands = [policy[verb] for policy in policies(group).values() if verb in policy]
        counts = collections.Counter(identity(p) for command in commands for p in command["parameters"])
        frequent = [json.loads(key) for key, count in counts.items() if 2 * count > len(commands)]
        if commands:
            usual[verb] = [p for p in frequent if not p["names"] or identity(p) in common]
    return usual


def label(parameter: Record) -> str:
    return long_name(parameter) if parameter["names"] else value(parameter)


def policy_description(name: str, policy: Policy) -> str:
    shows, sets = policy["get"]["abstract"], policy["set"]["abstract"]
    notes = [escape(sets)]
    for verb, command in policy.items():
        # The examples differ only in their options, which the row lists.
        notes.append(escape(re.sub(r"(?m)^Example: .*$", "", command["discussion"])))
        if others := [other for other in (command["name"], *command["aliases"]) if other != f"{verb}-{name}"]:
            notes.append(f"`{verb}` is also {codes(others)}.")
    if "remove" not in policy:
        notes.append("There is no `remove`.")
    if shows.removeprefix("Show") != sets.removeprefix("Set"):
        notes.append(f"<br>`get`: {escape(shows)}")
    return " ".join(notes)


def policy_options(policy: Policy, usual: dict[str, list[Record]]) -> str:
    """How the commands differ from the usual ones of their group. Options without a verb belong to `set`."""
    lines = []
    for verb in sorted(policy, key=lambda verb: verb != "set"):
        parameters = policy[verb]["parameters"]
        for parameter in parameters:
            if parameter not in usual[verb]:
                names, description = row(parameter)
                prefix = "" if verb == "set" else f"For `{verb}`: "
                lines.append(f"{prefix}{names}{'' if parameter['isOptional'] else ' (required)'}: {description}")
        if absent := [label(p) for p in usual[verb] if label(p) not in map(label, parameters)]:
            lines.append(f"`{verb}` has no {codes(absent)}.")
    return "<br>".join(lines)


def policy_section(root: Record, common: set[str]) -> Iterator[str]:
    arguments = []
    # Groups share a row if it would be the same for each.
    groups_by_row: dict[tuple[str, str, str], list[str]] = {}
    for path, group in walk(root, ""):
        usual = usual_parameters(group, common)
        if usual:
            positional = {": ".join(row(p)): None for ps in usual.values() for p in ps if not p["names"]}
            options = [codes(label(p) for p in usual.get(verb, []) if p["names"]) for verb in ("get", "set", "remove")]
            arguments.append([code(path.strip()), " ".join(positional), *options])
        for name, policy in policies(group).items():
            key = (name, policy_description(name, policy), policy_options(policy, usual))
            groups_by_row.setdefault(key, []).append(path.strip())
    yield "## Policy commands"
    yield POLICY_INTRODUCTION
    yield table(["group", "argument", "`get`", "`set`", "`remove`"], arguments)
    rows = ([code(name), codes(groups), *cells] for (name, *cells), groups in sorted(groups_by_row.items()))
    yield table(["name", "groups", "description", "options of `set`"], rows)


def describe(path: str, command: Record, common: set[str]) -> Iterator[str]:
    yield f"{'##' if path.count(' ') == 1 else '###'} {path}"
    yield escape(command["abstract"]) + (f" Alias: {codes(command['aliases'])}." if command["aliases"] else "")
    if not command["subcommands"]:
        yield f"```text\n{usage(path, command)}\n```"
    yield from discussion(command["discussion"])
    if command["subcommands"]:
        yield index(path, command)
    if policies(command):
        yield f"See also the `get-`, `set-` and `remove-` commands under {link('Policy commands')}."
    if own := [parameter for parameter in command["parameters"] if identity(parameter) not in common]:
        yield table(["argument", "description"], map(row, own))
    if shared := [long_name(parameter) for parameter in command["parameters"] if identity(parameter) in common]:
        yield f"{link('Common options')}: {codes(shared)}."


def index(path: str, command: Record) -> str:
    rows = ([link(f"{path} {sub['name']}"), escape(sub["abstract"])] for sub in ordinary_subcommands(command))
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
    blocks += policy_section(root, common)
    for path, command in list(walk(root, root["name"], ordinary_subcommands))[1:]:
        blocks += describe(path, command, common)
    return page("Command-line reference", "Sources/ClientCommands and Sources/meridian", blocks)
