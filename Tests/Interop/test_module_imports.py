"""The lint check of module boundaries, on the real manifest with one mistake added."""

import pathlib
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).parents[2]
MANIFEST = (ROOT / "Package.swift").read_text()


def problems(directory, manifest=MANIFEST, source=""):
    for module in ("Bytes", "TopicLog", "YAML"):
        (directory / "Sources" / module).mkdir(parents=True)
    (directory / "Package.swift").write_text(manifest)
    (directory / "Sources/YAML/A.swift").write_text(source)
    command = [sys.executable, ROOT / "scripts/module_imports.py"]
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    assert result.returncode == (1 if result.stderr else 0)
    return result.stderr.splitlines()


def test_declared_and_system_imports_pass(tmp_path):
    assert problems(tmp_path, source="import Bytes\nimport Glibc\n// import TopicLog\n") == []


@pytest.mark.parametrize("line", ["import TopicLog", "  package import TopicLog", "@_exported import enum TopicLog.A"])
def test_an_undeclared_import_fails(tmp_path, line):
    assert problems(tmp_path, source=line) == [
        "Sources/YAML/A.swift: add TopicLog to the dependencies of YAML in Package.swift"
    ]


def test_a_test_target_may_import_only_what_is_built_before_it(tmp_path):
    (tmp_path / "Tests/YAMLTests").mkdir(parents=True)
    (tmp_path / "Tests/YAMLTests/A.swift").write_text("import Inputs\n@testable import TopicLog\n")
    assert problems(tmp_path) == [
        "Tests/YAMLTests/A.swift: add TopicLog to the dependencies of YAMLTests in Package.swift"
    ]


def test_an_indirect_dependency_on_a_server_is_reported_with_its_path(tmp_path):
    (problem,) = problems(tmp_path, MANIFEST.replace('floor("YAML", [', 'floor("YAML", ["TopicLog", '))
    assert "ClientCommands -> Mesh -> YAML -> TopicLog" in problem


def test_a_renamed_module_does_not_disable_the_check(tmp_path):
    (problem,) = problems(tmp_path, MANIFEST.replace('"ClientCommands"', '"Tools"'))
    assert "no target ClientCommands" in problem
