"""The console in a real browser, against a live mesh of three regions."""

# ruff: noqa: F811
import os
import re
import signal

import pytest
from playwright.sync_api import expect

from browser import browser, visit  # noqa: F401
from load import Load
from meridian import Mesh, eventually, freeze

TOPIC = "persistent://demo/orders/created"
HEALTHY = "Replication is healthy across 3 regions"


@pytest.fixture(scope="module")
def three(tmp_path_factory):
    mesh = Mesh(tmp_path_factory.mktemp("three"), ("us", "eu", "ap"), rtt="20ms")
    mesh.up()
    try:
        enable(mesh, "demo/orders")
        yield mesh
    finally:
        mesh.down()


@pytest.fixture
def tab(three, visit):
    return visit(three.admin_url("us"))


@pytest.fixture
def client(three):
    client = three.client("us")
    yield client
    client.close()


def enable(mesh, namespace):
    mesh.cli("replication", "enable", namespace, "--regions=us,eu,ap", "--retention=1d", f"--data={mesh.data}")


def arrow(tab, text):
    return tab.card("Mesh").get_by_role("link", name=re.compile(text))


def test_a_healthy_mesh_and_a_cut_link(three, tab):
    with Load(three.url("us"), [TOPIC]):
        expect(tab.title).to_have_text(HEALTHY)
        expect(arrow(tab, ": OK")).to_have_count(6)
        expect(arrow(tab, r"us → eu: OK, lag [\d.]+ m?s, throughput [1-9][\d.]* msg.s")).to_be_visible()
        expect(tab.card("History").locator("figcaption")).to_have_text(
            [re.compile(rf"{title}peak \d") for title in ("Lag", "Throughput", "Round trip", "Compression")]
        )
        tab.look("healthy")

        three.wan("us", "eu", "--cut")
        try:
            expect(tab.title).to_have_text("Down: eu → us and us → eu")
            expect(arrow(tab, ": OK")).to_have_count(4)
            expect(tab.page.get_by_role("img", name="Region eu: Up · heard via ap")).to_be_visible()
            expect(tab.main.locator(".verdict")).to_contain_text(
                re.compile(r"If us fails now, eu lacks at most .*[1-9]")
            )
            expect(tab.rows("Links").first).to_contain_text("us → eu")
            tab.look("cut")
            arrow(tab, "us → eu").click()
            expect(tab.rows("Topics").first).to_contain_text("demo/orders/created")
            expect(tab.rows("State changes").first).to_contain_text("Down")
            tab.look("link")
        finally:
            three.wan("us", "eu", "--heal")
        tab.follow("Overview")
        expect(tab.title).to_have_text(HEALTHY)


def test_lost_members_mark_the_overview(tab):
    def answer(route):
        overview = route.fetch().json()
        for region in overview["regions"]:
            if region["name"] == "eu":
                region["troubledMembers"] = ["bookie-2", "etcd-2"]
        route.fulfill(json=overview)

    tab.page.route(re.compile(r"/v1/console/overview"), answer)
    expect(tab.title).to_have_text("Members are down in eu")
    expect(tab.page.get_by_role("img", name="Region eu: 2 members down")).to_be_visible()
    tab.look("members")
    tab.page.unroute_all(behavior="wait")


def test_the_keyboard_and_the_themes(tab):
    expect(tab.title).to_have_text(HEALTHY)
    tab.page.get_by_label("Round trip chart").focus()
    expect(tab.card("History").get_by_role("status")).to_contain_text(re.compile(r"us → eu[\d.]+ ms"))
    tab.page.reload()
    expect(tab.title).to_have_text(HEALTHY)
    # The namespace and the two other consoles precede the button.
    for key in ("Tab", "Enter", *["Tab"] * 4, "Enter"):
        tab.page.keyboard.press(key)
    expect(tab.dialog).to_contain_text("Enable replication")
    for key in ("Escape", "/", *"us "):
        tab.page.keyboard.press(key)
    expect(tab.rows("Links")).to_have_count(4)
    tab.page.keyboard.press("Tab")
    focused = tab.page.locator(":focus").inner_text()
    with tab.page.expect_request_finished(lambda request: request.url.endswith("/overview")):
        pass
    tab.page.keyboard.press("Enter")
    expect(tab.title).to_have_text(focused)

    light = tab.page.evaluate("getComputedStyle(document.body).backgroundColor")
    tab.press("Dark")
    tab.page.reload()
    expect(tab.page.get_by_role("button", name="Light")).to_be_visible()
    expect(tab.page.locator("body")).not_to_have_css("background-color", light)


def test_lists_are_paged_and_searched(three, tab):
    three.admin("us", "PUT", "namespaces/demo/many", {"replication_clusters": ["us"]})
    for number in range(30):
        three.admin("us", "PUT", f"persistent/demo/many/t{number:02}")
    tab.follow("Namespaces")
    tab.look("namespaces")
    tab.follow("demo/many")
    names = tab.rows("Topics in us").get_by_role("link")
    expect(names).to_have_text([f"demo/many/t{number:02}" for number in range(25)])
    tab.press("Next")
    expect(names).to_have_text([f"demo/many/t{number}" for number in range(25, 30)])
    tab.page.get_by_label("Search Topics in us").fill("T07")
    expect(names).to_have_text(["demo/many/t07"])


def test_a_topic_after_blank_pages_is_found_and_stays_when_it_starts_to_lag(tab):
    """A broker returns blank pages only among tens of thousands of topics, so these pages are mocked."""
    pages = {None: {"items": [], "next": "a"}, "a": {"items": [], "next": "b"}}
    pages["b"] = {"items": [{"topic": TOPIC, "lag": {"state": "ok"}}]}

    def answer(route):
        cursor = re.search(r"cursor=(\w+)", route.request.url)
        route.fulfill(json=pages[cursor and cursor[1]])

    tab.page.route(re.compile(r"/v1/console/topics"), answer)
    tab.follow("Topics")
    expect(tab.rows("Topics by lag")).to_contain_text("OK")
    pages[None]["items"], pages["b"]["items"] = [{"topic": TOPIC, "lag": {"state": "blocked"}}], []
    expect(tab.rows("Topics by lag")).to_contain_text("Blocked")


@pytest.mark.parametrize(
    "section, card, text", [("Brokers", "Brokers by lag", "us → eu"), ("Bookies", "Bookies by state", "Disk used")]
)
def test_brokers_and_bookies(tab, section, card, text):
    tab.follow(section)
    first = tab.rows(card).get_by_role("link").first
    name = first.inner_text()
    tab.look(section.lower())
    first.click()
    expect(tab.title).to_have_text(name)
    expect(tab.main).to_contain_text(text)
    tab.look(section.lower()[:-1])


def test_names_and_payloads_stay_text(tab, client):
    markup = "<img src=x onerror=alert(1)>\"'&amp;#?%41+$(id)"
    topic, subscription = f"demo/orders/{markup}{'w' * 100}", f"{markup}\u202egnp"
    client.subscribe(topic, subscription, consumer_name=markup, replicate_subscription_state_enabled=True)
    producer = client.create_producer(topic, producer_name=markup)
    producer.send(b"</pre><script>alert(2)</script>", {markup: markup}, partition_key=markup)
    producer.send(b"\xff\x00")

    tab.follow("Topics")
    tab.page.get_by_label("Search Topics by lag").fill(markup)
    expect(tab.rows("Topics by lag")).to_have_count(1)
    tab.follow(topic)
    expect(tab.title).to_have_text(topic)
    expect(tab.rows("Producers")).to_contain_text(markup)
    tab.press("Peek")
    expect(tab.main.locator("pre")).to_have_text(["ff 00", "</pre><script>alert(2)</script>"])
    expect(tab.card("Latest messages")).to_contain_text(f"Property {markup}: {markup}")
    expect(tab.main.locator("img, script")).to_have_count(0)
    tab.look("hostile-topic")

    tab.follow(f"{markup}\\u{{202e}}gnp")
    expect(tab.rows("Consumers")).to_contain_text(markup)
    tab.press("Peek")
    expect(tab.main.locator("pre")).to_have_count(2)
    tab.look("hostile-subscription")
    tab.go("link", **{"from": markup, "to": "__proto__"})
    expect(tab.main).to_contain_text(f"No link from {markup} to __proto__")
    tab.go("constructor")
    expect(tab.main).to_have_text("There is no such page.")


def test_enable_pause_resume_verify_and_fail_over(three, tab, client):
    tab.press("Enable replication…")
    tab.dialog.get_by_label("Namespace").fill("demo/payments")
    tab.dialog.get_by_label("Retention").fill("1d")
    for region in ("eu", "ap"):
        tab.dialog.get_by_label(region, exact=True).check()
    tab.look("enable")
    tab.press("Review")
    expect(tab.dialog.locator("code")).to_be_visible()
    assert "demo/payments" not in three.admin("us", "GET", "namespaces/demo")
    tab.confirm("Enable replication", "meridian replication enable demo/payments")
    tab.press("Close")
    assert sorted(three.admin("ap", "GET", "namespaces/demo/payments/replication")) == ["ap", "eu", "us"]

    tab.go("namespace", namespace="demo/payments")
    tab.press("Pause…")
    tab.dialog.get_by_label("eu", exact=True).check()
    tab.dialog.get_by_label("Reason").fill("new disks")
    tab.press("Review")
    tab.confirm("Pause", "meridian replication pause")
    tab.press("Close")
    producer = client.create_producer("demo/payments/received")
    producer.send(b"held")
    # The mesh would warn about a producer that does not follow the failover below.
    producer.close()
    expect(tab.rows("Pauses")).to_contain_text("new disks")
    expect(tab.rows("Links").first).to_contain_text("us → euPaused")
    tab.look("namespace")
    tab.press("Resume…")
    tab.confirm("Resume", "meridian replication resume")
    tab.press("Close")
    eventually(lambda: three.admin("eu", "GET", "persistent/demo/payments/received/stats")["msgInCounter"] == 1)

    tab.press("Verify…")
    tab.confirm("Verify", "meridian verify demo/payments")
    expect(tab.dialog).to_contain_text("Verdict: EQUAL")
    tab.look("verify")
    tab.press("Close")

    tab.press("Fail over…")
    tab.dialog.get_by_label("eu", exact=True).check()
    tab.press("Review")
    expect(tab.dialog.get_by_role("listitem").first).to_contain_text("drain")
    tab.look("failover-plan")
    tab.confirm("Fail over", "meridian failover run demo/payments --to eu")
    expect(tab.dialog).to_contain_text("Progress")
    tab.look("failover-done")
    tab.press("Close")
    expect(tab.main).to_contain_text("Active regioneu")


def test_a_dead_region_is_unknown_and_can_be_failed_over(three, tab, visit):
    enable(three, "demo/forced")
    three.cli("failover", "run", "demo/forced", "--to=ap", "--yes", f"--data={three.data}")
    expect(tab.main).to_contain_text("Active region: ap for demo/forced.")
    lost = visit(three.admin_url("ap"))
    expect(lost.title).to_have_text(HEALTHY)
    three.kill("ap")
    try:
        expect(tab.title).to_have_text("Region ap is not reporting")
        # A forced failover needs a region to have been silent for six seconds.
        expect(tab.page.get_by_role("img", name=re.compile(r"Region ap: Unknown · ([89]|\d\d+) s old"))).to_be_visible()
        expect(arrow(tab, r"^ap → ..: Unknown, .*throughput \?")).to_have_count(2)
        expect(arrow(tab, "→ ap: Down, lag (?!0 s)")).to_have_count(2)
        tab.look("dead")
        expect(lost.title).to_have_text("The console has no current data from ap")
        expect(arrow(lost, ": Unknown")).to_have_count(6)
        survivor = lost.page.get_by_role("link", name="us", exact=True)
        expect(survivor).to_have_attribute("href", re.compile(f":{three.ports['us'][2]}/console/#/$"))
        lost.look("own-region-dead")

        expect(tab.main).to_contain_text("ap, the active region of demo/forced, is not reporting.")
        tab.press("Fail over…")
        tab.press("Review")
        expect(tab.dialog.locator(".notice.bad").first).to_contain_text("ap")
        expect(tab.dialog.get_by_role("button", name="Fail over")).to_have_count(0)
        tab.press("Back")
        tab.dialog.get_by_label("Force").check()
        tab.press("Review")
        expect(tab.dialog).to_contain_text("At risk in ap")
        tab.look("forced-plan")
        tab.confirm("Fail over", "--to us --force")
        tab.press("Close")
        tab.go("namespace", namespace="demo/forced")
        expect(tab.main).to_contain_text("The last failover was forced, without ap.")
    finally:
        three.up()
    expect(lost.title).to_have_text(HEALTHY)


def test_a_broker_that_hangs_is_not_shown_as_healthy(three, tab):
    expect(tab.title).to_have_text(HEALTHY)
    pid = three.pid("us")
    freeze(pid)
    try:
        expect(tab.title).to_have_text("The console has no current data from us")
        expect(tab.main.locator(".good")).to_have_count(0)
    finally:
        os.kill(pid, signal.SIGCONT)
    expect(tab.title).to_have_text(HEALTHY)


def test_labels_do_not_overlap_in_any_size_of_mesh(tab):
    script = """async ([count, isNarrow]) => {
      const { layOut } = await import("./diagram-layout.js");
      const names = [...Array(count).keys()];
      const links = names.flatMap((from) => names.map((to) => ({ from, to })));
      return layOut(names.map((name) => ({ name })), links, isNarrow);
    }"""
    for count in range(1, 10):
        for is_narrow in (False, True):
            layout = tab.page.evaluate(script, [count, is_narrow])
            labels = [edge["label"] for edge in layout["edges"] if edge["label"]]
            assert len(labels) >= min(count * (count - 1), 6 if is_narrow else 12), (count, is_narrow)
            boxes = layout["nodes"] + labels
            for index, a in enumerate(boxes):
                assert a["w"] / 2 <= a["x"] <= layout["width"] - a["w"] / 2, (count, is_narrow)
                assert a["h"] / 2 <= a["y"] <= layout["height"] - a["h"] / 2, (count, is_narrow)
                for b in boxes[:index]:
                    assert 2 * abs(a["x"] - b["x"]) > a["w"] + b["w"] or 2 * abs(a["y"] - b["y"]) > a["h"] + b["h"]
