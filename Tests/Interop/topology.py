"""The shipped topologies, on free ports."""

import os
import pathlib
import re
import subprocess
import weakref

from meridian import BINARY
from ports import PortBlock
from processes import run

ROOT = pathlib.Path(__file__).parents[2]


class Topology:
    def __init__(self, name, directory):
        self.name, self.directory = name, directory
        # The ports of a region's processes follow from its first ones.
        block = PortBlock()
        weakref.finalize(self, block.release)
        self.base = block.ports[0]

    def moved(self, text):
        """The text with this mesh's ports for the usual ones."""

        def port(match):
            number = int(match[2])
            return str(self.base + 120 * (int(match[1]) - 1) + number - (6650 if number < 8000 else 8078))

        return re.sub(r"\b([1234])(66\d\d|8[01]\d\d)\b", port, text)

    def shell(self, script):
        script = f'meridian() {{ timeout 60 "{os.path.abspath(BINARY)}" "$@"; }}\n' + self.moved(script)
        subprocess.run(["bash", "-exc", script], cwd=self.directory, check=True)

    def __enter__(self):
        file = self.directory / "topology.yaml"
        file.write_text(self.moved((ROOT / "topologies" / self.name / file.name).read_text()))
        run("mesh", "up", file, "--detach", "--data", self.directory / ".meridian")
        return self

    def __exit__(self, *_):
        run("mesh", "down", "--data", self.directory / ".meridian")
