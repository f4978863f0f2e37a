"""The console in a real browser, over HTTPS, with sites that have separate secrets and authentication on."""

# ruff: noqa: F811
import re
import shlex

import pytest
from playwright.sync_api import expect

from browser import browser, visit  # noqa: F401
from guarded import token
from meridian import eventually
from sites import Sites


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Sites(tmp_path_factory.mktemp("sites"), observerRoles="on-call") as sites:
        sites.run("join", "us", "eu")
        for namespace in ("acme/orders", "acme/moved", "rival/plans"):
            sites.run("replication", "enable", namespace, "--regions=us,eu", "--retention=1d")
            sites.us.admin("PUT", f"persistent/{namespace}/created")
        sites.us.admin("POST", "tenants/acme", {"adminRoles": ["acme-admin"], "allowedClusters": ["us", "eu"]})
        yield sites


@pytest.fixture
def tab(sites, visit):
    # The browser does not know the site's CA.
    return visit(sites.us.https_url, ignore_https_errors=True)


def test_an_expired_token_asks_for_another_and_keeps_the_place(sites, tab):
    tab.go("namespace", namespace="acme/orders")
    tab.sign_in(sites.eu.token("admin"))
    expect(tab.main.get_by_role("alert")).to_be_visible()
    tab.sign_in(token("admin", life=10, secret=sites.us.secret))
    expect(tab.title).to_have_text("acme/orders")
    expect(tab.main.get_by_role("alert")).to_contain_text("expired")
    expect(tab.page.locator("body")).not_to_contain_text("acme")
    tab.look("expired")

    tab.sign_in(sites.us.token("admin"))
    expect(tab.title).to_have_text("acme/orders")
    tab.page.reload()
    expect(tab.title).to_have_text("acme/orders")
    assert tab.page.evaluate("localStorage.length") == 0
    tab.press("Sign out")
    expect(tab.title).to_have_text("Sign in")
    assert tab.page.evaluate("sessionStorage.length") == 0


def test_a_tenant_admin_sees_only_that_tenant(sites, tab):
    answers = []
    tab.page.on("requestfinished", lambda request: "/meridian/" in request.url and answers.append(request))
    tab.sign_in(sites.us.token("acme-admin"))
    expect(tab.title).to_have_text("Replication is healthy across 2 regions")
    sections = ["Overview", "Namespaces", "Topics", "Findings"]
    expect(tab.page.get_by_label("Sections").get_by_role("link")).to_have_text(sections)
    for page in ["Overview", "us → eu", "Namespaces", "acme/orders", "Topics", "acme/orders/created", "Findings"]:
        tab.follow(page)
        tab.look("tenant-" + re.sub(r"\W+", "-", page.lower()))
        expect(tab.main.locator(".notice.bad")).to_have_count(0)
    received = "".join(request.response().text() for request in list(answers))
    assert "acme/orders" in received and "rival" not in received
    tab.go("topic", topic="persistent://rival/plans/created")
    expect(tab.main.locator(".notice.bad")).to_be_visible()
    expect(tab.title).to_have_count(0)


def test_an_observer_sees_the_mesh_and_cannot_act(sites, tab):
    tab.sign_in(sites.us.token("on-call"))
    for page in ["Brokers", "Bookies", "Topics", "Namespaces", "rival/plans"]:
        tab.follow(page)
        tab.look("observer-" + page.lower().replace("/", "-"))
        expect(tab.main.locator(".notice.bad")).to_have_count(0)
    tab.press("Pause…")
    tab.press("Review")
    expect(tab.dialog).to_contain_text("it needs a superuser")
    expect(tab.dialog.get_by_role("button")).to_have_text(["Copy", "Close", "Back"])


def test_an_action_that_needs_another_regions_credentials_shows_its_command(sites, tab):
    tab.sign_in(sites.us.token("admin"))
    tab.go("namespace", namespace="acme/moved")
    tab.press("Fail over…")
    tab.dialog.get_by_label("eu", exact=True).check()
    tab.press("Review")
    command = tab.dialog.locator("code").inner_text()
    expect(tab.dialog).to_contain_text("credentials")
    expect(tab.dialog.get_by_role("button")).to_have_text(["Copy", "Close", "Back"])
    tab.look("command-only")
    tab.press("Close")
    sites.run(*shlex.split(command)[1:], "--yes")
    expect(tab.main).to_contain_text("Active regioneu")


def test_a_blocked_link_shows_its_message_and_the_findings_show_the_gap(sites, tab):
    client = sites.us.client()
    producer = client.create_producer("acme/orders/closed")
    producer.send(b"delivered")
    eventually(lambda: sites.eu.admin("GET", "persistent/acme/orders/closed/stats")["msgInCounter"] == 1)
    sites.eu.admin("POST", "persistent/acme/orders/closed/terminate")
    producer.send(b"refused")
    client.close()

    tab.sign_in(sites.us.token("admin"))
    expect(tab.title).to_have_text("Blocked: us → eu")
    tab.follow("us → eu")
    expect(tab.rows("Blocked topics")).to_contain_text("terminated")
    tab.rows("Blocked topics").get_by_role("button", name="Show").click()
    expect(tab.card("Blocking message").locator("pre")).to_have_text("refused")
    tab.look("blocked")

    sites.run(*shlex.split(tab.rows("Blocked topics").locator("code").inner_text())[1:])
    sites.us.admin("DELETE", "/meridian/v1/namespaces/rival/plans/sync")
    sites.us.admin("POST", "namespaces/rival/plans/messageTTL", 600)
    tab.follow("1 gap")
    expect(tab.rows("Gaps")).to_contain_text("acme/orders/closed")
    expect(tab.card("Policy drift")).to_contain_text("rival/plans")
    expect(tab.rows("Certificates")).to_have_text([re.compile(r"\d+ days")] * 2)
    expect(tab.card("Passed checks")).to_contain_text("Storage")
    tab.look("findings")
