"""The earlier releases, for tests of upgrades, rollbacks and links. A test is skipped unless its release's variable is set."""

import functools
import os
import subprocess

import pytest
import requests

from meridian import BINARY


@functools.cache
def version(binary):
    """The number that `--version` prints."""
    return subprocess.check_output([binary, "--version"], text=True, timeout=60).split()[1]


def assert_runs(admin_url, binary, **options):
    """Fails unless the broker at this URL reports the version of the binary."""
    assert requests.get(f"{admin_url}/admin/v2/brokers/version", timeout=30, **options).text == version(binary)


class Release:
    """`required` is a mark that skips a test unless `variable` has the path of the release's binary."""

    def __init__(self, number, variable):
        self.number, self.variable = number, variable
        self.is_available = bool(os.environ.get(variable))
        self.required = pytest.mark.skipif(not self.is_available, reason=f"{variable} is not set")

    @property
    def binary(self):
        """Checks the versions, because a test of two releases would also pass with the same one twice."""
        path = os.environ[self.variable]
        assert version(path) == self.number, f"{self.variable} is release {version(path)}: expected {self.number}"
        assert version(BINARY) != self.number, f"{BINARY} is release {self.number}: expected a later one"
        return path


V0_1_0 = Release("0.1.0", "MERIDIAN_EARLIER")
V0_2_0 = Release("0.2.0", "MERIDIAN_PREVIOUS")
V0_3_0 = Release("0.3.0", "MERIDIAN_0_3_0")
V0_4_0 = Release("0.4.0", "MERIDIAN_0_4_0")


def each_release(*releases):
    """Runs a test once for each of these, as its argument `release`."""
    return pytest.mark.parametrize("release", [pytest.param(r, id=r.number, marks=r.required) for r in releases])
