"""The lint rule against tuples that the optimizer can corrupt."""

import pathlib
import subprocess
import sys

import pytest

SCRIPT = pathlib.Path(__file__).parents[2] / "scripts/awaited_tuples.py"


@pytest.mark.parametrize(
    ("source", "is_refused"),
    [
        ("group.addTask { (id, try await recover(id)) }", True),
        ("return (\n  name: name,\n  value: try? await ask()\n)", True),
        ("results.append((region, .success(try await work())))", True),
        ("return try await (id, recover(id))", True),
        ('log("a ) \\(f("(")) b"); return (await measure(), [])', True),
        ("zip(asked, try await read(asked))", False),
        ("for try await (id, reader) in group {}", False),
        ("let both = (id, { await recover(id) })", False),
        ("let value = (try? await read(a, b)) ?? 0", False),
        ('print("(a, await b)")  // (a, await b)', False),
    ],
)
def test_a_tuple_that_awaits_is_refused(tmp_path, source, is_refused):
    (tmp_path / "A.swift").write_text(f"import A\n{source}\n")
    result = subprocess.run([sys.executable, SCRIPT, tmp_path], capture_output=True, text=True)
    assert (result.returncode, "A.swift:2: " in result.stderr) == (int(is_refused), is_refused)
