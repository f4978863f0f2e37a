import os
import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).parent))
# So that a failure shows the broker's answer.
pytest.register_assert_rewrite("transaction_frames")

from meridian import Mesh, Region  # noqa: E402

# These start first, so that no worker is left with a long file while the others are idle. The files that run Java are spread
# out, because several virtual machines that start at once starve each other.
LONGEST_FILES = """
    pulsar_mesh brokers offload faults transactions_failover failover_drills auto_failover_drills docs upgrade functions operator limits failover_clients cli
    client_libraries members key_rotation
    client_ids observability access tls browser_mesh pulsar_subscriptions refill lag failover_command relays replicated_subscriptions
    transactions_java auto_failover_command upgrade_voters
""".split()


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    if "PYTEST_XDIST_WORKER" in os.environ:
        ranks = {f"test_{name}": rank for rank, name in enumerate(LONGEST_FILES)}
        items.sort(key=lambda item: ranks.get(item.path.stem, len(ranks)))


@pytest.fixture(scope="session", autouse=True)
def no_stored_contexts(tmp_path_factory):
    """Keeps the commands under test away from the developer's own contexts, and from the caches of other workers."""
    os.environ["XDG_CACHE_HOME"] = str(tmp_path_factory.mktemp("cache"))
    os.environ["XDG_CONFIG_HOME"] = str(tmp_path_factory.mktemp("config"))
    os.environ.pop("MERIDIAN_CONTEXT", None)


@pytest.fixture(scope="session", autouse=True)
def pulsar_environment():
    """Makes Apache Pulsar's programs start with less CPU, and without probing for a cloud's metadata server."""
    os.environ["PULSAR_EXTRA_OPTS"] = "-XX:TieredStopAtLevel=1"
    os.environ["OTEL_JAVA_DISABLED_RESOURCE_PROVIDERS"] = "io.opentelemetry.contrib.gcp.resource.GCPResourceProvider"


@pytest.fixture(scope="session")
def region(tmp_path_factory):
    """A region that many tests share; each uses topics of its own."""
    region = Region(tmp_path_factory.mktemp("region")).start()
    yield region
    region.stop()


@pytest.fixture(scope="session")
def mesh(tmp_path_factory):
    """Two regions `us` and `eu` that replicate `demo/orders`; many tests share it, each with topics of its own."""
    mesh = Mesh(tmp_path_factory.mktemp("mesh"))
    mesh.up()
    yield mesh
    mesh.down()


@pytest.fixture
def topic(request):
    """A topic name of this test alone."""
    name = "".join(c if c.isalnum() else "-" for c in request.node.name)
    return f"persistent://public/default/{name}"


@pytest.fixture
def orders(request):
    """A topic name of this test alone, in the replicated namespace."""
    name = "".join(c if c.isalnum() else "-" for c in request.node.name)
    return f"persistent://demo/orders/{name}"
