"""Tables, sparklines and progress, as a terminal and as a pipe receive them."""

import contextlib
import http.server
import json
import os
import pty
import re
import select
import subprocess
import termios
import threading
import time
import unicodedata

import pytest
from meridian import BINARY
from test_cli import admin, run  # noqa: F401


class Screen:
    """A command whose standard output and standard error are a terminal."""

    def __init__(self, *arguments, columns=100):
        self.master, device = pty.openpty()
        termios.tcsetwinsize(device, (50, columns))
        environment = {**os.environ, "TERM": "xterm", "LC_ALL": "C.UTF-8", "NO_COLOR": "1"}
        self.process = subprocess.Popen([BINARY, *arguments], stdout=device, stderr=device, env=environment)
        self.received = b""
        os.close(device)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.master)

    def read(self, until=None):
        """Everything written so far, once it matches `until` or the command has ended."""
        deadline = time.monotonic() + 60
        while True:
            text = self.received.decode(errors="replace")
            if until and re.search(until, text):
                return text
            assert time.monotonic() < deadline and select.select([self.master], [], [], 60)[0], text
            try:
                self.received += os.read(self.master, 65536)
            except OSError:
                assert not until, text
                return text


def visible(text):
    return [line.split("\r\x1b[K")[-1] for line in text.split("\r\n") if "no response yet" not in line]


def shown(*arguments, columns=100):
    with Screen(*arguments, columns=columns) as screen:
        text = screen.read()
        assert screen.process.wait() == 0, text
        return visible(text)


def width(line):
    return sum(2 if unicodedata.east_asian_width(character) in "WF" else 1 for character in line)


def test_long_names_wrap_on_a_terminal_and_stay_whole_in_a_pipe(region, admin, topic):  # noqa: F811
    name = "注文" * 30
    admin("topics", "create", topic)
    admin("topics", "create-subscription", topic, "-s", name)
    stats = ["topics", "stats", topic, "--admin-url", region.admin_url]
    for columns in (100, 80, 40):
        lines = shown(*stats, columns=columns)
        assert max(map(width, lines)) <= columns
        assert "".join(re.findall("[注文]", "".join(lines))) == name
    for lines in (shown(*stats, "--wide"), admin(*stats).splitlines()):
        heading, row = [line for line in lines if line][-2:]
        assert row.split()[0] == name and width(row) == width(heading)
    for command in ("ledgers list", "bookie list", "bookie disk", "bookie files", "brokers list", "brokers load"):
        assert max(map(width, shown(*command.split(), "--admin-url", region.admin_url))) <= 100, command


def test_sorting_is_by_value_and_comes_before_the_limit(region, admin):  # noqa: F811
    admin("namespaces", "create", "public/sorted")
    topics = [f"persistent://public/sorted/t{number}" for number in (2, 9, 10)]
    for name in topics:
        run("produce", name, "x", "--service-url", region.url)
    assert admin("topics", "list", "public/sorted", "--sort", "TOPIC:desc").split()[1:] == topics[::-1]
    newest = json.loads(admin("ledgers", "list", "--topic", topics[-1], "--json"))[0]["ledgerID"]
    _, row = admin("ledgers", "list", "--sort", "ledger:desc", "--limit", "1").splitlines()
    assert int(row.split()[0]) >= newest


def test_a_wrong_column_is_refused_before_anything_changes(region, admin, topic):  # noqa: F811
    admin("topics", "create", topic)
    delete = ["topics", "delete", topic, "--all-regions", "--admin-url", region.admin_url]
    assert b"the columns are region, state, detail" in run(*delete, "--sort", "size", ok=(64,)).stderr
    assert b"cannot be used with --json" in run(*delete, "--sort", "state", "--json", ok=(64,)).stderr
    assert topic in admin("topics", "list", "public/default")


@pytest.mark.parametrize(("columns", "flags", "bars"), [(80, ["--ascii"], "[_.:=+*#-]"), (100, [], "[▁-█]")])
def test_watch_draws_a_sparkline_per_link(mesh, columns, flags, bars):
    with Screen("lag", "--watch", "--sort", "link:desc", "--data", str(mesh.data), *flags, columns=columns) as screen:
        row = rf"[^\n]*\ds  [^\n]{{11}}{bars}[ \x1b][^\n]*\n"
        text = screen.read(until=rf"BEHIND  LAST 1m[^\n]*WHY[^\n]*\nus{row}eu{row}")
        assert text.isascii() == bool(flags)


@contextlib.contextmanager
def compacting(polls):
    """A server whose compaction runs until it has been polled that often."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = json.dumps({"status": next(statuses, "SUCCESS")}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    statuses = iter(["RUNNING"] * polls)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            url = f"http://127.0.0.1:{server.server_port}"
            yield ["topics", "compaction-status", "t" * 90, "-w", "--admin-url", url], statuses
        finally:
            server.shutdown()


@pytest.mark.parametrize("interrupts", [False, True])
def test_progress_fits_and_is_erased(interrupts):
    with compacting(1000) as (command, statuses), Screen(*command, columns=60) as screen:
        text = screen.read(until=r"\[\d+s\] Compacting .*\x1b\[K")
        assert all(len(line) < 60 for line in re.findall(r"\r([^\r\n]*)\x1b\[K", text))
        if interrupts:
            screen.process.terminate()
        else:
            list(statuses)
        result = "Interrupted: nothing was changed" if interrupts else "Compaction was a success"
        assert visible(screen.read()) == [result, ""]


def test_json_and_pipes_get_no_progress():
    with compacting(7) as (first, _), compacting(7) as (second, _), Screen(*first, "--json") as screen:
        assert b"Compacting" not in run(*second, TERM="xterm").stderr
        assert "\x1b" not in screen.read(until="SUCCESS")
