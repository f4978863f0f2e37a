"""`site.sh restore` against a Docker that cannot start containers. Tests/Compose covers the restores that succeed."""

import os
import subprocess
import tarfile

from topology import ROOT


def test_an_unreadable_volume_does_not_count_as_empty(tmp_path):
    docker, backup = tmp_path / "docker", tmp_path / "us.backup"
    docker.write_text('#!/bin/sh\n[ "$1" != run ]\n')
    docker.chmod(0o755)
    with tarfile.open(backup, "w:gz") as archive:
        for name in ("site.env", "broker.conf", "bookie.conf", "keys.tar", "metadata.dump"):
            (tmp_path / name).write_text("REGION=us\n")
            archive.add(tmp_path / name, name)
    environment = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "SITE_DIR": str(tmp_path / "a site")}
    command = [ROOT / "docker/site.sh", "restore", backup, "--metadata"]
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
    assert ended.returncode == 1 and "failed to read the volume meridian-site-us_ledgers-1" in ended.stderr
