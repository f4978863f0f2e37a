"""Text from users and servers cannot start a line or control the terminal in the CLI's output or the log."""

import http.server
import json
import os
import pty
import subprocess
import threading
import urllib.parse

import pulsar
import pytest
from meridian import BINARY, Region
from test_cli import admin, run  # noqa: F401

TEXT = "x\nFORGED\r\x1b[2J\x07\x7f\x9b\u202e\u2028é"
ESCAPED = r"x\nFORGED\r\u{1B}[2J\u{7}\u{7F}\u{9B}\u{202E}\u{2028}é"
PAYLOAD = b"p\x1b[2J\xff\nq"


def checked(output):
    assert all(line.isprintable() and not line.startswith("FORGED") for line in output.split("\n")), ascii(output)
    return output


@pytest.fixture
def filled(region, topic):
    """A topic with one message, whose key, property, producer and subscription are TEXT."""
    client = pulsar.Client(region.url)
    try:
        client.subscribe(topic, TEXT).close()
        client.subscribe(topic, "s").close()
        client.create_producer(topic, producer_name=TEXT).send(PAYLOAD, partition_key=TEXT, properties={TEXT: TEXT})
    finally:
        client.close()
    return topic


def test_admin_commands_escape_names_and_json_keeps_them(admin, filled):  # noqa: F811
    peek = ["topics", "peek-messages", filled, "-s", "s"]
    for command in [["subscriptions", "list", filled], ["topics", "stats", filled], peek]:
        assert ESCAPED in checked(admin(*command))
    assert TEXT in json.loads(checked(admin("topics", "stats", filled, "--json")))["subscriptions"]
    [message] = json.loads(checked(admin(*peek, "--json")))
    assert (message["key"], message["producer"], message["properties"]) == (TEXT, TEXT, {TEXT: TEXT})
    assert "leftOut" not in message


def test_consume_escapes_payloads_only_on_a_terminal(region, filled):
    command = ["consume", filled, "--from", "earliest", "-n", "1", "--service-url", region.url]
    assert subprocess.check_output([BINARY, *command], timeout=60) == PAYLOAD + b"\n"
    assert json.loads(checked(run(*command, "--json").stdout.decode()))["key"] == TEXT
    screen, terminal = pty.openpty()
    try:
        subprocess.run([BINARY, *command, "--show-metadata"], stdout=terminal, check=True, timeout=60)
        shown = b""
        while not shown.endswith(b"q\r\n"):
            shown += os.read(screen, 4096)
    finally:
        os.close(screen)
        os.close(terminal)
    metadata, payload = checked(shown.decode().replace("\r\n", "\n")).splitlines()
    assert f"key {ESCAPED}" in metadata and payload == r"p\u{1B}[2J\xFF\nq"


def test_errors_escape_the_reason_from_a_server():
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = json.dumps({"reason": TEXT}).encode()
            self.send_response(401 if "tenants" in self.path else 412)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            for command in [["tenants", "list"], ["clusters", "list"], ["health"], ["doctor"], ["lag"]]:
                result = run(*command, "--admin-url", f"http://127.0.0.1:{server.server_port}", ok=(1, 2, 3))
                assert r"x\nFORGED" in checked((result.stdout + result.stderr).decode()), command
        finally:
            server.shutdown()


def test_the_log_escapes_names(tmp_path):
    region = Region(tmp_path).start("--log-level", "debug")
    try:
        path = f"persistent/public/default/t/subscription/{urllib.parse.quote(TEXT, safe='')}"
        region.admin("PUT", path)
        region.admin("DELETE", path)
    finally:
        region.stop()
    assert ESCAPED in checked((tmp_path / "log").read_bytes().decode())


@pytest.mark.parametrize("name", ["a\x9bb", "a\x85", "\u0301a", " a\u202e "], ids=ascii)
def test_the_cli_reaches_every_topic_that_the_api_creates(admin, region, name):  # noqa: F811
    topic = f"persistent://public/default/{name}"
    region.admin("PUT", f"persistent/public/default/{urllib.parse.quote(name)}")
    checked(admin("topics", "stats", topic))
    assert topic in region.admin("GET", "persistent/public/default")
    checked(admin("topics", "delete", topic))
    assert topic not in region.admin("GET", "persistent/public/default")
