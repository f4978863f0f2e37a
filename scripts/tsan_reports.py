#!/usr/bin/env python3
"""Prints ThreadSanitizer's reports that are not suppressed, and fails if there is one: tsan_reports.py DIRECTORY SUPPRESSIONS.

The servers write only addresses. A server that looked the names up itself would stall for long enough to lose its leases,
and would lose the report if it were killed meanwhile.
"""

import pathlib
import re
import subprocess
import sys

Frame = tuple[str, str]
# The stack_trace_format of test-tsan.sh
FRAME: re.Pattern[str] = re.compile(r"^( +#\d+) (\S+) (0x[0-9a-f]+)$", re.MULTILINE)
ACCESS: re.Pattern[str] = re.compile(r"^  \S.* by (?:main thread|thread T\d+).*:\n +#0 (\S+) ", re.MULTILINE)


def read_suppressions(file: pathlib.Path) -> list[str]:
    lines: list[str] = [line for line in file.read_text().splitlines() if line and not line.startswith("#")]
    for line in lines:
        if not re.fullmatch(r"(race|access)_top:\S+", line):
            sys.exit(f'invalid suppression "{line}" in {file}: expected race_top:NAME or access_top:NAME')
    return lines


def look_up(frames: list[Frame]) -> dict[Frame, str]:
    """The mangled name of each frame's function."""
    command: list[str] = ["llvm-symbolizer", "--no-inlines", "--no-demangle"]
    request: str = "".join(f'"{module}" {offset}\n' for module, offset in frames)
    answers: str = subprocess.run(command, input=request, capture_output=True, text=True, check=True).stdout
    return dict(zip(frames, (answer.split("\n")[0] for answer in answers.split("\n\n")[:-1]), strict=True))


def is_suppressed(report: str, suppressions: list[str]) -> bool:
    functions: list[str] = ACCESS.findall(report)[:2]
    for kind, _, name in (line.partition(":") for line in suppressions):
        title, count = ("data race", 1) if kind == "race_top" else ("Swift access race", 2)
        if report.startswith(f"WARNING: ThreadSanitizer: {title}") and sum(name in one for one in functions) >= count:
            return True
    return False


def main(directory: pathlib.Path, suppressions: list[str]) -> int:
    texts: dict[str, str] = {file.name: file.read_text(errors="replace") for file in sorted(directory.iterdir())}
    frames: set[Frame] = {(frame[2], frame[3]) for text in texts.values() for frame in FRAME.finditer(text)}
    names: dict[Frame, str] = look_up(sorted(frames))
    problems: list[str] = []
    suppressed: int = 0
    for file, text in texts.items():
        text = FRAME.sub(lambda frame: f"{frame[1]} {names[frame[2], frame[3]]} ({pathlib.Path(frame[2]).name})", text)
        # Whatever else is in the file, such as a failure of the sanitizer, is a problem too.
        text = re.sub(r"^ThreadSanitizer: reported \d+ warnings$", "", text, flags=re.MULTILINE)
        for report in filter(None, map(str.strip, text.split("=" * 18 + "\n"))):
            if is_suppressed(report, suppressions):
                suppressed += 1
            else:
                problems.append(f"--- {file}\n{report}\n")
    subprocess.run(["swift", "demangle", "--simplified"], input="".join(problems), text=True, check=True)
    print(f"ThreadSanitizer: {len(problems)} problems, {suppressed} suppressed reports")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]), read_suppressions(pathlib.Path(sys.argv[2]))))
