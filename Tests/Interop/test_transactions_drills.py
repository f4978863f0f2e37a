"""Java's transactions while a region is cut off from the others, but not from the clients. `make drills` runs it."""

import time

import pytest
from auto_drills import TIMEOUT, WITNESS, AutoDrill, Voters
from drills import IS_FULL
from java_transactions import Java, JavaError, needs_java
from meridian import eventually

pytestmark = [needs_java, pytest.mark.skipif(not IS_FULL, reason="runs in `make drills`")]

COORDINATORS = 4
# A coordinator parks a request for 20 s.
STALL_SECONDS = 15


class Application:
    def __init__(self, java, url, topic, **credentials):
        self.client = java.client(url, **credentials)
        self.producer = self.client.producer(topic=topic)

    def commits(self):
        start = time.monotonic()
        try:
            transaction = self.client.begin()
            self.producer.send("order", transaction=transaction)
            transaction.commit()
            return True
        except JavaError as error:
            print(error)
            return False
        finally:
            seconds = time.monotonic() - start
            assert seconds < STALL_SECONDS, f"a transaction stalled for {seconds:.0f} s"

    def failures(self):
        """Uses each coordinator twice."""
        return [self.commits() for _ in range(2 * COORDINATORS)].count(False)


@pytest.mark.parametrize("cut_off, peers, active", [("eu", ["us"], "us"), ("us", ["eu", WITNESS], "eu")])
def test_a_region_that_is_cut_off_stalls_no_transactions(tmp_path, cut_off, peers, active):
    voters = Voters(tmp_path, transactionCoordinatorEnabled="true")
    with voters, AutoDrill(voters, "transactions") as drill, Java(tmp_path) as java:
        setup, site = drill.client_config(), voters[cut_off]
        trust, token = setup["trustFile"], drill.token_file.read_text()
        # Its lookups alternate between the hosts, so each region gets some of its coordinator connections.
        shop = Application(java, setup["serviceUrl"], f"{drill.namespace}/orders", token=token, trust=trust)
        local = Application(java, site.public_url, "public/default/local", token=site.token("admin"), trust=trust)
        assert shop.failures() == local.failures() == 0
        with drill.dropping(*[pair for peer in peers for pair in ((cut_off, peer), (peer, cut_off))]):
            eventually(lambda: drill.is_active(active) and not drill.state(active)["eligibleStandbys"], TIMEOUT)
            shop.producer.send("plain messages flow again")
            # A transaction that the cut-off region has opened fails, and that coordinator connection moves.
            assert 0 < shop.failures() <= COORDINATORS
            assert shop.failures() == local.failures() == 0
