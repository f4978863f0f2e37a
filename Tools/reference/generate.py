#!/usr/bin/env python3
"""Generates the pages of docs/reference from the tables of a meridian binary. `make reference` runs it."""

import argparse
import contextlib
import difflib
import itertools
import json
import pathlib
import random
import socket
import subprocess
import tempfile
import tomllib
from collections.abc import Iterator

import cli_page
import compatibility_page
import configuration_page
import rest_page
import table_pages
from markdown_text import Record

HERE = pathlib.Path(__file__).resolve().parent


def free_ports() -> Iterator[int]:
    """Ports below those of the tests and of outgoing connections, which another socket could take at any time."""
    for port in random.sample(range(10_000, 10_500), 100):
        with contextlib.suppress(OSError):
            socket.create_server(("127.0.0.1", port)).close()
            yield port


def read_tables(binary: pathlib.Path) -> Record:
    command = [str(binary), "dump-reference", "--bind-address=127.0.0.1"]
    command += [f"--{name}-port={port}" for name, port in zip(("pulsar", "pulsar-tls", "admin"), free_ports())]
    with tempfile.TemporaryDirectory() as data:
        # An empty environment keeps the caller's variables out of the defaults.
        output = subprocess.check_output([*command, f"--data={data}"], env={}, timeout=120)
    tables: Record = json.loads(output)
    return tables


def render(tables: Record) -> dict[str, str]:
    descriptions = tomllib.loads((HERE / "routes.toml").read_text())
    return {
        "cli.md": cli_page.render(tables["command"]),
        "configuration.md": configuration_page.render(tables["configuration"]),
        "rest-api.md": rest_page.render(tables["routes"], tables["policies"], descriptions),
        "compatibility.md": compatibility_page.render(tables["policies"]),
        "metrics.md": table_pages.metrics(tables["metrics"]),
        "policies.md": table_pages.policies(tables["policies"]),
        "error-codes.md": table_pages.error_codes(tables["errorCodes"]),
    }


def check(pages: dict[pathlib.Path, str]) -> None:
    stale = []
    for file, text in pages.items():
        present = file.read_text() if file.exists() else ""
        if present != text:
            difference = difflib.unified_diff(present.splitlines(), text.splitlines(), file.name, "generated", n=0)
            print("\n".join(line.rstrip() for line in itertools.islice(difference, 20)))
            stale.append(file.name)
    if stale:
        raise SystemExit(f"stale pages in docs/reference: {', '.join(stale)}. Run `make reference`.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path, help="the meridian binary")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a page is stale")
    parser.add_argument("--folder", type=pathlib.Path, default=HERE.parents[1] / "docs/reference")
    arguments = parser.parse_args()
    pages = {arguments.folder / name: text for name, text in render(read_tables(arguments.binary.resolve())).items()}
    if arguments.check:
        check(pages)
        return
    arguments.folder.mkdir(parents=True, exist_ok=True)
    for file, text in pages.items():
        file.write_text(text)


if __name__ == "__main__":
    main()
