"""What a run under ThreadSanitizer relies on. Only scripts/test-tsan.sh runs this file."""

import os
import pathlib


def event_loops(pid):
    names = {name.read_text().strip() for name in pathlib.Path(f"/proc/{pid}/task").glob("*/comm")}
    return {name for name in names if name.startswith("loop-")}


def check(pid, loops):
    assert os.path.samefile(f"/proc/{pid}/exe", os.environ["MERIDIAN_BIN"])
    variables = pathlib.Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
    assert b"TSAN_OPTIONS=" + os.environb[b"TSAN_OPTIONS"] in variables, "the reports of this process would be lost"
    assert "continuations.so" in pathlib.Path(f"/proc/{pid}/maps").read_text()
    assert len(event_loops(pid)) >= loops, "with fewer event loops, an access from the wrong loop is not detected"


def test_a_server_reports_races_between_its_loops(region):
    check(region.process.pid, int(os.environ["PULSAR_PREFIX_numIOThreads"]))


def test_a_mesh_reports_races_between_its_loops(mesh):
    # These servers ignore settings in variables, and have one loop per CPU core.
    for name in mesh.names:
        check(mesh.pid(name), 2)
