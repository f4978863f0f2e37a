"""A namespace with automatic failover, whose applications run through every fault. It may move only if a region is lost."""

import contextlib
import json
import time

import deployment as mesh
from shops import PARTITIONS, Shops

NAMESPACE = "soak/auto"
KIND = "automatic failover"


class Elections:
    def __init__(self, deployment):
        self._deployment, self._active, self._epoch = deployment, mesh.REGIONS[0], None
        self.shops, self.moves = None, 0

    def prepare(self):
        deployment, home = self._deployment, self._deployment.regions[self._active]
        options = "--retention 30d --subscriptions --share-credentials"
        deployment.repeat(f"replication enable {NAMESPACE} --regions {','.join(mesh.REGIONS)} {options}")
        deployment.admin(home, "POST", f"namespaces/{NAMESPACE}/deduplication", True)
        deployment.admin(home, "POST", f"namespaces/{NAMESPACE}/permissions/app", ["produce", "consume"])
        deployment.admin(home, "PUT", f"persistent/{NAMESPACE}/orders/partitions", PARTITIONS)
        for region in mesh.REGIONS:
            deployment.repeat(f"namespaces set-replication-quorum {NAMESPACE} --regions 2 --context {region}")
        self._enable()
        setup = json.loads(deployment.repeat(f"failover client-config {NAMESPACE} --json"))
        directory = deployment.directory / "auto"
        directory.mkdir()
        (directory / "app.token").write_text(home.app_token)
        connection = setup["serviceUrl"], directory / "app.token", setup["trustFile"]
        self.shops = Shops(directory, NAMESPACE, *connection, rate=2, timeout=deployment.timeout)
        return self.shops

    @contextlib.contextmanager
    def watching(self, fault):
        """Fails if the namespace moves during a fault that loses no region."""
        begun = time.time()
        yield
        before, now = (self._active, self._epoch), self._await_settled()
        if now != before:
            assert fault.loses_region, f"{NAMESPACE} failed over without a lost region ({fault}): {self._decisions()}"
            self.moves += now[0] != before[0]
            self._active, self._epoch = now
            self.shops.excuse_resent(begun)
            self.shops.check()
        else:
            self.shops.await_progress()

    def lose_active(self):
        """Kills the active region, and starts it again only when the applications have continued without it."""
        deployment, lost = self._deployment, self._deployment.regions[self._active]
        if any(self._state(name)["dampedForMs"] for name in mesh.REGIONS):
            self._disable()
            self._enable()
        begun = time.time()
        lost.down()

        def check_takeover():
            assert any(self._is_active(name) for name in lost.peers), [self._state(name) for name in lost.peers]

        deployment.retry("an automatic failover", check_takeover)
        elected = time.time()
        self.shops.excuse_resent(begun)
        self.shops.check()
        print(f"         {lost.name} was replaced after {elected - begun:.1f} s")
        deployment.start(lost, lost.commands)

    @contextlib.contextmanager
    def without(self, region):
        """For a region that is going to lose its disks, and with them its votes."""
        self._disable()
        if self._active == region:
            self._active = self._deployment.regions[region].peers[0]
            self._deployment.repeat(f"failover run {NAMESPACE} --to {self._active} --yes")
        yield
        self._deployment.repeat(f"namespaces set-replication-quorum {NAMESPACE} --regions 2 --context {region}")
        self._enable()

    def _enable(self):
        self._deployment.repeat(f"failover auto enable {NAMESPACE} --active {self._active} --yes")
        active, self._epoch = self._await_settled()
        assert active == self._active, f"{NAMESPACE} moved while it was enabled: {self._decisions()}"

    def _disable(self):
        self._deployment.repeat(f"failover auto disable {NAMESPACE}")

    def _await_settled(self):
        """Returns the active region and its epoch, once all voters agree and both standbys are eligible."""

        def check():
            states = [self._state(name) for name in mesh.REGIONS]
            homes = {(state["activeRegion"], state["home"]["epoch"]) for state in states}
            assert len(homes) == 1 and self._is_active(states[0]["activeRegion"]), states
            for state in states:
                assert len(state["eligibleStandbys"]) == 2 and not state["silentVoters"], state
                assert not state.get("takeover"), state
            return homes.pop()

        return self._deployment.retry(f"the voters of {NAMESPACE} to agree", check)

    def _decisions(self):
        return {name: [one["text"] for one in self._state(name)["decisions"]] for name in mesh.REGIONS}

    def _state(self, region):
        return self._deployment.regions[region].admin("GET", f"/meridian/v1/namespaces/{NAMESPACE}/failover/auto")

    def _is_active(self, region):
        return self._deployment.regions[region].call("GET", f"/meridian/v1/namespaces/{NAMESPACE}/failover/active").ok
