"""`meridian mesh rebuild` with automatic failover, and a mesh file that is out of date."""

import shutil
from pathlib import Path

import pytest

from auto_drills import TIMEOUT, WITNESS, AutoDrill, Voters
from meridian import eventually
from processes import run
from sites import Sites
from test_copy_audit import assert_backlog, await_replicated, publish

# Since it was written, `former` has lost its grant, the retention has grown, and drill/gone was deleted.
STALE_FILE = """
regions: {{ us: {{ linkUrl: "{us}" }}, eu: {{ linkUrl: "{eu}" }} }}
witness: witness
links: [{{ between: [us, eu] }}]
tenants: {{ drill: {{}} }}
namespaces:
  drill/gone: {{}}
  drill/orders:
    retentionTime: 1h
    replicationQuorum: 2
    autoFailover: {{ continueAlone: true }}
    grants: {{ former: [produce] }}
    policies: {{ protection: {{ keep: 1d }}, enforcedResidencyDeny: [cn] }}
    overrides: {{ us: {{ policies: {{ maxProducersPerTopic: 7 }} }} }}
"""
THREE_REGIONS_FILE = """
regions: { us: {}, eu: {}, ap: {} }
links: [{ between: [us, eu] }, { between: [us, ap] }, { between: [eu, ap] }]
"""
ONE_WAY_FILE = """
regions: { us: {}, eu: {} }
links: [{ between: [us, eu] }]
tenants: { drill: {} }
namespaces:
  drill/in: { retentionTime: 1d, overrides: { us: { sendTo: [] } } }
  drill/out: { retentionTime: 1d, overrides: { eu: { sendTo: [] } } }
"""
OVERRIDES_FILE = """
regions: { us: {}, eu: {}, ap: {} }
links: [{ between: [us, eu] }, { between: [us, ap] }, { between: [eu, ap] }]
tenants: { drill: { adminRoles: [ops], overrides: { eu: { adminRoles: [local] }, ap: { adminRoles: [local] } } } }
namespaces:
  drill/foreign:
    retentionTime: 1d
    grants: { app: [produce, consume], former: [produce, consume] }
    overrides:
      eu: &other
        policies: { messageTTL: 20s, retention: { retentionTimeInMinutes: 0, retentionSizeInMB: 0 } }
        grants: { analytics: [consume], former: [consume] }
      ap: *other
  drill/own:
    syncPolicies: true
    grants: { app: [produce, consume] }
    overrides: { us: { grants: { app: [produce], billing: [consume] }, subscriptionGrants: { s: [billing] } } }
  drill/lists:
    syncPolicies: true
    topicPolicies: { a: { replication: [us, eu] }, e: { replication: [us, ap] } }
    overrides:
      ap: { topicPolicies: { a: { replication: [ap] } } }
      eu: { topicPolicies: { e: { replication: [eu] } } }
"""


@pytest.fixture
def voters(tmp_path):
    with Voters(tmp_path) as voters:
        yield voters


def destroy(site):
    site.kill()
    shutil.rmtree(site.directory / "data")


def write_file(voters):
    path = voters.directory / "mesh.yaml"
    path.write_text(STALE_FILE.format(us=voters.link_url("eu", "us"), eu=voters.link_url("us", "eu")))
    return path


def test_a_destroyed_region_becomes_a_full_member_and_takes_over(voters):
    us, eu, file = voters.us, voters.eu, write_file(voters)
    rebuild = ("mesh", "rebuild", file, "--region=us", "--yes")
    with AutoDrill(voters, "orders") as drill, AutoDrill(voters, "unlisted", options=None) as unlisted:
        unlisted.cli("failover run", "--to=us --yes")
        for one in (drill, unlisted):
            publish(one, "t", range(5))
            await_replicated(one, "t", 5)
            one.await_ok()
        destroy(us)
        drill.await_failover()
        publish(drill, "t", range(5, 10), "eu")
        us.start("--closed")
        before = eu.admin("GET", f"namespaces/{drill.namespace}")

        assert "us is still the active region of drill/unlisted" in voters.run(*rebuild, code=1)
        assert us.admin("GET", "clusters") == ["us"]
        unlisted.cli("failover run", "--to=eu --force --yes")
        voters[WITNESS].kill()
        output = voters.run(*rebuild, code=1)
        assert "both other voters must answer" in output and "us stays closed" in output, output
        voters[WITNESS].start()
        eventually(lambda: drill.is_active("eu"), TIMEOUT)

        output = voters.run(*rebuild)
        assert "refill drill/" not in output and "us can take over drill/orders" in output, output
        assert "is lost. That can affect drill/unlisted." in output, output
        assert "the file has drill/gone in us" in output and drill.is_active("eu")
        assert "configured" not in drill.decisions("us") and "leaseLifted" not in drill.decisions("eu")
        after, own = (site.admin("GET", f"namespaces/{drill.namespace}") for site in (eu, us))
        for key in ("auth_policies", "retention_policies"):
            assert before[key] == after[key] == own[key]
        limit = f"namespaces/{drill.namespace}/maxProducersPerTopic"
        assert (us.admin("GET", limit), eu.admin("GET", limit)) == (7, None)
        assert us.admin("GET", f"namespaces/{drill.namespace}/enforcedResidencyDeny") == ["cn"]
        assert us.admin("GET", f"namespaces/{drill.namespace}/protection") == {"keepSeconds": 86400}
        assert eu.admin("GET", f"namespaces/{drill.namespace}/protection") is None
        drill.await_ok()

        eu.kill()
        eventually(lambda: drill.is_active("us"), TIMEOUT, 0.5, "us has taken over")
        assert_backlog(drill, "us", "t", range(10))
        unlisted.cli("failover run", "--to=us --force --yes")
        assert_backlog(unlisted, "us", "t", range(5))


def test_a_region_without_a_vote_fails_plans_until_the_printed_remedy_has_run(voters):
    file = write_file(voters)
    with AutoDrill(voters, "orders") as drill:
        publish(drill, "t", range(5))
        destroy(voters.eu)
        voters.eu.start("--closed")
        voters.join("us", "eu")
        drill.cli("replication refill", "--region=eu --yes")
        voters.join("eu", WITNESS)
        eventually(lambda: drill.state("eu")["isVoteLost"], TIMEOUT)

        remedy = "meridian failover auto enable drill/orders --active us --witness witness --continue-alone"
        for command in (("failover", "plan", drill.namespace, "--to=eu"), ("mesh", "apply", file, "--dry-run")):
            assert remedy in " ".join(voters.run(*command, code=1).split())
        eventually(lambda: remedy in drill.lag(), TIMEOUT, 0.5)
        assert "Start eu" not in drill.lag() and "Repair its link" not in drill.lag()
        output = voters.run(*remedy.split()[1:], "--yes")
        assert "Restore the vote of eu" in output and "Turn elections off" not in output, output
        drill.await_settled("us")
        voters.us.kill()
        assert_backlog(drill, drill.await_failover(), "t", range(5))


@pytest.mark.parametrize("is_closed", [True, False])
def test_a_region_with_a_new_ca_is_not_finished_until_the_command_is_repeated(voters, is_closed):
    us, eu, file = voters.us, voters.eu, write_file(voters)
    rebuild = ("mesh", "rebuild", file, "--region=eu", "--yes")
    with AutoDrill(voters, "orders") as drill:
        publish(drill, "t", range(5))
        destroy(eu)
        shutil.rmtree(eu.authority)
        run("certs", "init", "eu", "--dir", eu.authority)
        eu.renew()
        eu.start(*["--closed"] if is_closed else [])
        voters.add_context("eu", eu)
        if not is_closed:
            remedy = "meridian mesh rebuild mesh.yaml --region eu"
            enable = ("failover", "auto", "enable", drill.namespace, "--active=us", "--continue-alone", "--yes")
            assert remedy in " ".join(voters.run(*enable, code=1).split())
        output = voters.run(*rebuild, code=1)
        assert "Applications do not trust the new CA of eu" in output, output
        assert ("eu stays closed" in output) == is_closed, output
        assert "eu can take over" not in voters.run("doctor", code=1)
        trust = voters.directory / "trust.pem"
        voters.run("failover", "client-config", drill.namespace, "--trust-file", trust)
        assert Path(eu.ca).read_text().strip() in trust.read_text()
        assert "eu can take over" in voters.run(*rebuild)
        us.kill()
        assert_backlog(drill, drill.await_failover(), "t", range(5))


@pytest.mark.parametrize("is_closed", [True, False])
def test_one_way_replication_keeps_its_direction_and_its_history(tmp_path, is_closed):
    """An open region can have got its namespaces without their messages."""
    file = tmp_path / "mesh.yaml"
    file.write_text(ONE_WAY_FILE)
    with Sites(tmp_path) as sites:
        sites.run("mesh", "apply", file, "--yes")
        for name, origin in (("in", "eu"), ("out", "us")):
            sites.run("produce", f"drill/{name}/t", name, f"--context={origin}")
        sites.run("lag", "--until-ok", "--max-wait=2m")
        eventually(lambda: sites.eu.admin("GET", "persistent/drill/out/t/stats")["msgInCounter"], TIMEOUT)
        destroy(sites.us)
        sites.us.start(*["--closed"] if is_closed else [])
        if not is_closed:
            sites.run("mesh", "apply", file, "--yes")
        sites.run("mesh", "rebuild", file, "--region=us", "--yes")
        assert "The regions match the file" in sites.run("mesh", "apply", file, "--dry-run", "--prune")
        for name in ("in", "out"):
            assert name in sites.run("consume", f"drill/{name}/t", "--from=earliest", "-n", 1, "--context=us").split()


def test_a_region_gets_its_own_overrides_and_not_those_of_its_source(tmp_path):
    file = tmp_path / "mesh.yaml"
    file.write_text(OVERRIDES_FILE)
    with Sites(tmp_path, ("us", "eu", "ap")) as sites:
        sites.run("mesh", "apply", file, "--yes")
        destroy(sites.us)
        for site in (sites.eu, sites.ap):
            site.admin("DELETE", "namespaces/drill/foreign/permissions/former")
        sites.us.start("--closed")
        output = sites.run("mesh", "rebuild", file, "--region=us", "--yes")
        assert "eu: set grant/former" in output and "us: set grant/former" in output, output

        def grants(site, name):
            found = site.admin("GET", f"namespaces/drill/{name}/permissions")
            return {role: sorted(found[role]) for role in found.keys() - {"us", "eu", "ap"}}

        us = sites.us
        assert us.admin("GET", "tenants/drill")["adminRoles"] == ["ops"]
        assert us.admin("GET", "namespaces/drill/foreign/messageTTL") is None
        assert us.admin("GET", "namespaces/drill/foreign/retention")["retentionTimeInMinutes"] == 1440
        assert grants(us, "foreign") == grants(sites.eu, "own") == {"app": ["consume", "produce"]}
        assert grants(us, "own") == {"app": ["produce"], "billing": ["consume"]}
        assert us.admin("GET", "namespaces/drill/own/permissions/subscription") == {"s": ["billing"]}
        for topic, other in (("a", "eu"), ("e", "ap")):
            assert sorted(us.admin("GET", f"persistent/drill/lists/{topic}/replication")) == [other, "us"]
        assert "3 changes to make" in sites.run("mesh", "apply", file, "--dry-run", "--prune", code=2)


def test_a_region_that_is_lost_during_its_own_refill_is_replaced_and_rebuilt(tmp_path):
    file = tmp_path / "mesh.yaml"
    file.write_text(THREE_REGIONS_FILE)
    with Voters(tmp_path, ("us", "eu", "ap")) as voters, AutoDrill(voters, "orders", "") as drill:
        publish(drill, "t", range(5))
        drill.await_ok()
        # What an interrupted `refill --replace` leaves in the sources.
        order = {"id": 1, "purpose": "refill", "region": "us", "sources": ["ap", "eu"], "lostRegions": []}
        order |= {"topic": f"persistent://{drill.namespace}/t", "holdsProducers": True, "bytesPerSecond": 0}
        path = f"/meridian/v1/namespaces/{drill.namespace}/refill"
        for source in (voters.eu, voters.ap):
            source.admin("POST", path, order)
        destroy(voters.us)
        winner = drill.await_failover()
        assert_backlog(drill, winner, "t", range(5))
        voters[winner].admin("POST", path, order)
        voters.us.start("--closed")
        assert "us can take over" in voters.run("mesh", "rebuild", file, "--region=us", "--yes")
        drill.await_settled(winner)


def test_the_printed_commands_recover_from_the_loss_of_two_voters(tmp_path):
    file = tmp_path / "mesh.yaml"
    file.write_text(THREE_REGIONS_FILE)
    with Voters(tmp_path, ("us", "eu", "ap")) as voters, AutoDrill(voters, "orders", "") as drill:
        publish(drill, "t", range(5))
        drill.await_ok()
        destroy(voters.us)
        destroy(voters.ap)
        voters.us.start("--closed")
        rebuild = ("mesh", "rebuild", file, "--region=us", "--yes")
        remedy = "meridian failover run drill/orders --to eu --force --without-majority"
        eventually(lambda: remedy in voters.run(*rebuild, "--lost=ap", code=1), TIMEOUT, 1)
        voters.run(*remedy.split()[1:], "--yes")
        assert "us lacks the messages of ap until ap returns" in voters.run(*rebuild, "--without=ap")
        voters.run(*rebuild, "--lost=ap")
        drill.cli("failover run", "--to=us --force --yes")
        assert_backlog(drill, "us", "t", range(5))
