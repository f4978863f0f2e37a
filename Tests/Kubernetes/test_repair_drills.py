"""The repairs of docs/guides/kubernetes.md, each under a running application."""

import pathlib
import re
import shutil

import pytest

from cluster import TIMEOUT
from meridian import eventually


@pytest.fixture(autouse=True)
def ends_healthy(request, region):
    yield
    if not request.session.testsfailed:
        region.await_healthy()


def disk(region, pod):
    volume = region.kubectl(f"get pvc data-{pod} -o jsonpath={{.spec.volumeName}}")
    return pathlib.Path(region.kubectl(f"get pv {volume} -o jsonpath={{.spec.local.path}}"))


def lose_volume(region, pod):
    """The pod's successor cannot mount its disk."""
    path = disk(region, pod)
    lost = path.rename(path.with_suffix(".lost"))
    region.kubectl(f"delete pod {pod} --now")
    shutil.rmtree(lost)


def await_log(region, source, text):
    eventually(lambda: text in region.kubectl(f"logs {source} --tail 5"), TIMEOUT, 2, f"{source} logs {text!r}")


def test_an_etcd_member_is_replaced_and_an_update_waits_for_it(region):
    region.test()
    with region.drill("replace an etcd volume, with an update waiting"):
        lose_volume(region, "meridian-etcd-1")
        pods = region.pods()
        region.kubectl("rollout restart statefulset meridian-etcd")
        region.await_diagnosis("meridian-etcd-1")
        assert region.shell.attempt("helm test meridian -n meridian-us").returncode != 0
        assert "meridian-etcd-1" in region.kubectl("logs meridian-test")
        assert region.replaced_since(pods) == {"meridian-etcd-1"}
        region.shell.follow("member")
        assert region.replaced_since(pods) == {f"meridian-etcd-{number}" for number in range(3)}


def test_a_bookie_is_replaced(region):
    with region.drill("replace a bookie's volume"):
        assert region.shell.json("meridian ledgers list --bookie meridian-bookie-1 --json")
        lose_volume(region, "meridian-bookie-1")
        region.await_diagnosis("meridian-bookie-1", "bookie replace")
        region.shell.follow("bookie")
        region.tools("ok-to-stop bookie --each --wait 3m")


def test_an_upgrade_repairs_the_broker_that_is_down(region):
    with region.drill("repair a broker with an upgrade"):
        assert "maxProducers" in region.refusal("--set broker.settings.maxProducersPerTopic=many", "check-broker")
        # The first pod, which Kubernetes' own rolling update would replace last.
        region.kubectl("set image pod/meridian-broker-0 broker=localhost/pause:test")
        region.await_diagnosis("meridian-broker-0")
        region.shell.add_values("us.yaml", {"broker": {"settings": {"superUserRoles": "admin,ops"}}})
        region.helm("upgrade")
        assert re.findall(r"replacing meridian-broker-(\d)", region.kubectl("logs deploy/meridian-tools")) == ["0", "1"]


def test_members_are_added_and_removed(region):
    def await_members(count):
        region.await_healthy()
        eventually(
            lambda: len(re.findall("^(etcd|bookie|broker|proxy) ", region.tools("members list"), re.M)) == count,
            TIMEOUT,
            2,
        )

    with region.drill("add a bookie, a broker and a proxy"):
        region.helm("upgrade", "--set bookie.replicas=5,broker.replicas=3,proxy.replicas=3")
        await_members(14)
    with region.drill("remove a bookie, a broker and a proxy"):
        region.helm("upgrade")
        await_members(11)
    assert not re.search("meridian-(bookie-4|broker-2)", region.shell.run("meridian doctor --wide"))
    region.test()


def test_volumes_are_enlarged(region):
    pods = region.pods()
    with region.drill("enlarge the bookies' claims"):
        region.shell.add_values("us.yaml", {"bookie": {"storage": {"size": "200Gi"}}})
        assert "--cascade=orphan" in region.refusal("", "prepare")
        region.kubectl("""patch storageclass local --patch '{"allowVolumeExpansion": true}'""")
        region.helm("upgrade")
    sizes = {one["metadata"]["name"]: one["spec"]["resources"]["requests"]["storage"] for one in region.items("pvc")}
    assert {sizes[f"data-meridian-bookie-{number}"] for number in range(4)} == {"200Gi"}
    assert not region.replaced_since(pods)


def test_an_update_passes_a_space_alarm(region):
    with region.drill("raise etcd's quota under a space alarm"):
        pods = region.pods()
        region.helm("upgrade", "--set etcd.settings.quota-backend-bytes=4096 --wait=false --no-hooks")
        region.await_diagnosis("clear-alarm")
        eventually(lambda: "meridian-etcd-0" in region.replaced_since(pods), TIMEOUT, 2, "the update ends")
        region.helm("upgrade")
        region.shell.follow("alarm")
    with region.drill("defragment etcd"):
        region.tools("etcd defragment")


def test_the_metadata_is_restored(region):
    with region.drill("restore the metadata after all etcd volumes are lost"):
        region.shell.follow("backup")
        region.shell.run("meridian produce acme/orders/newer hello")
        region.kubectl("delete pvc,pod -l app.kubernetes.io/component=etcd --now")
        for number in range(3):
            await_log(region, f"meridian-etcd-{number}", "waiting")
        region.await_diagnosis()
        region.shell.follow("restore")
    region.shell.run("meridian ledgers adopt acme/orders/newer")
    assert region.shell.run("meridian consume acme/orders/newer -s adopted -n 1 --timeout 30s") == "hello\n"
