"""A namespace with automatic failover, whose applications run through every fault. It may move only if a region is lost."""

import contextlib
import json
import time

import requests

import deployment as mesh
from frame_pipeline import Pipeline
from shops import PARTITIONS, Shops

NAMESPACE = "soak/auto"
KIND = "automatic failover"
SICK, STOP = "sick storage", "clean stop"
# These strike the active region.
KINDS = (KIND, SICK, STOP)


class Elections:
    def __init__(self, deployment):
        self._deployment, self._active, self._epoch = deployment, mesh.REGIONS[0], None
        self.shops, self.pipeline, self.moves = None, None, 0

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
        directory = deployment.directory / "auto"
        directory.mkdir()
        token = directory / "app.token"
        token.write_text(home.app_token)
        setup = json.loads(deployment.repeat(f"failover client-config {NAMESPACE} --token-file {token} --json"))
        self.shops = Shops(directory, NAMESPACE, setup, token, rate=2, timeout=deployment.timeout)
        self.pipeline = Pipeline(NAMESPACE, *self._address(self._active), workers=1, interval=1)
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
        self._follow(self._active)

    def _address(self, name):
        region = self._deployment.regions[name]
        return region.ports[0][0], region.app_token

    def _follow(self, name):
        self.pipeline.move(*self._address(name))
        self.pipeline.flows()

    def lose_active(self, kind):
        """Ends the fault of the active region only when the applications have continued without it."""
        deployment, lost = self._deployment, self._deployment.regions[self._active]
        deployment.repeat(f"lag --namespace {NAMESPACE} --until-ok --max-wait 1m")
        begun = time.time()
        if kind == SICK:
            self._set_read_only(lost, True)
        else:
            brokers = [lost.running.pop(broker) for broker in mesh.BROKERS if kind == STOP]
            for broker in brokers:
                broker.terminate()
            for broker in brokers:
                assert broker.wait(deployment.timeout) == 0
            lost.down()

        def check_takeover():
            assert any(self._is_active(name) for name in lost.peers), [self._state(name) for name in lost.peers]

        deployment.retry("an automatic failover", check_takeover)
        elected = time.time()
        self.shops.excuse_resent(begun)
        self.shops.check()
        winner = next(filter(self._is_active, lost.peers))
        self._follow(winner)
        cause = [one["cause"] for one in self._state(winner)["decisions"] if one["kind"] == "promoted"][-1]
        print(f"         {lost.name} was replaced after {elected - begun:.1f} s ({cause})")
        if kind == SICK:
            self._set_read_only(lost, False)
            deployment.await_healthy(lost)
        else:
            deployment.start(lost, lost.commands)

    def _set_read_only(self, region, is_on):
        for port in region.http_ports:
            url = f"http://127.0.0.1:{port}/api/v1/bookie/state/readonly"
            requests.put(url, json={"readOnly": is_on}, timeout=30).raise_for_status()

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
