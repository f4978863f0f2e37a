"""The node that node.sh runs, the Helm releases on it, and the commands of the manual's Kubernetes page."""

import json
import os
import pathlib
import re
import socket
import subprocess
import time

import yaml

from meridian import eventually

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/guides/kubernetes.md"
(FUNCTIONS,) = re.findall(r"```sh functions\n(.*?)```", PAGE.read_text(), re.S)
SMALL = {"resources": {"requests": {"cpu": "10m", "memory": "64Mi"}}}
ROLES = ("etcd", "bookie", "broker", "proxy", "standalone", "witness")
TIMEOUT = 300
BEGUN = time.monotonic()


def say(text):
    print(f"[{time.monotonic() - BEGUN:4.0f} s] {text}", flush=True)


def merged(old, new):
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    return old | {key: merged(old.get(key), value) for key, value in new.items()}


class Shell:
    """Runs commands in the directory that has the page's files. It stays after the test."""

    def __init__(self):
        is_inside = "NODE_DIR" in os.environ and socket.gethostname() == "node"
        assert is_inside, "these tests delete pods, so they run only inside node.sh: use make test-kubernetes"
        self.directory = pathlib.Path(os.environ["NODE_DIR"]) / "work"
        assert not self.directory.exists(), "these tests need a new node: run node.sh down, and start it again"
        self.directory.mkdir()
        (self.directory / "charts").symlink_to(ROOT / "charts")

    def attempt(self, script, **options):
        environment = os.environ | {"REGISTRY": "localhost", "TAG": "test"}
        command = ["timeout", str(2 * TIMEOUT), "bash", "-e", "-o", "pipefail", "-c", script]
        options = options or {"capture_output": True}
        return subprocess.run(
            command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, text=True, **options
        )

    def run(self, script):
        result = self.attempt(script)
        assert result.returncode == 0, f"{script}\nexited with {result.returncode}:\n{result.stdout}{result.stderr}"
        return result.stdout

    def json(self, script):
        return json.loads(self.run(script))

    def until(self, script):
        return eventually(lambda: [self.run(script)], TIMEOUT, 1, script)[0]

    def follow(self, name, regions="us eu", page=PAGE):
        """Runs the page's block `sh NAME` as it is written, and shows its output."""
        (block,) = re.findall(rf"```sh {name}\n(.*?)```", page.read_text(), re.S)
        say(f"the page's block `{name}`")
        script = FUNCTIONS + block.replace("in us eu;", f"in {regions};")
        code = self.attempt(script, stderr=subprocess.STDOUT).returncode
        assert code == 0, f"the block `{name}` exited with {code}:\n{block}"

    def add_values(self, file, values):
        path = self.directory / file
        present = yaml.safe_load(path.read_text()) if path.exists() else {}
        path.write_text(yaml.safe_dump(merged(present, values)))


class Release:
    """The release `meridian` of a region."""

    def __init__(self, shell, region):
        self.shell, self.region, self.namespace = shell, region, f"meridian-{region}"

    def kubectl(self, line):
        return self.shell.run(f"kubectl -n {self.namespace} {line}")

    def helm(self, action, options=""):
        files = f"-f common.yaml -f {self.region}.yaml"
        self.shell.run(
            f"helm {action} meridian charts/meridian -n {self.namespace} {files} --wait --timeout 9m {options}"
        )

    def refusal(self, options, job):
        """Returns the log of the hook that refuses an upgrade."""
        pods = self.pods()
        files = f"-f common.yaml -f {self.region}.yaml"
        result = self.shell.attempt(f"helm upgrade meridian charts/meridian -n {self.namespace} {files} {options}")
        assert result.returncode != 0 and not self.replaced_since(pods), result
        return self.job_log(job)

    def job_log(self, job):
        return self.kubectl(f"logs job/meridian-{job} --all-containers --ignore-errors")

    def tools(self, line):
        """Runs `meridian` in the tools pod."""
        return self.kubectl(f"exec deploy/meridian-tools -- meridian {line.removeprefix('meridian ')}")

    def test(self):
        self.shell.run(f"helm test meridian -n {self.namespace}")

    def items(self, kind):
        return json.loads(self.kubectl(f"get {kind} -o json"))["items"]

    def pods(self):
        """The servers' pods, each with an identity that changes when it is replaced or restarts."""
        return {
            pod["metadata"]["name"]: (
                pod["metadata"]["uid"],
                sum(container["restartCount"] for container in pod["status"].get("containerStatuses", [])),
            )
            for pod in self.items("pods")
            if pod["spec"]["restartPolicy"] == "Always"
        }

    def replaced_since(self, before):
        now = self.pods()
        return {name for name in before.keys() | now.keys() if before.get(name) != now.get(name)}

    def keys(self):
        secrets = [secret for secret in self.items("secrets") if secret["type"] != "helm.sh/release.v1"]
        assert secrets
        return {f"{one['metadata']['name']}/{key}": value for one in secrets for key, value in one["data"].items()}

    def changed_keys(self, before):
        """Returns only names, so that a failure prints no key."""
        now = self.keys()
        return {name for name in before.keys() | now.keys() if before.get(name) != now.get(name)}

    def await_ready(self):
        """Asks the pods too, because the status of a StatefulSet lags behind a deletion."""

        def check():
            wanted = sum(one["spec"]["replicas"] for one in self.items("statefulsets,deployments"))
            pods = [pod for pod in self.items("pods") if pod["spec"]["restartPolicy"] == "Always"]
            return len(pods) == wanted and all(map(is_ready, pods))

        eventually(check, TIMEOUT, 1, f"all pods of {self.region} are ready")


def is_ready(pod):
    conditions = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


def describe(shell):
    """Everything that can explain a failure."""
    commands = [
        "kubectl get pods,jobs,services,persistentvolumeclaims -A",
        "kubectl get events -A --sort-by .lastTimestamp | tail -n 40",
    ]
    for pod in shell.json("kubectl get pods -A -o json")["items"]:
        logs = f"kubectl logs -n {pod['metadata']['namespace']} {pod['metadata']['name']}"
        status = pod["status"]
        for container in status.get("initContainerStatuses", []) + status.get("containerStatuses", []):
            commands.append(f"{logs} -c {container['name']} --tail {10 if is_ready(pod) else 40}")
            if container["restartCount"]:
                commands.append(f"{commands[-1]} --previous")
    commands.append("meridian doctor")
    results = ((command, shell.attempt(command)) for command in commands)
    return "".join(f"\n$ {command}\n{result.stdout}{result.stderr}" for command, result in results)
