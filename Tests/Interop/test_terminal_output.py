"""What `doctor`, `lag`, confirmations and unknown commands show on a terminal."""

import json
import re

import pytest

from auto_drills import TIMEOUT, WITNESS, AutoDrill, Voters
from meridian import eventually
from processes import run
from test_tables import Screen, visible

SAFE = "No acknowledged message of drill/screen is at risk."


def terminal(*arguments, code):
    with Screen(*arguments, columns=140) as screen:
        lines = visible(screen.read())[:-1]
        assert screen.process.wait() == code, "\n".join(lines)
    return lines


def findings(lines):
    return [line for line in lines if re.match("(FAIL|CRIT|WARN|UNKNOWN|NOTE)  ", line)]


@pytest.mark.parametrize(
    ("word", "commands"),
    [
        ("restore", ["backup restore"]),
        ("refill", ["replication refill"]),
        ("status", ["lag", "doctor", "failover status"]),
    ],
)
def test_an_unknown_command_leads_somewhere(word, commands):
    output = run(word, code=64)
    assert all(f"\n  meridian {command}  " in output for command in commands), output


def test_a_confirmation_names_the_region(region):
    assert f"Region {region.name} at " in run("bookie", "replace", "bookie-2", "--admin-url", region.admin_url, code=1)


def test_a_healthy_mesh_is_brief_and_a_dead_region_is_one_finding(tmp_path, monkeypatch):
    with Voters(tmp_path) as voters, AutoDrill(voters, "screen") as drill:
        monkeypatch.setenv("XDG_CONFIG_HOME", voters.environment["XDG_CONFIG_HOME"])
        drill.start_applications("python")

        def is_brief(command, most):
            lines = terminal(command, code=0)
            assert SAFE in lines and len(lines) <= most and max(map(len, lines)) <= 100, "\n".join(lines)
            return lines

        assert f"the witness {WITNESS}" in eventually(lambda: is_brief("doctor", 3), TIMEOUT, 1)[0]
        eventually(lambda: is_brief("lag", 8), TIMEOUT, 1)
        eventually(lambda: any("NAMESPACES" in line for line in terminal("lag", "--all", code=0)), TIMEOUT, 1)
        rows = json.loads(eventually(lambda: voters.run("doctor", "--json"), TIMEOUT, 1))
        assert {row["check"] for row in rows if row["of"] == WITNESS} == {"witness", "certificate"}

        drill.cli("failover run", "--to=eu --yes")
        drill.await_settled("eu")
        history = "eu: took over from us: an operator ordered a planned failover"
        eventually(lambda: history in drill.cli("failover status"), TIMEOUT, 1)

        def has_one_finding(command, code):
            lines = terminal(*command.split(), code=code)
            text = " ".join(" ".join(lines).split())
            assert len(findings(lines)) == 1 and "eu is down or cut off" in findings(lines)[0], "\n".join(lines)
            assert "taken over from eu with every acknowledged message" in text and "Only us has a copy" in text, text
            return "at risk" not in text

        voters.eu.kill()
        eventually(lambda: has_one_finding("doctor", 1), TIMEOUT, 1)
        eventually(lambda: has_one_finding("lag --down-crit 1s", 2), TIMEOUT, 1)
