"""`site.sh backup-key` against a Docker whose volumes are directories. Tests/Compose uses real containers."""

import os
import subprocess

from topology import ROOT

DOCKER = """#!/bin/bash
[ "$1" = run ] || exit 0
while [ "$1" != --entrypoint ]; do shift; done
set -- "$2" "${@:4}"
set -- "${@//\\/secrets/$VOLUMES}"
exec "${@//\\/authority/$VOLUMES}"
"""
OLD, NEW = (f"meridian-backup-key:{letter * 43}=\n" for letter in "AB")


def test_a_key_can_be_added_but_not_dropped(tmp_path):
    for name in ("broker", "admin", "site"):
        (tmp_path / name).mkdir()
    (tmp_path / "site/site.env").write_text("REGION=us\nADVERTISED_ADDRESS=us.invalid\n")
    (tmp_path / "docker").write_text(DOCKER)
    (tmp_path / "docker").chmod(0o755)
    (tmp_path / "store").write_text("[default]\n")
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "SITE_DIR": "site", "VOLUMES": str(tmp_path)}

    def install(text, *more):
        (tmp_path / "a key").write_text(text)
        command = [ROOT / "docker/site.sh", "backup-key", "a key", *more]
        return subprocess.run(command, cwd=tmp_path, env=os.environ | variables, capture_output=True, timeout=60)

    assert b"--credentials-file /certs/backup.credentials" in install(OLD, "store").stdout
    assert install(f"# two keys\r\n{OLD}{NEW}").returncode == 0
    assert b"lacks a key" in install(f"# {OLD}{NEW}").stderr
    assert b"contains no key" in install("").stderr
    for role in ("broker", "admin"):
        files = {file.name: (file.read_text(), file.stat().st_mode & 0o777) for file in (tmp_path / role).iterdir()}
        assert files == {"backup.key": (OLD + NEW, 0o600), "backup.credentials": ("[default]\n", 0o600)}
