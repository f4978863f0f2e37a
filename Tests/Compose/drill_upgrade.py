"""A site that the scripts and the image of 0.3.0 have created is upgraded, gets etcd 3.5, and returns to 0.3.0."""

import os
import shutil

import pytest

from containers import IMAGE, call
from site_drills import DrillSite
from site_hosts import UPGRADE, block_with, hosts
from topology import ROOT

OLD = "meridian:test-0.3.0"


@pytest.fixture
def released(tmp_path):
    """The directory docker/ of 0.3.0, whose image is built with it."""
    if "MERIDIAN_0_3_0" not in os.environ:
        pytest.skip("MERIDIAN_0_3_0 is not set")
    context = tmp_path / "released"
    call("git", "archive", "-o", tmp_path / "released.tar", "c886637", "docker")
    shutil.unpack_archive(tmp_path / "released.tar", context)
    call("strip", "--strip-debug", "-o", context / "meridian", os.environ["MERIDIAN_0_3_0"])
    options = "--network host -f docker/Dockerfile --target prebuilt --build-arg RUNTIME_IMAGE".split()
    call("docker", "build", *options, "-t", OLD, ".", cwd=context)
    yield context / "docker"
    call("docker", "image", "rm", OLD)


def test_an_upgrade_and_a_rollback(released, tmp_path):
    with hosts(tmp_path, ["us"], DrillSite) as site:

        def etcd():
            return site.run("us", "docker/site.sh meridian etcd members")

        site.run("us", f"rm -r docker; cp -r {released} .")
        site.start(f"MERIDIAN_IMAGE={OLD}")
        del site.environment["MERIDIAN_IMAGE"]
        site.run("us", f"cp -r {ROOT}/docker .; docker/site.sh backup before.backup")
        with site.drill("upgrade from 0.3.0, with one proxy"):
            site.run("us", f"MERIDIAN_IMAGE={IMAGE} docker/site.sh roll")
        assert etcd().count("3.4.23") >= 3
        site.doctor(0, "3.4.23")
        site.connect(site.run("us", "docker/site.sh add proxy"))
        with site.drill("upgrade etcd"):
            site.run("us", block_with("upgrade-etcd", UPGRADE) + "test -s us.backup")
        site.run("us", "docker/site.sh revoke --role leaked")
        with site.drill("return to 0.3.0 with etcd 3.5"):
            printed = site.run("us", f"MERIDIAN_IMAGE={OLD} docker/site.sh roll", codes=(1,), merged=True)
        assert printed.count("accepts revoked tokens") == 2
        assert "0.3.0" in site.run("us", "docker/site.sh compose exec -T broker-1 meridian --version")
        assert etcd().count(" 3.5.") >= 3
