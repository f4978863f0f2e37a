"""The page's region `us` with its default numbers of pods, and an application that runs through each drill."""

import contextlib
import itertools
import time

from applications import NAMESPACE, Numbers
from cluster import ROLES, SMALL, TIMEOUT, Release, say
from meridian import eventually
from shops import PARTITIONS


class DrilledRegion(Release):
    def __init__(self, shell):
        super().__init__(shell, "us")
        self._results, self._numbers = [], itertools.count()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        print("", *self._results, sep="\n")

    def install(self, chart="charts/meridian", options="", values=None):
        self.shell.follow("values", regions="us")
        self.shell.add_values("common.yaml", {"minReadySeconds": 1} | dict.fromkeys(ROLES, SMALL))
        self.shell.add_values("common.yaml", values or {})
        say("installing")
        self.shell.run(f"helm install meridian {chart} -n meridian-us -f common.yaml -f us.yaml --wait {options}")
        self.login()
        policies = {"deduplication": True, "retentionTime": "1d", "grants": {"shop": ["produce", "consume"]}}
        mesh = {"regions": {"us": None}, "tenants": {"acme": {"regions": ["us"]}}, "namespaces": {NAMESPACE: policies}}
        self.shell.add_values("mesh.yaml", mesh)
        self.shell.run("meridian mesh apply mesh.yaml --yes")
        self.create_token()

    def create_token(self):
        self.shell.run(
            "kubectl get secret meridian-authority -n meridian-us -o jsonpath='{.data.tokens\\.private}' | base64 -d >key\n"
            "rm -f shop.token\n"
            "meridian tokens create --private-key key --subject shop --expiry-time 1d --output shop.token"
        )

    def login(self):
        self.shell.follow("contexts", regions="us")

    def await_healthy(self):
        """Also waits until no notice about a member is left."""
        self.await_ready()
        self.shell.until("meridian members list --check && meridian doctor")

    def await_diagnosis(self, *words):
        def check():
            result = self.shell.attempt("meridian doctor --wide")
            findings = "\n".join(line for line in result.stdout.splitlines()[1:] if not line.startswith("ok "))
            assert result.returncode == 1 and all(word in findings for word in words), result
            return findings

        say(eventually(check, TIMEOUT, 3, f"doctor fails with {words}"))

    def application(self):
        name = f"python-{next(self._numbers)}"
        self.shell.run(f"meridian topics create-partitioned-topic {NAMESPACE}/{name} --partitions {PARTITIONS}")
        # With one region, a client needs only the library's defaults.
        setup = {"serviceUrl": "pulsar+ssl://us.example.com:6651", "trustFile": "us/ca.crt"}
        return contextlib.closing(Numbers(self.shell.directory, setup, name))

    @contextlib.contextmanager
    def drill(self, name):
        """Every message must get a receipt, reach both subscriptions, and be stored once."""
        say(f"drill: {name}")
        with self.application() as numbers:
            numbers.await_progress()
            start = time.time()
            yield numbers
            numbers.await_progress()
            numbers.finish()
            publishing, consuming = numbers.pauses(start)
            self._results.append(
                f"{name}: {time.time() - start:.0f} s, {numbers.check_stored('us'):,} messages, none lost; "
                f"longest pause {publishing:.1f} s publishing, {consuming:.1f} s consuming"
            )
        say(self._results[-1])
