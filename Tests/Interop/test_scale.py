"""Runs the parts of `make scale` at small sizes, and checks the limits that do not depend on the machine's speed."""

import json
import os
import pathlib
import shutil
import subprocess
import sys

import pytest

HERE = pathlib.Path(__file__).parent
needs_etcd = pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")


@pytest.fixture
def scale(tmp_path):
    def run(*arguments, code=0):
        line = [sys.executable, HERE.parents[1] / "Benchmarks/scale.py", f"--directory={tmp_path}", "--time-limit=200"]
        environment = os.environ | {"PYTHONPATH": str(HERE)}
        ended = subprocess.run([*line, *arguments], capture_output=True, text=True, timeout=450, env=environment)
        assert ended.returncode == code, ended.stdout + ended.stderr
        assert not list(tmp_path.iterdir())
        return ended.stdout

    return run


def figures(scale, part, size, *arguments):
    return json.loads(scale(f"--part={part}", f"--size={size}", "--only=full", "--json", *arguments))["figures"]


@needs_etcd
def test_an_idle_connection_uses_at_most_8_kib(scale):
    found = figures(scale, "connections-kinds", 400)
    for kind in ("", " with a producer", " with a consumer"):
        assert 0 < found[f"heap per connection{kind}, bytes"] <= 8 << 10
    # Most of this belongs to OpenSSL.
    assert found["heap per connection with TLS, bytes"] <= 24 << 10


def test_replicated_topics_are_read_remotely_and_serve_after_a_restart(scale):
    found = figures(scale, "topics-embedded", 30)
    assert found["topics"] == found["topics read in the remote region"] == 30
    assert "restart after SIGKILL to first receipt, s" in found


def test_a_namespace_fails_over_and_its_divergence_is_counted(scale):
    # The part fails if the divergence lacks a message.
    assert "delivery of the divergence, s" in figures(scale, "failover", 30)


@needs_etcd
def test_every_topic_serves_after_a_takeover(scale):
    found = figures(scale, "takeover", 30, "--set=metadataStoreSessionTimeoutMillis=3000")
    assert found["open ledgers"] == 30
    assert "takeover to a receipt on every topic, s" in found


def test_the_time_limit_ends_a_part_and_reports_how_far_it_got(scale):
    output = scale("--part=connections-kinds", "--size=100000000000", code=1)
    assert output.count("file descriptors, but the limit is") == 2

    result = json.loads(scale("--part=topics-embedded", "--only=full", "--time-limit=8", "--json", code=1))
    assert result["figures"].get("topics", 0) < result["size"]
    assert any("time limit" in problem for problem in result["problems"])
