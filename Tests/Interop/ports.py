"""Ports for the servers of the tests. Parallel workers and concurrent runs each reserve their own block of them."""

import functools
import itertools
import socket

BLOCK_SIZE = 500
# These avoid the ports of the shipped topologies and Compose files, and the range (32768 and up) of outgoing connections,
# which could take the port of a server while it is stopped.
BLOCK_STARTS = [*range(20_000, 26_000, BLOCK_SIZE), *range(10_500, 16_000, BLOCK_SIZE)]


def is_free(port):
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


class PortBlock:
    """Consecutive free ports that no other test gets until `release` is called or this process exits."""

    def __init__(self):
        for start in BLOCK_STARTS:
            self.ports = range(start + 1, start + BLOCK_SIZE)
            # The first port is the lock, so a run that is killed leaves no stale reservation.
            self._lock = socket.socket()
            try:
                self._lock.bind(("127.0.0.1", start))
            except OSError:
                self.release()
                continue
            if all(map(is_free, self.ports)):
                self._cycle = itertools.cycle(self.ports)
                return
            self.release()
        raise AssertionError(f"all {len(BLOCK_STARTS)} blocks of test ports are in use; run fewer workers")

    def take(self, count):
        """The next free ports. A port is reused only after all others have had their turn."""
        ports = list(itertools.islice(filter(is_free, itertools.islice(self._cycle, len(self.ports))), count))
        assert len(ports) == count, f"fewer than {count} ports are free in {self.ports}"
        return ports

    def release(self):
        self._lock.close()


_own_block = functools.cache(PortBlock)


def free_ports(count):
    """Ports that nothing listens on, from this process's block."""
    return _own_block().take(count)
