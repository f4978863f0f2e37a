"""The example `topologies/with-pulsar`, started by its own scripts on free ports."""

import os
import pathlib
import re
import shutil
import subprocess

from meridian import BINARY, eventually
from sites import Site
from topology import ROOT, Topology

FOLDER = "topologies/with-pulsar"


class Cluster(Site):
    """A cluster of the example. Unlike a plain site, it creates its own keys and settings."""

    secret = property(lambda self: (self.directory / "secret.key").read_bytes())

    def __init__(self, example, name, number):
        self.example, self.name, self.process = example, name, None
        self.directory = example.directory / ".with-pulsar" / name
        self.certs = self.directory / "certs"
        self.pulsar_port, self.tls_port, self.admin_port, https_port = (
            int(example.moved(f"{number}{port}")) for port in (6650, 6651, 8080, 8081)
        )
        self.https_url = f"https://localhost:{https_port}"

    def start(self):
        example = self.example
        with open(example.directory / f"{self.name}.log", "ab") as log:
            self.process = subprocess.Popen(
                [f"{FOLDER}/start.sh", self.name],
                cwd=example.directory,
                env=example.environment,
                stdout=log,
                stderr=log,
            )
        eventually(
            lambda: self.process.poll() is not None or self.admin("GET", "namespaces/public/default"), 300, every=0.3
        )
        assert self.process.poll() is None, pathlib.Path(log.name).read_text()[-3000:]
        # The health check loads a topic. On a busy machine, Pulsar needs longer for its first one than a command waits.
        eventually(lambda: self.call("GET", "brokers/health").ok, 300, every=0.3)


class Example(Topology):
    def __init__(self, directory):
        super().__init__("with-pulsar", directory)
        for file in pathlib.Path(shutil.copytree(ROOT / FOLDER, directory / FOLDER)).iterdir():
            file.write_text(self.moved(file.read_text()))
        tools, home = directory / "bin", pathlib.Path(os.environ["PULSAR_HOME"]).resolve()
        tools.mkdir()
        (tools / "meridian").symlink_to(os.path.abspath(BINARY))
        # An installation that was assembled from jars may have only one launcher.
        admin = "pulsar-admin" if (home / "bin/pulsar-admin").exists() else "pulsar admin"
        for name, command in {"pulsar": "pulsar", "pulsar-admin": admin}.items():
            (tools / name).write_text(f'#!/bin/sh\nexec "{home}"/bin/{command} "$@"\n')
            (tools / name).chmod(0o755)
        self.environment = os.environ | {
            "PATH": f"{tools}:{os.environ['PATH']}",
            "PULSAR_HOME": str(directory),
        }
        self.us, self.legacy = Cluster(self, "us", 1), Cluster(self, "legacy", 2)

    def shell(self, script):
        """Runs a script after env.sh, and returns its output."""
        ended = subprocess.run(
            ["bash", "-exc", f"source {FOLDER}/env.sh\n{self.moved(script)}"],
            cwd=self.directory,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=300,
        )
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout

    def step(self, heading, page="docs/guides/replicate-with-pulsar.md"):
        """Runs the block marked `sh step` below a heading."""
        return self.shell(re.search(rf"# {heading}\n.*?```sh step\n(.*?)```", (ROOT / page).read_text(), re.S)[1])
