"""A namespace with one active region, the applications that use it, and what an operator does to move them."""

import contextlib
import json
import time

import deployment as mesh
import elections
from shops import PARTITIONS, Shops

NAMESPACE = "soak/shop"
KINDS = ("planned failover", "forced failover", "wipe active", "wipe standby")


class Failovers:
    def __init__(self, deployment, traffic):
        self._deployment, self._traffic, self._active = deployment, traffic, mesh.REGIONS[0]
        self.shops, self.elections = None, elections.Elections(deployment)

    def prepare(self):
        """Returns the applications, which have a token of one region only."""
        deployment, home = self._deployment, self._deployment.regions[self._active]
        options = "--retention 30d --subscriptions --share-credentials"
        self._deployment.repeat(f"replication enable {NAMESPACE} --regions {','.join(mesh.REGIONS)} {options}")
        deployment.admin(home, "POST", f"namespaces/{NAMESPACE}/deduplication", True)
        deployment.admin(home, "POST", f"namespaces/{NAMESPACE}/permissions/app", ["produce", "consume"])
        deployment.admin(home, "PUT", f"persistent/{NAMESPACE}/orders/partitions", PARTITIONS)
        self._move(self._active)
        token = deployment.directory / "app.token"
        token.write_text(home.app_token)
        setup = json.loads(deployment.repeat(f"failover client-config {NAMESPACE} --token-file {token} --json"))
        self.shops = Shops(deployment.directory, NAMESPACE, setup, token, rate=2, timeout=deployment.timeout)
        return self.shops

    def inject(self, fault):
        deployment = self._deployment
        standby = fault.peer if fault.region == self._active else fault.region
        # One region at a time, so that the compacted views end at different messages.
        deployment.admin(deployment.regions[fault.peer], "PUT", f"persistent/{NAMESPACE}/stock/compaction")
        if fault.kind == "planned failover":
            self._move(standby)
        elif fault.kind == "wipe standby":
            with self.elections.without(standby):
                with self._traffic.losing(standby):
                    deployment.regions[standby].down()
                self._refill(deployment.regions[standby])
        elif fault.kind == "wipe active":
            with self.elections.without(self._active):
                self._lose_active(standby, fault.seconds / 4, is_wiped=True)
        else:
            self._lose_active(standby, fault.seconds / 4, is_wiped=False)
        self.shops.check()

    def _lose_active(self, standby, isolated_seconds, is_wiped):
        deployment, lost = self._deployment, self._deployment.regions[self._active]
        self._deployment.repeat(f"failover plan {NAMESPACE} --to {standby}")
        with contextlib.ExitStack() as stack:
            if is_wiped:
                stack.enter_context(self._traffic.losing(lost.name))
            # The region acknowledges messages that it cannot replicate.
            for peer in lost.peers:
                stack.enter_context(deployment.network.cut(lost.name, peer))
            time.sleep(isolated_seconds)
            lost.down()
            killed = time.time()
            for peer in lost.peers:
                deployment.network.disconnect(lost.name, peer)
        self.shops.excuse(self._move(standby, "--force"), killed, is_wiped)
        self.shops.await_progress()
        if is_wiped:
            self._refill(lost)
            self._move(lost.name)
        else:
            deployment.start(lost, lost.commands)

    def _refill(self, region):
        self._deployment.rebuild(region)
        outcomes = {elections.NAMESPACE: "stays closed", NAMESPACE: "stays closed", mesh.NAMESPACE: "is now open"}
        for namespace, outcome in outcomes.items():
            output = self._deployment.repeat(f"replication refill {namespace} --region {region.name} --yes")
            assert outcome in output, output
        survivors = ",".join(region.peers)
        self._deployment.repeat(f"accept-loss {region.name} --missing-in {survivors} --confirm {region.name}")

    def _move(self, target, options=""):
        self._active = target
        return self._deployment.repeat(f"failover run {NAMESPACE} --to {target} --yes {options}")
