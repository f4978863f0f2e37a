"""Lints and renders the Helm chart. This needs Helm, but no cluster and no binary."""

import json
import pathlib
import re
import shutil
import subprocess

import pytest
import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "charts/meridian"
DEFAULTS = yaml.safe_load((CHART / "values.yaml").read_text())
VERSION = yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"]
MONITORING = {name: {"enabled": True} for name in DEFAULTS["monitoring"]}
VARIANTS = {
    "cluster": {},
    "standalone": {"mode": "standalone", "monitoring": MONITORING},
    "witness": {"mode": "witness", "monitoring": MONITORING},
    "external etcd": {"etcd": {"external": {"url": "etcd:https://etcd-1:2379/us", "tlsSecret": "etcd"}}},
    "existing secrets": {"existingSecrets": {name: f"own-{name.lower()}" for name in DEFAULTS["existingSecrets"]}},
    "all options": {"bookie": {"journal": {"enabled": True}}, "publicAddress": "192.0.2.1", "monitoring": MONITORING},
}
SERVERS = {"etcd", "bookie", "broker", "proxy"}
each_variant = pytest.mark.parametrize("values", VARIANTS.values(), ids=VARIANTS)


def helm(*arguments, values, chart=CHART):
    text = json.dumps({"region": "us", "publicAddress": "us.example.com"} | values)
    return subprocess.run(["helm", *arguments, chart, "--values", "-"], input=text, capture_output=True, text=True)


def template(values):
    return helm("template", "meridian", "--namespace", "us", "--kube-version", "1.30.0", values=values)


def render(values):
    result = template(values)
    assert result.returncode == 0, result.stderr
    return [item for item in yaml.load_all(result.stdout, yaml.CSafeLoader) if item]


def servers(objects):
    """The pod template of each component. Kubernetes replaces the pods when it changes."""
    return {
        item["metadata"]["labels"]["app.kubernetes.io/component"]: item["spec"]["template"]
        for item in objects
        if item["kind"] in ("StatefulSet", "Deployment") and item["metadata"]["name"] != "meridian-tools"
    }


def pod_specs(node):
    if isinstance(node, dict) and "containers" in node:
        yield node
    elif isinstance(node, dict | list):
        for child in node.values() if isinstance(node, dict) else node:
            yield from pod_specs(child)


@each_variant
def test_lint_finds_nothing(values):
    result = helm("lint", "--strict", "--kube-version", "1.30.0", values=values)
    assert result.returncode == 0, result.stdout + result.stderr


@each_variant
def test_rendering_is_repeatable_and_has_no_secrets(values):
    first = render(values)
    assert first == render(values)
    assert "Secret" not in {item["kind"] for item in first}


def test_no_template_depends_on_the_cluster_the_time_or_chance():
    """`helm template` would hide a lookup, and two runs can agree on the time."""
    unstable = re.compile(
        r"\{\{(?!-? ?/\*)[^}]*\b(lookup|now|rand[A-Z]\w*|gen[A-Z]\w*|uuidv4|Release\.(Revision|Is\w+))\b"
    )
    files = [file for file in (CHART / "templates").rglob("*.*") if file.name != "NOTES.txt"]
    assert files and not [file.name for file in files if unstable.search(file.read_text())]


@pytest.mark.parametrize(
    ("variant", "components"),
    [
        ("cluster", SERVERS),
        ("external etcd", SERVERS - {"etcd"}),
        ("standalone", {"standalone"}),
        ("witness", {"witness"}),
    ],
)
def test_a_mode_has_its_servers_and_one_load_balancer(variant, components):
    objects = render(VARIANTS[variant])
    assert servers(objects).keys() == components
    public = [item for item in objects if item["kind"] == "Service" and item["spec"].get("type") == "LoadBalancer"]
    assert [service["metadata"]["name"] for service in public] == ["meridian"]


@each_variant
def test_every_container_is_confined_and_has_requests(values):
    specs = list(pod_specs(render(values)))
    assert specs
    for spec in specs:
        assert spec["securityContext"]["runAsNonRoot"]
        for container in spec["containers"] + spec.get("initContainers", []):
            context = container["securityContext"]
            assert context["readOnlyRootFilesystem"] and not context["allowPrivilegeEscalation"], container["name"]
            assert container["resources"]["requests"].keys() >= {"cpu", "memory"}, container["name"]


@pytest.mark.parametrize(
    ("mode", "change", "rolled"),
    [
        ("cluster", {"broker": {"settings": {"maxProducersPerTopic": 5}}}, {"broker"}),
        ("cluster", {"bookie": {"settings": {"diskUsageWarnThreshold": 0.8}}}, {"bookie"}),
        ("cluster", {"etcd": {"settings": {"snapshot-count": 5000}}}, {"etcd"}),
        ("cluster", {"proxy": {"extraArgs": ["--proxy-protocol"]}}, {"proxy"}),
        ("cluster", {"bookie": {"replicas": 3}}, set()),
        ("cluster", {"proxy": {"replicas": 3}}, set()),
        ("cluster", {"monitoring": {"dashboards": {"enabled": True}}}, set()),
        ("cluster", {"image": {"tag": "next"}}, SERVERS),
        ("cluster", {"image": {"tag": "0.3.0"}, "toolsImage": {"tag": VERSION}}, SERVERS - {"etcd"}),
        ("cluster", {"etcd": {"upgrade": True}}, {"etcd"}),
        ("cluster", {"etcd": {"restore": True}}, set()),
        ("cluster", {"bookie": {"storage": {"size": "200Gi"}}}, set()),
        ("cluster", {"enabled": True}, set()),
        ("standalone", {"standalone": {"settings": {"maxProducersPerTopic": 5}}}, {"standalone"}),
        ("witness", {"witness": {"settings": {"logLevel": "debug"}}}, {"witness"}),
    ],
    ids=str,
)
def test_a_change_rolls_only_the_pods_that_it_concerns(mode, change, rolled):
    before, after = servers(render({"mode": mode})), servers(render({"mode": mode} | change))
    assert {component for component in before if before[component] != after[component]} == rolled


def test_brokers_know_their_release():
    env = servers(render({}))["broker"]["spec"]["containers"][0]["env"]
    [value] = [each["value"] for each in env if each["name"] == "MERIDIAN_DEPLOYMENT"]
    assert value.startswith("helm:") and value.endswith("/meridian")


def test_servers_wait_for_etcd():
    wait = {"name": "MERIDIAN_WAIT_FOR_ETCD", "value": "true"}
    waiting = {name for name, pod in servers(render({})).items() if wait in pod["spec"]["containers"][0]["env"]}
    assert waiting == SERVERS - {"etcd"}


def test_settings_keep_their_spelling():
    settings = {"maxMessageSize": 104857600, "brokerDeduplicationEnabled": False, "superUserRoles": ["admin", "broker"]}
    (text,) = [
        item["data"]["meridian-broker-0.conf"]
        for item in render({"broker": {"settings": settings}})
        if "meridian-broker-0.conf" in item.get("data", {})
    ]
    expected = {"maxMessageSize=104857600", "brokerDeduplicationEnabled=false", "superUserRoles=admin,broker"}
    assert expected <= set(text.splitlines())


@pytest.mark.parametrize("roles", ["admin, ops", ["ops"]], ids=str)
def test_further_superusers_are_added_to_those_of_the_chart(roles):
    assert " superUserRoles=admin,broker,ops\n" in template({"broker": {"settings": {"superUserRoles": roles}}}).stdout


def test_the_notes_name_each_added_role(tmp_path):
    # `helm template` omits the notes, and `helm install` needs a cluster.
    chart = shutil.copytree(CHART, tmp_path / "chart")
    notes = (chart / "templates/NOTES.txt").read_text()
    (chart / "templates/notes.yaml").write_text(
        '{{ define "notes" }}' + notes + '{{ end }}notes: {{ include "notes" . | toJson }}'
    )

    def added(values):
        result = helm("template", "meridian", "--kube-version=1.30.0", values=values, chart=chart)
        assert result.returncode == 0, result.stderr
        return re.findall(r"added the role (\w+) to broker.settings.(\w+)", result.stdout)

    own = {"broker": {"settings": {"superUserRoles": "ops, broker", "observerRoles": ["eyes"]}}}
    assert added(own) == [("monitor", "observerRoles"), ("admin", "superUserRoles")]
    assert added({}) == added(own | {"omitDefaultRoles": True}) == []


@pytest.mark.parametrize("mode, server", [("cluster", "broker"), ("standalone",) * 2, ("witness",) * 2])
def test_without_the_default_roles_the_jobs_use_that_of_the_brokers(mode, server):
    values = {"mode": mode, "omitDefaultRoles": True, server: {"settings": {"superUserRoles": "ops"}}}
    text = template(values).stdout
    assert " superUserRoles=broker,ops\n" in text and not re.search(r"Roles=.*(admin|monitor)|admin\.token", text)
    clients = [pod for pod in pod_specs(render(values)) if "MERIDIAN_TOKEN" in str(pod)]
    assert clients and all(
        "/certs/broker.token" in str(pod) and "broker.token" in str(pod["volumes"]) for pod in clients
    )
    assert "uses the role monitor" in template(values | {"monitoring": MONITORING}).stderr
    render(values | {"monitoring": MONITORING, server: {"settings": {"observerRoles": "monitor"}}})


@pytest.mark.parametrize("mode", ["cluster", "standalone", "witness"])
def test_only_etcd_is_given_an_ipv4_address_to_listen_on(mode):
    """For etcd, that address means both families."""
    text = template({"mode": mode}).stdout
    assert "bindAddress=::" in text
    assert not [line for line in text.splitlines() if "0.0.0.0" in line and "--listen-" not in line]


def test_a_restore_stops_all_clients_of_etcd():
    objects = [item for item in render({"etcd": {"restore": True}}) if item["kind"] in ("StatefulSet", "Deployment")]
    running = {item["metadata"]["name"] for item in objects if item["spec"]["replicas"]}
    assert running == {"meridian-etcd", "meridian-tools"}


@pytest.mark.parametrize(("tag", "prefix"), [("v3.5.21", "ETCD_EXPERIMENTAL"), ("3.6.4-0", "ETCD")])
def test_another_etcd_image_runs_without_meridian(tag, prefix):
    (etcd,) = servers(render({"etcd": {"image": {"repository": "etcd", "tag": tag}}}))["etcd"]["spec"]["containers"]
    assert etcd["command"] == ["etcd"] and all("=" in argument for argument in etcd["args"])
    names = {variable["name"] for variable in etcd["env"]}
    assert names == {"POD_NAME", "ETCD_INITIAL_CLUSTER_STATE", f"{prefix}_PEER_SKIP_CLIENT_SAN_VERIFICATION"}


@pytest.mark.parametrize("variant", ["cluster", "external etcd"])
def test_the_tools_pod_has_exactly_the_files_of_its_variables(variant):
    (spec,) = [spec for spec in pod_specs(render(VARIANTS[variant])) if spec["containers"][0]["name"] == "tools"]
    sources = spec["volumes"][0]["projected"]["sources"]
    files = {item["path"] for source in sources for item in source["secret"]["items"]}
    assert len(files) == 5 and files == set(re.findall(r'/certs/([^"]+)', json.dumps(spec["containers"][0]["env"])))


def test_the_values_of_the_previous_chart_are_enough():
    """`helm upgrade --reuse-values` does not add the defaults of new values."""
    absent = dict.fromkeys(["toolsImage", "bindAddress", "backup"]) | {"etcd": {"upgrade": None, "restore": None}}
    assert render(absent) == render({})


def test_the_chart_has_its_own_copies_of_the_monitoring_files():
    assert not [path for path in CHART.rglob("*") if path.is_symlink()]
    source = ROOT / "docker/observability"
    wanted = {file.name: file.read_text() for file in [source / "prometheus/alerts.yml", *source.rglob("*.json")]}
    assert {file.name: file.read_text() for file in (CHART / "files").iterdir()} == wanted, "run make chart-files"


@pytest.mark.parametrize(
    ("mode", "readers"), [("cluster", {"broker", "tools"}), ("standalone", {"standalone"}), ("witness", set())]
)
def test_the_backup_key_reaches_only_those_that_need_it(mode, readers):
    objects = render({"mode": mode, "backup": {"secret": "vault"}})
    found = {
        (spec["containers"][0]["name"], source["secret"]["items"][0]["path"], source["secret"]["optional"])
        for spec in pod_specs([item for item in objects if item["kind"] in ("StatefulSet", "Deployment")])
        for volume in spec["volumes"]
        for source in volume.get("projected", {}).get("sources", [])
        if source.get("secret", {}).get("name") == "vault"
    }
    assert found == {
        (name, *file) for name in readers for file in [("backup.key", False), ("backup.credentials", True)]
    }


def test_existing_secrets_are_mounted():
    values = VARIANTS["existing secrets"] | {"monitoring": MONITORING}
    text = json.dumps(render(values))
    assert not [name for name in values["existingSecrets"].values() if f'"{name}"' not in text]


def test_monitoring_has_the_alerts_and_dashboards_of_compose():
    objects, source = render({"monitoring": MONITORING}), ROOT / "docker/observability"
    rules = [rule for item in objects if item["kind"] == "PrometheusRule" for rule in item["spec"]["groups"]]
    alerts = {rule["alert"] for group in rules for rule in group["rules"] if "alert" in rule}
    expected = {name for file in source.rglob("*.y*ml") for name in re.findall(r"- alert: (\w+)", file.read_text())}
    assert alerts and alerts == expected
    dashboards = [json.loads(text) for item in objects for key, text in item.get("data", {}).items() if ".json" in key]
    assert dashboards and all(json.loads(file.read_text()) in dashboards for file in source.rglob("*.json"))
    assert "ServiceMonitor" in {item["kind"] for item in objects}
    assert not {"ServiceMonitor", "PrometheusRule"} & {item["kind"] for item in render({})}


@pytest.mark.parametrize(
    ("values", "named"),
    [
        ({"region": ""}, "region"),
        ({"region": "us east"}, "region"),
        ({"mode": "replica"}, "mode"),
        ({"bookies": {"replicas": 4}}, "bookies"),
        ({"broker": {"replica": 3}}, "replica"),
        ({"broker": {"replicas": "two"}}, "replicas"),
        ({"bookie": {"replicas": 2}}, "replicas"),
        ({"etcd": {"replicas": 2}}, "replicas"),
        ({"publicAddress": "https://us.example.com"}, "publicAddress"),
        ({"broker": {"settings": {"clusterName": "eu"}}}, "clusterName"),
        ({"existingSecrets": {"brokerTLS": "own"}}, "proxyTLS"),
        ({"service": {"ports": {"pulsar": 8443}}}, "service.ports"),
        ({"image": {"tag": "0.3.0"}}, "toolsImage.tag"),
        ({"toolsImage": {"repository": "tools"}}, "toolsImage"),
        ({"etcd": {"upgrade": True, "image": {"repository": "etcd", "tag": "v3.6.0"}}}, "etcd.upgrade"),
        ({"mode": "standalone", "etcd": {"restore": True}}, "etcd.restore"),
        ({"broker": {"env": [{"name": "PULSAR_PREFIX_superUserRoles", "value": "admin,ops"}]}}, "role broker"),
    ],
    ids=str,
)
def test_wrong_values_are_refused_by_name(values, named):
    result = template(values)
    assert result.returncode != 0 and named in result.stderr, result.stderr


def test_the_node_test_runs_every_block_of_the_page():
    blocks = re.findall(r"```sh (\w+)\n", (ROOT / "docs/guides/kubernetes.md").read_text())
    tests = "".join(file.read_text() for file in (ROOT / "Tests/Kubernetes").glob("test_*.py"))
    assert blocks and set(blocks) <= {"functions", *re.findall(r'follow\("(\w+)"', tests)}
