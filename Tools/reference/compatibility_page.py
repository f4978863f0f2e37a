#!/usr/bin/env python3
"""docs/reference/compatibility.md. As a command, checks that the page explains a comparison of pulsar-admin results.

usage: compatibility_page.py REPORT

REPORT has a line for each call, with three tab-separated fields: a verdict that starts with "same" if Pulsar and Meridian
agree, the arguments of pulsar-admin, and the difference.
"""

import pathlib
import re
import sys
import tomllib

from markdown_text import Record, page, table
from table_pages import policy_cells


def load() -> dict[str, Record]:
    return tomllib.loads(pathlib.Path(__file__).with_name("compatibility.toml").read_text())


def render(policies: list[Record]) -> str:
    ignored = ", ".join(policy_cells(policy)[0] for policy in policies if "missing" in policy)
    blocks: list[str] = []
    for title, section in load().items():
        blocks += [f"## {title}" if title else "", section.get("note", "").replace("{ignored}", ignored)]
        if "rows" in section:
            blocks.append(table(section.get("headings", ["Difference", "Reason"]), (r[:2] for r in section["rows"])))
    return page("Compatibility with Apache Pulsar", "Tools/reference/compatibility.toml", blocks)


def unexplained(report: str) -> list[str]:
    patterns = [pattern for section in load().values() for row in section.get("rows", []) for pattern in row[2:]]
    lines = (line.partition("\t") for line in report.splitlines())
    differing = (call.lstrip("~!") for verdict, _, call in lines if call and not verdict.startswith("same"))
    return [call for call in differing if not any(re.match(pattern, call) for pattern in patterns)]


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    calls = unexplained(pathlib.Path(sys.argv[1]).read_text())
    print(*calls, f"{len(calls)} differences are not explained", sep="\n")
    sys.exit(1 if calls else 0)
