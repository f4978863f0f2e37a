"""The console's actions, in a local mesh and between regions with separate secrets."""

import json
import subprocess

import pytest
import requests

from console_actions import Actions
from guarded import with_tokens
from meridian import BINARY, Mesh, eventually, free_ports
from sites import Sites

ORDERS = {"namespace": "acme/orders"}
FORCED = ORDERS | {"to": "us", "force": True}
PAUSES = "/meridian/v1/replication/pauses"


@pytest.fixture(scope="module")
def local(tmp_path_factory):
    mesh = Mesh(tmp_path_factory.mktemp("actions")).up()
    (mesh.directory / ".meridian").symlink_to(mesh.data)
    yield mesh
    mesh.down()


def paste(mesh, command):
    script = f'meridian() {{ "$0" "$@"; }}; {command}'
    ended = subprocess.run(
        ["bash", "-c", script, BINARY], cwd=mesh.directory, capture_output=True, text=True, timeout=90
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout.strip()


def publish(client, topic):
    client.create_producer(topic).send(b"order")
    client.close()


def test_enable_verify_and_fail_over_like_the_commands(local):
    console = Actions(local.admin_url("us"))
    enable = ORDERS | {"regions": ["us", "eu"], "retention": "1d", "subscriptions": True}
    plan = console.plan("enable", **enable)
    assert paste(local, plan["command"] + " --dry-run").splitlines()[:-1] == plan["steps"][:-1]
    assert console.run("enable", **enable)["progress"][:-1] == plan["steps"][:-1]
    assert paste(local, plan["command"] + " --dry-run") == "There is nothing to change."

    publish(local.client("us"), "acme/orders/created")
    verified = console.run("verify", **ORDERS)
    assert "Compared 1 message " in verified["result"] and verified["result"] == paste(local, verified["command"])

    command = console.plan("failover", to="eu", **ORDERS)["command"]
    steps = [line for line in paste(local, command + " --dry-run").splitlines() if ": step " in line]
    moved = console.run("failover", to="eu", **ORDERS)
    assert len(steps) == 4 and [line for line in moved["progress"] if ": step " in line] == steps
    assert "No failover" in console.refusal("cancel", **ORDERS)
    assert "eu is active" in paste(local, console.plan("cancel", **ORDERS)["command"])
    released = console.run("release", **ORDERS)
    assert released["result"] == paste(local, released["command"]) == "acme/orders: all regions are active"

    console.run("pause", **ORDERS)
    assert "cannot drain" in console.refusal("failover", to="eu", **ORDERS)
    publish(local.client("us"), "acme/orders/created")
    local.admin("us", "POST", "persistent/acme/orders/created/subscription/pulsar.repl.eu/skip/1")
    console.run("resume", **ORDERS)
    publish(local.client("us"), "acme/orders/created")
    assert "eu lacks 1 message" in console.run("verify", "failed", **ORDERS)["result"]


@pytest.mark.parametrize("reason", ["--force", 'it\'s $(echo x) `echo y` \\ "é" *', "two\nlines\u202e'"])
def test_the_command_of_a_pause_stores_the_same_pause(local, reason):
    def pauses():
        stored = requests.get(local.admin_url("eu") + PAUSES, timeout=20).json()["pauses"]
        return [(pause["scope"], pause["reason"]) for pause in stored]

    console = Actions(local.admin_url("us"))
    scope = {"topic": "persistent://demo/orders/it's $HOME; %41+&", "from": "eu", "to": "us"}
    command = console.plan("pause", reason=reason, **scope)["command"]
    assert pauses() == []
    console.run("pause", reason=reason, **scope)
    stored = pauses()
    paste(local, console.plan("resume", **scope)["command"])
    assert "Nothing to resume" in console.refusal("resume", **scope)
    paste(local, command)
    assert pauses() == stored and stored[0][1] == reason
    console.run("resume", **scope)
    assert pauses() == []


def test_bad_requests_are_refused(local):
    console = Actions(local.admin_url("us"))
    for route in ("plan", "run"):
        for kind in (None, "text/plain", "text/plain; application/json", "application/x-www-form-urlencoded"):
            body = json.dumps({"action": "pause", "to": "eu"})
            answer = requests.post(f"{console.url}/{route}", body, headers={"Content-Type": kind}, timeout=20)
            assert answer.status_code == 415
        console.post(route, "pause", 400, to="eu", namspace="demo/orders")
        console.post(route, "pause", 400, to=local.admin_url("eu"))
        console.post(route, "failover", 400, to="eu", hold=True, **ORDERS)
    findings = console.refusal("failover", namespace="demo/orders", to="mars")
    assert "not joined" in findings and "At risk" not in findings
    assert "mars" in console.refusal("pause", to="mars")
    assert "soon" in console.refusal("enable", regions=["us", "eu"], retention="soon", **ORDERS)
    assert [console.get(run).status_code for run in ("", "../x", "change-1-1")] == [404] * 3


def joined(sites):
    sites.run("replication", "enable", "acme/orders", "--regions", "us,eu", "--retention", "1d")
    for site in sites.all:
        site.admin("POST", "tenants/acme", {"adminRoles": ["ann", "bob"], "allowedClusters": ["us", "eu"]})
    publish(sites.us.client(), "acme/orders/created")
    return [Actions(sites.us.https_url, sites.us.token(role), sites.us.ca) for role in ("olga", "ann", "bob")]


def point_at_eu(sites, plain=None, tls=None):
    record = sites.us.admin("GET", "clusters/eu") | {"serviceUrl": plain, "serviceUrlTls": tls}
    sites.us.admin("POST", "clusters/eu", record)


def audited(site, *words):
    return any(all(word in line for word in words) for line in (site.directory / "audit").read_text().splitlines())


def test_with_separate_secrets_only_a_silent_region_is_left_out(tmp_path):
    with Sites(tmp_path, superUserRoles="admin,olga") as sites:
        operator, tenant, _ = joined(sites)
        needs = "Region eu needs its own credentials"
        assert needs in operator.refusal("enable", regions=["us", "eu"], **ORDERS)
        assert needs in operator.refusal("pause", **{"from": "eu", "to": "us"})
        assert needs in operator.refusal("release", **ORDERS)
        assert needs in operator.refusal("failover", **FORCED)
        assert needs in tenant.refusal("verify", **ORDERS)
        assert "At risk in us" in operator.refusal("failover", to="eu", **ORDERS)
        assert "--force" not in operator.refusal("failover", to="us", **ORDERS)

        assert "superuser" in tenant.refusal("pause", 403, **ORDERS)
        assert "admin of tenant public" in tenant.refusal("verify", 403, namespace="public/default")
        operator.run("pause", **ORDERS)
        operator.run("resume", **ORDERS)
        eventually(lambda: audited(sites.us, "olga", f"DELETE {PAUSES}"), what="the change is audited")

        point_at_eu(sites, tls=sites.us.https_url)
        assert "cannot use the admin API of region eu" in operator.refusal("failover", **FORCED)
        point_at_eu(sites, plain=f"http://127.0.0.1:{free_ports(1)[0]}")
        assert "may be running" in operator.refusal("failover", **FORCED)
        assert "127.0.0.1" not in tenant.refusal("verify", **ORDERS)

        sites.eu.kill()
        eventually(lambda: operator.plan("failover", **FORCED)["canRun"], within=60, every=0.5, what="eu is lost")
        assert "--force" in operator.refusal("failover", to="us", **ORDERS)
        result = operator.run("failover", hold=True, **FORCED)["result"]
        assert "us is active" in result and "Left behind in eu: unknown" in result and "held back" in result


def test_only_listed_regions_get_the_token_and_only_over_tls(tmp_path):
    sites = Sites(tmp_path)
    us, eu = sites.all
    eu.secret = us.secret
    (eu.directory / "admin.token").write_text(eu.token("admin"))
    eu.settings["tokenSecretKey"] = with_tokens(us.secret)["tokenSecretKey"]
    us.settings["superUserRoles"] = eu.settings["superUserRoles"] = "admin,olga"
    us.settings["consoleSharedTokenClusters"] = "eu"
    with sites:
        operator, ann, bob = joined(sites)
        assert "its own credentials" in Actions(eu.admin_url, eu.token("olga")).refusal("verify", **ORDERS)
        operator.run("enable", namespace="acme/more", regions=["us", "eu"])
        operator.run("failover", to="us", **ORDERS)
        eventually(lambda: audited(eu, "olga", "failover/settle"), what="the change is audited in eu")

        run = ann.start("verify", **ORDERS)
        assert ann.finish(run) == operator.finish(run) and bob.get(run).status_code == 404

        # The verification waits for the paused message, so it is still running when its broker dies.
        operator.run("pause", **ORDERS)
        publish(us.client(), "acme/orders/created")
        run = ann.start("verify", **ORDERS)
        us.kill()
        us.start()
        result = ann.finish(run, "failed")["result"]
        assert "outcome is unknown" in result and "meridian verify acme/orders" in result

        point_at_eu(sites, plain=eu.admin_url)
        assert "its own credentials" in operator.refusal("verify", **ORDERS)
