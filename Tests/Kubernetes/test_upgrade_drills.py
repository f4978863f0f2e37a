"""A Helm release of 0.3.0 is upgraded in place, and returns. Each test continues where the one before it ended."""

import os
import re
import shlex

import pytest

from cluster import ROOT
from drilled_region import DrilledRegion

pytestmark = pytest.mark.skipif(not os.environ.get("MERIDIAN_0_3_0"), reason="needs MERIDIAN_0_3_0")


@pytest.fixture(scope="module")
def region(shell):
    shell.run(f"git -C {shlex.quote(str(ROOT))} archive --prefix earlier/ c886637 charts docker/observability | tar -x")
    with DrilledRegion(shell) as region:
        region.install("earlier/charts/meridian", "--set image.tag=0.3.0")
        yield region


def etcd_versions(region):
    return re.findall(r"\b(3\.\d)\.\d+\b", region.tools("etcd members"))


def test_the_upgrade_keeps_etcd(region):
    with region.drill("upgrade from 0.3.0"):
        region.helm("upgrade")
    region.await_healthy()
    region.test()
    assert etcd_versions(region) == ["3.4"] * 3
    assert "3.4.23" in region.shell.run("meridian doctor --wide")


def test_an_empty_member_rejoins_with_the_old_etcd(region):
    with region.drill("replace a volume of etcd 3.4"):
        region.shell.follow("member")
    assert etcd_versions(region) == ["3.4"] * 3


def test_etcd_is_upgraded_separately(region):
    pods, members = region.pods(), {f"meridian-etcd-{number}" for number in range(3)}
    with region.drill("upgrade etcd"):
        region.shell.follow("etcd")
    assert etcd_versions(region) == ["3.5"] * 3 and region.replaced_since(pods) == members
    for member in members:
        region.kubectl(f"exec {member} -- test -s /data/etcd.before-upgrade/member/snap/db")


def test_meridian_returns_and_keeps_the_newer_etcd(region):
    pods = region.pods()
    assert region.shell.attempt("helm rollback meridian 1 -n meridian-us").returncode != 0
    assert "toolsImage.tag" in region.job_log("secrets") and not region.replaced_since(pods)
    region.shell.run("helm rollback meridian -n meridian-us")
    with region.drill("return to 0.3.0"):
        region.shell.follow("return")
    assert "0.3.0" in region.kubectl("exec meridian-broker-0 -- meridian --version")
    assert not [name for name in region.replaced_since(pods) if "etcd" in name]
    region.test()
    with region.drill("upgrade again"):
        region.helm("upgrade")
    region.await_healthy()
