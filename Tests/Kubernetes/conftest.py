"""Fixtures of the tests that run inside node.sh."""

import pytest

from cluster import Shell, describe
from drilled_region import DrilledRegion


@pytest.fixture(scope="session")
def shell(request):
    shell = Shell()
    yield shell
    if request.session.testsfailed:
        print(describe(shell), f"\nThe applications' logs are in {shell.directory}.")


@pytest.fixture(scope="session")
def region(shell):
    with DrilledRegion(shell) as region:
        region.install(values={"keys": {"reloadSeconds": 35}})
        yield region
