"""A host with its own network, mount and process namespaces, and its own Docker engine."""

import os
import signal
import subprocess

from containers import call
from meridian import eventually

# A host's /proc lists only its own processes, so `ssh` finds the other hosts in /run/proc.
BOOT = """
mount -t tmpfs tmpfs /run; mount --bind "$1" "$2/home"; mkdir /run/proc; mount --bind /proc /run/proc
mount -t proc proc /proc; ip link set lo up
until ip route | grep -q eth0; do sleep 0.1; done
dockerd --data-root "$1.docker" &
wait
"""


class Host:
    def __init__(self, directory, bridge, interface):
        self.home, self.bridge, self.interface = directory / str(interface.ip), bridge, interface
        self.pid_file, self.link = directory / f"{interface.ip}.pid", f"mh{os.getpid()}-{interface.packed[-1]}"

    def boot(self):
        command = "unshare --net --mount --pid --fork --kill-child bash -ec".split()
        with open(f"{self.home}.log", "a") as log:
            self.process = subprocess.Popen([*command, BOOT, "boot", self.home, self.home.parent], stderr=log)
        self.pid = eventually(lambda: int(call("pgrep", "-P", self.process.pid)))
        mac = "02:00:" + self.interface.packed.hex(":")
        call(*f"ip link add {self.link} type veth peer name eth0 address {mac} netns {self.pid}".split())
        call(*f"ip link set {self.link} master {self.bridge} up".split())
        self.run(f"ip address add {self.interface} dev eth0; ip link set eth0 up")
        root = "docker info -f {{.DockerRootDir}}"
        eventually(lambda: self.run(root) == f"{self.home}.docker", within=120, every=1, what="Docker starts")
        self.pid_file.write_text(str(self.pid))

    def run(self, script):
        return call("nsenter", "-t", self.pid, "-n", "-m", "sh", "-ec", script)

    def lose_power(self):
        """The link goes first, so that no connection is closed."""
        if self.process.poll() is None:
            self.pid_file.unlink(missing_ok=True)
            call("ip", "link", "delete", self.link, codes=(0, 1))
            os.kill(self.pid, signal.SIGKILL)
            self.process.wait()
