"""Runs HAProxy with the configuration that `meridian failover client-config` prints, and resolves its name for clients."""

import os
import re
import shutil
import signal
import subprocess

from meridian import eventually

HAPROXY = shutil.which("haproxy", path=f"{os.environ['PATH']}:/usr/sbin")
UNSHARE = ["unshare", "--mount", *(["--map-root-user"] if os.geteuid() else [])]
HAS_PRIVATE_HOSTS = subprocess.run([*UNSHARE, "true"], capture_output=True).returncode == 0


def with_hosts(command, directory, name, address):
    """Resolves `name` to `address` for this command only. Go and Java read /etc/hosts themselves, and not through NSS."""
    hosts = directory / f"{name}.hosts"
    if not hosts.exists():
        hosts.write_text(f"127.0.0.1 localhost {os.uname().nodename}\n{address} {name}\n")
    return [*UNSHARE, "sh", "-c", 'mount --no-mtab --bind "$0" /etc/hosts && exec "$@"', hosts, *command]


class Balancer:
    """The only change to the printed file is that HAProxy listens on loopback."""

    def __init__(self, directory, setup, standby, host="127.0.0.1"):
        self._text, self._standby, self.log = setup["settings"]["haproxy"], standby, directory / "haproxy.log"
        self._file, self._processes = directory / "haproxy.cfg", []
        self._file.write_text(re.sub(r"(?m)^( +bind )\S*:(\d+)\b.*", rf"\g<1>{host}:\2", self._text) + "\n")
        self.log.write_text("")

    def __enter__(self):
        try:
            self._start(self._standby)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for process in self._processes:
            process.kill()
            process.wait()

    def reload(self, standby):
        """As HAProxy's own reload does: the old process stops listening, and keeps its connections."""
        old = self._processes[-1]
        self._start(standby)
        old.send_signal(signal.SIGUSR1)

    def _start(self, standby):
        """Returns once HAProxy knows that `standby` is not active."""
        earlier = len(self.log.read_text())
        with open(self.log, "a") as log:
            process = subprocess.Popen([HAPROXY, "-db", "-n", "500", "-f", self._file], stdout=log, stderr=log)
        self._processes.append(process)
        servers = set(re.findall(rf"server ({standby}-\S+)", self._text))

        def has_checked():
            assert process.poll() is None, self.log.read_text()
            return servers <= set(re.findall(r"/(\S+) is DOWN", self.log.read_text()[earlier:]))

        eventually(has_checked, within=60, what="HAProxy has checked the regions")
