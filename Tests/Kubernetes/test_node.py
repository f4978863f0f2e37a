"""docs/guides/kubernetes.md on a real node. Each test continues where the one before it ended."""

import contextlib

import pytest

from applications import NAMESPACE, Applications
from cluster import ROLES, SMALL, Release, say


@pytest.fixture(scope="module")
def us(shell):
    return Release(shell, "us")


@pytest.fixture(scope="module")
def eu(shell):
    return Release(shell, "eu")


@pytest.fixture(scope="module")
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture(scope="module")
def applications(shell, stack):
    shell.until(f"meridian failover plan {NAMESPACE} --to us")
    shell.follow("clients")
    return Applications(shell, stack)


def assert_equal(shell):
    report = shell.json(f"meridian verify {NAMESPACE} --json")
    assert report["verdict"] == "equal" and sorted(report["regions"]) == ["eu", "us"]
    say(f"verify: {report['comparedMessages']:,} messages are equal")


def test_two_regions_install_with_separate_secrets(shell, us, eu):
    shell.follow("values")
    shell.add_values("common.yaml", {"minReadySeconds": 1} | dict.fromkeys(ROLES, SMALL))
    # `us` has the default numbers of pods.
    shell.add_values("eu.yaml", {"etcd": {"replicas": 1}, "bookie": {"replicas": 3}, "proxy": {"replicas": 1}})
    shell.follow("install")
    shell.follow("contexts")
    others = set(eu.keys().values())
    shared = [name for name, value in us.keys().items() if value and value in others]
    assert not shared
    refused = shell.attempt("MERIDIAN_TOKEN=file://$PWD/us/admin.token meridian tenants list --context eu")
    assert refused.returncode != 0 and "token" in refused.stderr.lower(), refused
    assert "/zone-a" in shell.run("meridian bookie list --context us")


def test_one_apply_connects_them(shell):
    shell.follow("connect")
    shell.run("meridian mesh apply mesh.yaml --dry-run")


def test_applications_continue_through_deleted_pods(us, applications):
    keys = us.keys()
    proxies = " ".join(name for name in us.pods() if "-proxy-" in name)
    # With --now, the kubelet kills a server that has not stopped within two seconds.
    for pods in (
        "meridian-broker-0 meridian-etcd-0",
        "meridian-bookie-0",
        "meridian-broker-1 meridian-bookie-1 meridian-etcd-1 --now",
        f"{proxies} --now",
    ):
        say(f"deleting {pods}")
        us.kubectl(f"delete pod {pods}")
        us.await_ready()
        applications.await_progress()
    applications.check()
    assert not us.changed_keys(keys)


def test_an_upgrade_rolls_only_the_pods_that_it_concerns(shell, us, applications):
    keys, pods = us.keys(), us.pods()
    say("upgrading without a change")
    us.helm("upgrade")
    assert not us.replaced_since(pods)

    shell.follow("upgrade")
    us.await_ready()
    assert us.replaced_since(pods) == {"meridian-broker-0", "meridian-broker-1"}
    assert "500" in shell.run("meridian brokers get-runtime-config --context us | grep maxProducersPerTopic")
    applications.await_progress()

    say("changing a setting of the bookies")
    pods = us.pods()
    shell.add_values("common.yaml", {"bookie": {"settings": {"diskUsageWarnThreshold": 0.85}}})
    us.helm("upgrade")
    us.await_ready()
    assert us.replaced_since(pods) == {f"meridian-bookie-{number}" for number in range(4)}
    applications.check()

    say("running the daily renewal")
    us.kubectl("create job renewal --from cronjob/meridian-renew")
    us.kubectl("wait --for condition=Complete job/renewal --timeout 120s")
    assert not us.changed_keys(keys)


def test_a_scale_down_decommissions_the_bookie_first(shell, us, applications):
    def ledgers():
        return shell.json("meridian ledgers list --bookie meridian-bookie-3 --context us --json")

    refused = shell.attempt("kubectl scale statefulset meridian-bookie --replicas 3 -n meridian-us")
    assert refused.returncode != 0 and "denied" in refused.stderr, refused
    assert ledgers()
    pods = us.pods()
    shell.follow("scale")
    us.await_ready()
    assert us.replaced_since(pods) == {"meridian-bookie-3"} and "meridian-bookie-3" not in us.pods()
    assert not ledgers(), repr(ledgers())
    applications.check()


def test_applications_follow_a_failover(shell, applications):
    shell.until(f"meridian failover plan {NAMESPACE} --to eu")
    shell.follow("failover")
    applications.check()
    applications.numbers.finish()
    say(f"{applications.numbers.check_stored('eu'):,} numbers are stored once; {applications.shops}")
    assert_equal(shell)
    shell.run("meridian mesh apply mesh.yaml --dry-run")


def test_a_reinstall_keeps_data_and_keys(shell, us, applications):
    keys = us.keys()
    claims = {claim["metadata"]["uid"] for claim in us.items("persistentvolumeclaims")}
    shell.follow("uninstall")
    shell.until('test -z "$(kubectl get pods -n meridian-us --field-selector status.phase=Running -o name)"')
    applications.await_progress()

    say("reinstalling, with the decommissioned bookie and its old volume")
    us.helm("install", "--set bookie.replicas=4")
    us.test()
    assert not us.changed_keys(keys)
    assert {claim["metadata"]["uid"] for claim in us.items("persistentvolumeclaims")} == claims
    assert "writable" in shell.until("meridian bookie list --context us | grep meridian-bookie-3")
    shell.until(f"meridian failover plan {NAMESPACE} --to us")
    shell.run(f"meridian failover run {NAMESPACE} --to us --yes")
    applications.check()
    applications.numbers.check_stored("us")
    assert_equal(shell)


def test_a_witness_and_a_standalone_region_start(shell, stack):
    stack.close()
    for region in ("ap", "sa"):
        shell.run(f"kubectl create namespace meridian-{region}")
        shell.run(f"kubectl label namespace meridian-{region} pod-security.kubernetes.io/enforce=restricted")
    shell.follow("witness")
    witness, standalone = Release(shell, "ap"), Release(shell, "sa")
    say("installing a standalone region")
    shell.add_values("sa.yaml", {"mode": "standalone", "region": "sa", "publicAddress": "sa.example.com"})
    standalone.helm("install")
    for release in (witness, standalone):
        release.test()
    assert (list(witness.pods()), list(standalone.pods())) == (["meridian-witness-0"], ["meridian-standalone-0"])
    shell.follow("contexts", regions="ap sa")

    say("joining the witness")
    shell.run("echo 'witness: ap' >>mesh.yaml && meridian mesh apply mesh.yaml --yes")
    shell.run("meridian mesh apply mesh.yaml --dry-run")

    say("replacing the pod of the standalone region")
    shell.run("meridian topics create-subscription public/default/kept -s reader --context sa")
    shell.run("meridian produce public/default/kept hello --context sa")
    standalone.kubectl("delete pod meridian-standalone-0")
    standalone.await_ready()
    assert shell.until("meridian consume public/default/kept -s reader -n 1 --timeout 30s --context sa") == "hello\n"
