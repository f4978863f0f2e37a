"""Automatic failover between releases, while two regions and a witness are upgraded and rolled back."""

import contextlib

import transaction_frames as frames
from auto_drills import TIMEOUT, WITNESS, AutoDrill, Voters
from guarded import bearer
from meridian import BINARY, eventually
from releases import V0_3_0, V0_4_0, assert_runs, each_release
from verification import verify


def restart(site, binary):
    site.stop()
    site.binary = binary
    site.start()
    assert_runs(site.admin_url, binary, headers=bearer(site.token("admin")))


def connect(site):
    return contextlib.closing(frames.Client(site.pulsar_port, site.token("shop")))


class History:
    """The transactions of one topic. Between two steps, one of them is open."""

    def __init__(self, topic):
        self.topic, self.committed, self.aborted, self.visible = topic, [], [], []

    def check(self, site):
        """Commits the open transaction. The others must have kept their outcomes."""
        with connect(site) as client:
            for kept, dropped in zip(self.committed, self.aborted):
                assert (client.commit(kept), client.commit(dropped)) == (None, frames.NOT_FOUND)
            assert client.visible(self.topic) == self.visible

    def step(self, site):
        self.check(site)
        with connect(site) as client:
            self.aborted.append(client.begin(self.topic, b"aborted"))
            assert client.abort(self.aborted[-1]) is None
            self.visible.append(b"step %d" % len(self.visible))
            self.committed.append(client.begin(self.topic, self.visible[-1], timeout_ms=3_600_000))


@each_release(V0_3_0, V0_4_0)
def test_votes_and_transactions_survive_failovers_between_releases(tmp_path, release):
    old, new = release.binary, BINARY
    voters = Voters(tmp_path, transactionCoordinatorEnabled=True)
    us, eu, witness = voters.all
    for site in voters.all:
        site.binary = old

    with voters, AutoDrill(voters, "releases") as drill:
        history = History(f"persistent://{drill.namespace}/t")

        def settle(active):
            """Only a transaction that the standby has is adopted, so a failover must wait for the quorum."""
            drill.await_settled(active.name)
            stats = f"persistent/{drill.namespace}/t/stats"
            eventually(lambda: active.admin("GET", stats)["replicationQuorum"]["isInForce"], TIMEOUT)

        # The witness of the old release elects a region of the new one.
        history.step(us)
        restart(eu, new)
        settle(us)
        history.step(us)
        us.kill()
        assert drill.await_failover() == "eu"
        term = drill.state("eu")["term"]
        history.step(eu)

        # The new release loads the votes of the old one, and `us` also replays its journal.
        restart(us, new)
        restart(witness, new)
        settle(eu)
        assert [drill.state(name)["term"] for name in voters.names] == [term] * 3
        history.step(eu)

        # The witness of the new release elects a region of the old one. Another automatic failover would be damped.
        restart(us, old)
        settle(eu)
        eventually(lambda: drill.cli("failover plan", "--to=us"), TIMEOUT, 1, "the plan finds no problem")
        drill.cli("failover run", "--to=us --yes")
        settle(us)
        history.step(us)
        later_term = drill.state(WITNESS)["term"]
        assert later_term > term

        restart(witness, old)
        restart(eu, old)
        settle(us)
        assert [drill.state(name)["term"] for name in voters.names] == [later_term] * 3
        history.check(us)
        verify(drill.namespace, **voters.environment)
