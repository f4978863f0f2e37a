"""The quick starts of the README and the manual, run from their own text on free ports."""

import re
import subprocess
import sys

import pytest
from meridian import BINARY
from processes import run
from topology import ROOT, Topology

TOPOLOGY = "topologies/two-region.yaml"


@pytest.fixture
def mesh(tmp_path, monkeypatch):
    """A directory with the topology file that the pages start. It has no mesh running yet."""
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    mesh = Topology("two-region", tmp_path)
    (tmp_path / TOPOLOGY).parent.mkdir()
    (tmp_path / TOPOLOGY).write_text(mesh.moved((ROOT / TOPOLOGY).read_text()))
    yield mesh
    # This fails if the page has already stopped the mesh.
    subprocess.run([BINARY, "mesh", "down", "--data", tmp_path / ".meridian"], capture_output=True, timeout=60)


def blocks(page, language):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / page).read_text(), re.S)


def test_the_readme_replicates_its_own_messages_and_retains_them(mesh):
    (commands,) = [block for block in blocks("README.md", "sh") if "mesh up" in block]
    (program,) = blocks("README.md", "python")
    mesh.shell(commands)
    expected = [f"payment {number}" for number in range(10)]
    output = subprocess.run(
        [sys.executable, "-c", mesh.moved(program)], capture_output=True, text=True, timeout=60, check=True
    ).stdout
    # The client library logs to standard output too, each line starting with the date.
    assert [line for line in output.splitlines() if not line[:4].isdigit()] == expected
    retention = run("namespaces", "get-retention", "acme/payments", "--admin-url", mesh.moved("http://localhost:28080"))
    assert "1440" in retention or "1d" in retention


def test_the_quick_start_delivers_a_message_that_was_published_during_an_outage(mesh, capfd):
    steps = [block for block in blocks("docs/getting-started/quick-start.md", "sh") if "make quick-build" not in block]
    # During the outage, the exit code of `lag` depends on how long the link has been silent.
    mesh.shell("".join(steps).replace("meridian lag\n", "meridian lag || true\n"))
    received = re.findall(r"^order (\d)$", capfd.readouterr().out, re.M)
    assert received == ["1", "2", "1", "2", "3"]
