"""Runs HAProxy with the configuration that `meridian failover client-config --address` prints."""

import contextlib
import os
import shutil
import subprocess

from meridian import eventually

HAPROXY = shutil.which("haproxy", path=f"{os.environ['PATH']}:/usr/sbin")


@contextlib.contextmanager
def balancer(directory, setup, standby):
    """Returns once HAProxy knows that `standby` is not active. The only change is that it listens on loopback."""
    text, log = setup["settings"]["haproxy"], directory / "haproxy.log"
    (directory / "haproxy.cfg").write_text(text.replace("bind :", "bind 127.0.0.1:") + "\n")
    command = [HAPROXY, "-db", "-n", "500", "-f", directory / "haproxy.cfg"]
    with open(log, "w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:

        def has_checked():
            assert process.poll() is None, log.read_text()
            return log.read_text().count(f"/{standby}-") >= text.count(f"server {standby}-")

        try:
            eventually(has_checked, within=60, what="HAProxy has checked the regions")
            yield
        finally:
            process.kill()
