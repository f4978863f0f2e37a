"""Real Flink jobs through failovers, with the printed settings and HAProxy. Runs in `make drills`.

Flink is installed from PyPI into .build/flink. Its Pulsar connector is in MERIDIAN_FRAMEWORKS.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time

import pulsar
import pytest

import transaction_frames as frames
from balancer import HAPROXY, Balancer
from java_transactions import LOGGING, needs_java
from meridian import eventually, free_ports
from sites import KeyedSite, Sites

HERE, NAMESPACE = pathlib.Path(__file__).parent, "acme/orders"
INPUT, OUTPUT = (f"persistent://{NAMESPACE}/{name}" for name in ("input", "output"))
needs_connector = pytest.mark.skipif(
    "MERIDIAN_FRAMEWORKS" not in os.environ or not HAPROXY, reason="needs MERIDIAN_FRAMEWORKS and haproxy"
)


def soon(check):
    return eventually(check, within=180, every=1)


@pytest.fixture(scope="module")
def java(tmp_path_factory):
    """The command that starts a JVM with the job on its class path."""
    home, built = HERE.parents[1] / ".build/flink", tmp_path_factory.mktemp("flink")
    if not home.exists():
        install = ["install", "--quiet", "--no-deps", f"--target={home}", "apache-flink-libraries==1.18.1"]
        subprocess.run([sys.executable, "-m", "pip", *install], check=True)
    # Without the telemetry plugin that probes for a cloud's metadata server.
    jars = sorted(jar for jar in pathlib.Path(os.environ["PULSAR_HOME"]).glob("lib/*.jar") if "gcp-res" not in jar.name)
    jars += [built / "connector.jar", *sorted(home.glob("pyflink/lib/flink-*.jar")), built]
    path = ["-cp", ":".join(map(str, jars))]
    connector = pathlib.Path(os.environ["MERIDIAN_FRAMEWORKS"], "flink-connector-pulsar-4.1.0-1.18.jar")
    subprocess.run(["java", *path, HERE / "AdaptConnector.java", connector, built / "connector.jar"], check=True)
    subprocess.run(["javac", *path, "-proc:none", "-d", built, HERE / "FlinkJob.java"], check=True)
    (built / "log4j2.properties").write_text(LOGGING)
    options = [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in ("java.util", "java.lang", "sun.net")]
    options += [f"-Dlog4j.configurationFile={built}/log4j2.properties", f"-Djava.io.tmpdir={built}"]
    return ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", *options, *path]


@pytest.fixture
def sites(tmp_path):
    with Sites(tmp_path, kind=KeyedSite, transactionCoordinatorEnabled=True) as sites:
        sites.run(
            *f"replication enable {NAMESPACE} --regions=us,eu --retention=1d --subscriptions --share-credentials".split()
        )
        for site in sites.all:
            site.admin("POST", f"namespaces/{NAMESPACE}/permissions/flink", ["produce", "consume"])
            site.admin("POST", f"namespaces/{NAMESPACE}/deduplication", True)
        sites.us.admin("PUT", f"persistent/{NAMESPACE}/output/partitions", 2)
        move(sites, "us")
        sites.run("namespaces", "set-replication-quorum", NAMESPACE, "--regions=2", "--context=us")
        yield sites


@pytest.fixture
def job(java, sites, tmp_path):
    """Runs a job from the latest checkpoint, if there is one, and kills it afterwards."""
    (tmp_path / "token").write_text(sites.us.token("flink"))
    options = f"--trust-file={tmp_path}/all.crt --token-file={tmp_path}/token --address=localhost:{free_ports(1)[0]}"
    setup = json.loads(sites.run("failover", "client-config", NAMESPACE, *options.split(), "--json"))
    (tmp_path / "settings").write_text(setup["settings"]["flink"])

    @contextlib.contextmanager
    def job(source="", brake=None):
        latest = sorted(tmp_path.glob("checkpoints/*/chk-*/_metadata"), key=os.path.getmtime)[-1:]
        arguments = [tmp_path / "settings", (tmp_path / "checkpoints").as_uri(), source, OUTPUT, *latest]
        properties = [f"-Dbrake={brake}"] if brake else []
        with (
            open(tmp_path / "flink.log", "a") as log,
            subprocess.Popen([*java, *properties, "FlinkJob", *arguments], stdout=log, stderr=log) as jvm,
        ):
            try:
                yield jvm
            except BaseException:
                print((tmp_path / "flink.log").read_text()[-4000:])
                raise
            finally:
                jvm.kill()

    with Balancer(tmp_path, setup, standby="eu"):
        yield job


@pytest.fixture
def brake(tmp_path):
    """Slows a bounded job down until it is deleted."""
    (tmp_path / "brake").touch()
    return tmp_path / "brake"


def move(sites, to, *options):
    soon(lambda: sites.run("failover", "run", NAMESPACE, f"--to={to}", "--yes", *options))


def output(site):
    """The committed numbers, sorted."""
    numbers = []
    with contextlib.closing(site.client()) as client:
        for partition in range(2):
            reader = client.create_reader(f"{OUTPUT}-partition-{partition}", pulsar.MessageId.earliest)
            while reader.has_message_available():
                numbers.append(int(reader.read_next(10_000).data()))
    return sorted(numbers)


def await_output(site, count):
    """The first `count` numbers are there, each once. Returns how many there are in all."""
    soon(lambda: set(output(site)) >= set(range(count)))
    numbers = output(site)
    assert len(numbers) == len(set(numbers))
    return len(numbers)


def publish(site, numbers):
    with contextlib.closing(site.client()) as client:
        producer = client.create_producer(INPUT)
        for number in numbers:
            producer.send(b"%d" % number)


def abort_abandoned_transactions(sites, site):
    for one in site.admin("GET", "/meridian/v1/mesh/reports")["local"].get("abandonedTransactions", []):
        print(sites.run("transactions", "abort", one["id"], f"--context={site.name}"))


@needs_java
@needs_connector
def test_a_bounded_job_gets_every_input_through_a_failover_and_a_failback(sites, job, brake):
    us, eu = sites.all
    publish(us, range(500))
    move(sites, "us", "--message-ids=shared")
    publish(us, range(500, 1500))
    with job(INPUT, brake) as jvm:
        soon(lambda: output(us))
        for site in eu, us:
            move(sites, site.name)
            # It follows the job's stop position.
            publish(site, [-1])
            # Beyond what the job had fetched, or held in open transactions.
            goal = soon(lambda site=site: output(site))[-1] + 150
            soon(lambda site=site, goal=goal: goal in output(site))
        assert jvm.poll() is None
        brake.unlink()
        assert jvm.wait(180) == 0
    soon(lambda: set(output(us)) == set(range(1500)))
    # The connector repeats its input since the last checkpoint whenever its consumer reconnects.
    print(f"bounded job: all 1500 inputs, {len(output(us)) - 1500} repeated")


@needs_java
@needs_connector
@pytest.mark.parametrize("in_survivor", [10, 1000])
def test_a_bounded_job_that_is_killed_with_its_region_has_one_output_per_input(sites, job, brake, in_survivor):
    us, eu = sites.all
    move(sites, "us", "--message-ids=shared")
    publish(us, range(in_survivor))
    move(sites, "eu")
    publish(eu, range(in_survivor, 1000))
    with job(INPUT, brake):
        assert await_output(eu, 50) < 800
        eu.kill()
    move(sites, "us", "--force", "--timeout=3s")
    sites.run("namespaces", "remove-replication-quorum", NAMESPACE, "--context=us")
    brake.unlink()
    with job(INPUT, brake) as jvm:
        assert jvm.wait(180) == 0
    soon(lambda: abort_abandoned_transactions(sites, us) or set(output(us)) >= set(range(1000)))
    assert output(us) == list(range(1000))


@needs_java
@needs_connector
def test_exactly_once_output_continues_through_planned_failovers(sites, job, tmp_path):
    with job():
        await_output(sites.us, 100)
        for site in sites.eu, sites.us, sites.eu, sites.us:
            move(sites, site.name)
            # Beyond the transactions that were open during the move.
            count = await_output(site, len(soon(lambda site=site: output(site))) + 600)
    restarts = (tmp_path / "flink.log").read_text().count("to FAILED")
    print(f"4 planned failovers: {count} numbers, each once; {restarts} failed tasks")


@needs_java
@needs_connector
@pytest.mark.parametrize("in_lost_region", [100, 0])
def test_a_checkpoint_of_a_lost_region_repeats_nothing(sites, job, in_lost_region, tmp_path):
    us, eu = sites.all
    count = 200 + in_lost_region
    publish(us, range(200))
    move(sites, "eu")
    publish(eu, range(200, count))
    with job(INPUT):
        await_output(eu, count)
    eu.kill()
    move(sites, "us", "--force", "--timeout=3s")
    sites.run("namespaces", "remove-replication-quorum", NAMESPACE, "--context=us")
    publish(us, range(count, count + 100))
    with job(INPUT):
        if not in_lost_region:
            # No epoch start describes the lost region's copy, so only that region can translate the ID.
            soon(lambda: "was not issued by region us" in (tmp_path / "flink.log").read_text())
            assert output(us) == list(range(count))
            eu.start()
        assert await_output(us, count + 100) == count + 100


@needs_java
@needs_connector
def test_a_running_job_survives_the_loss_of_its_region(sites, job, tmp_path):
    def checkpoint():
        return max(int(file.parent.name[4:]) for file in tmp_path.glob("checkpoints/*/chk-*/_metadata"))

    def is_released():
        abort_abandoned_transactions(sites, sites.eu)
        return len(output(sites.eu)) >= count

    with job():
        count = await_output(sites.us, 100) + 1000
        sites.us.kill()
        move(sites, "eu", "--force", "--timeout=3s")
        last = soon(checkpoint)
        sites.run("namespaces", "remove-replication-quorum", NAMESPACE, "--context=eu")
        soon(lambda: checkpoint() > last + 1)
        soon(is_released)
        print(f"forced failover: {await_output(sites.eu, count)} numbers, each once")


def test_an_abandoned_transaction_is_named_within_a_minute(sites):
    with contextlib.closing(frames.Client(sites.us.pulsar_port, sites.us.token("flink"))) as client:
        name = "{}:{}".format(*client.begin(INPUT, b"held", timeout_ms=3_600_000))
    move(sites, "eu")
    begun = time.monotonic()
    assert name not in sites.run("lag", code=None)
    eventually(lambda: name in sites.run("lag", "--context=us", code=None), within=60, every=1)
    print(f"named after {time.monotonic() - begun:.0f} s")
    for command in "lag", "doctor":
        text = " ".join(sites.run(command, code=1).split())
        assert f"meridian transactions abort {name}" in text and "Flink has checkpointed" in text, text
    sites.run("transactions", "abort", name, "--context=eu")
    sites.run("lag", "--until-ok", "--max-wait=30s")
