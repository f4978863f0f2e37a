"""The runner of `make test` and CI, and the choice of the demo's binary."""

import os
import shutil
import subprocess
import sys
import time

import pytest
from topology import ROOT

sys.path.append(str(ROOT / "scripts"))

import tiers  # noqa: E402
from parts import Budget, Part, Run, progress  # noqa: E402


def part(name, script, minutes=0, **options):
    return Part(name, ["sh", "-c", script], minutes, **options)


def test_output_goes_to_the_log_and_skips_to_the_summary(tmp_path, capfd):
    lines = [
        "noise",
        "SKIPPED [2] a.py:1: no Java",
        "SKIPPED [1] b.py: no Java",
        '➜ Test t() skipped: "no etcd"',
        "3 ok",
    ]
    assert Run(tmp_path).perform([Part("some tests", ["printf", r"%s\n", *lines], 0, r"\d ok")])
    said = capfd.readouterr().out
    assert "noise" not in said and said.endswith("skipped 3: no Java\nskipped 1: no etcd\n3 ok\n")
    assert (tmp_path / "some-tests.log").read_text().splitlines() == lines


@pytest.mark.parametrize("is_background", [False, True])
@pytest.mark.parametrize(("script", "reason"), [("echo 1 ok; exit 3", "exit status 3"), ("true", "it ran no test")])
def test_a_failed_part_fails_the_run_after_the_others(tmp_path, capfd, script, reason, is_background):
    assert not Run(tmp_path).perform([part("a", script, result="ok", is_background=is_background), part("b", "true")])
    assert f"FAILED: a: {reason}" in capfd.readouterr().out and (tmp_path / "b.log").exists()


def test_a_failed_build_leaves_out_its_tests(tmp_path, capfd):
    build = part("build", "false")
    assert not Run(tmp_path).perform([build, part("tests", "true", needs=[build])])
    assert "left out: tests: it needs the build" in capfd.readouterr().out


@pytest.mark.parametrize(("slowdown", "ran"), [(1, "build required short tests"), (2, "required short")])
def test_a_slow_machine_leaves_out_what_would_not_fit(tmp_path, capfd, slowdown, ran):
    build = part("build", "true", 6)
    optional = [build, part("tests", "true", needs=[build]), part("short", "true", 1)]
    budget = Budget(time.time() + 600, time.time() + 900, slowdown)
    assert Run(tmp_path, budget).perform([part("required", "true", 99)], optional)
    assert sorted(log.stem for log in tmp_path.iterdir()) == ran.split()
    assert ("left out: build: too little time is left for its 12 minutes" in capfd.readouterr().out) == (slowdown == 2)


def test_a_part_that_hangs_fails_the_run(tmp_path, capfd):
    hanging = part("a", "trap 'exit 0' INT; tail -f /dev/null")
    assert not Run(tmp_path, Budget(0, time.time() + 0.5, 1)).perform([hanging])
    assert "FAILED: a: it did not finish in time" in capfd.readouterr().out


def test_progress_is_read_from_the_log():
    assert progress("[1/9] Compiling Bytes A.swift\n[2/9] Emitting module Topics\n") == "step 2, Topics"
    assert progress(".. [  4%]\n.. [ 12%]\n..") == "12%"
    assert progress("◇ Test a() started.\n✔ Test a() passed after 1 seconds.\n") == "1 tests done"


def test_the_second_tier_runs_every_file_of_process_tests_once(monkeypatch):
    monkeypatch.chdir(ROOT)
    words = [word for one in tiers.second_tier() for word in one.command if word.startswith("Tests/Interop")]
    assert sorted(ROOT / word for word in words) == sorted(ROOT.glob("Tests/Interop/test_*.py"))


def script(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


@pytest.mark.parametrize("answer", ["exit 1", "true", "echo /no/such/binary"])
def test_ci_fails_if_a_released_binary_is_missing(tmp_path, answer):
    shutil.copytree(ROOT / ".ci", tmp_path / "clone/.ci")
    script(tmp_path / "shared/released/binary", answer)
    ended = subprocess.run([tmp_path / "clone/.ci/run"], capture_output=True, text=True, timeout=60)
    assert ended.returncode == 1 and "gave no binary" in ended.stderr


def test_the_demo_uses_the_release_binary_only_while_it_is_current(tmp_path):
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    compiler = (
        'case "$*" in *"-c release"*) kind=release ;; *) kind=debug ;; esac; install -D "$0" .build/$kind/meridian'
    )
    script(tmp_path / "tools/swift", compiler)
    for source in ("Package.swift", "Sources/A.swift"):
        script(tmp_path / source, "")
    environment = os.environ | {"PATH": f"{tmp_path}/tools:{os.environ['PATH']}"}

    def build(*options):
        said = subprocess.check_output([tmp_path / "scripts/build.sh", *options], env=environment, text=True)
        return (tmp_path / ".build/bin/meridian").resolve(strict=True).parent.name, "unoptimized" in said

    assert build("--quick") == ("debug", True)
    assert build() == build("--quick") == build("--tests") == ("release", False)
    os.utime(tmp_path / "Sources/A.swift", (time.time() + 1,) * 2)
    assert build("--quick") == ("debug", True)
