"""Real HAProxy with the printed file, in front of mock regions whose health checks the tests control."""

import concurrent.futures
import contextlib
import http.server
import json
import re
import socket
import socketserver
import ssl
import subprocess
import threading

import pytest

from balancer import HAPROXY, Balancer
from meridian import eventually, free_ports
from sites import Sites

pytestmark = pytest.mark.skipif(not HAPROXY, reason="needs haproxy")
NAMESPACES = {"orders": "orders.meridian.test", "stock": "stock.meridian.test"}
ADMIN_OFFSET, TIMEOUT = 1792, 60


class MockProxy:
    """Its service port answers each byte with its region's name. Its admin port answers the health checks."""

    def __init__(self, region):
        self.region, self.ports = region, free_ports(2)
        self.active, self.misses, self.checks = set(), 0, 0

    def serve(self, stack, certs):
        proxy, tls = self, ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(certs / f"{self.region}.crt", certs / f"{self.region}.key")

        class Service(socketserver.BaseRequestHandler):
            def handle(self):
                while self.request.recv(1):
                    self.request.sendall(proxy.region.encode())

        class Admin(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                is_active = any(f"/acme/{name}/" in self.path for name in set(proxy.active))
                if "/acme/orders/" in self.path:
                    is_active, proxy.misses = is_active and not proxy.misses, max(0, proxy.misses - 1)
                    proxy.checks += 1
                self.send_response(200 if is_active else 503)
                self.send_header("Region", proxy.region)
                self.end_headers()

            def log_message(self, *_):
                pass

        class Server(socketserver.ThreadingTCPServer):
            allow_reuse_address = daemon_threads = True

            def process_request_thread(self, request, address):
                with contextlib.suppress(OSError), tls.wrap_socket(request, server_side=True) as secured:
                    self.finish_request(secured, address)

        for port, handler in zip(self.ports, (Service, Admin), strict=True):
            server = stack.enter_context(Server(("127.0.0.1", port), handler))
            threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
            stack.callback(server.shutdown)


@pytest.fixture(scope="module")
def printed(tmp_path_factory):
    """Real regions print the file for two namespaces on one port. Their public addresses are those of the mocks."""
    directory = tmp_path_factory.mktemp("printed")
    sites, proxies = Sites(directory), {name: [MockProxy(name), MockProxy(name)] for name in ("us", "eu")}
    for site in sites.all:
        service, admin = (",".join(f"127.0.0.1:{one.ports[kind]}" for one in proxies[site.name]) for kind in (0, 1))
        site.settings["publicServiceUrls"] = f"pulsar+ssl://{service},https://{admin}"
    port, admin_port = free_ports(2)
    command = ["failover", "client-config", "acme/orders", f"--trust-file={directory}/all.crt"]
    with sites:
        sites.run("join", "us", "eu", *(f"--link-url={site.name}={site.tls_url}" for site in sites.all))
        for name, host in NAMESPACES.items():
            sites.run("replication", "enable", f"acme/{name}", "--regions=us,eu")
            if name == "orders":
                assert "needs a shared address" in sites.run(*command, "--language=spark", code=1)
                assert "not stored" in sites.run(*command, "--language=spark", f"--address={host}")
            sites.run("failover", "run", f"acme/{name}", "--to=us", f"--address={host}:{port}", "--yes")
        assert "omit --address" in sites.run(*command, "--address=other.meridian.test", code=1)
        setup = json.loads(sites.run(*command, "--json"))
    assert setup["serviceUrl"] == f"pulsar+ssl://{NAMESPACES['orders']}:{port}"
    assert setup["adminUrl"] == f"https://{NAMESPACES['orders']}:{port + ADMIN_OFFSET}"
    # That port belongs to another worker.
    text = setup["settings"]["haproxy"]
    setup["settings"]["haproxy"] = text.replace(f"bind [::]:{port + ADMIN_OFFSET} ", f"bind [::]:{admin_port} ")
    with contextlib.ExitStack() as stack:
        for site in sites.all:
            for proxy in proxies[site.name]:
                proxy.serve(stack, site.certs)
        yield setup, {"service": port, "admin": admin_port}, proxies


class Mesh(contextlib.ExitStack):
    def __init__(self, setup, ports, proxies):
        super().__init__()
        self.setup, self.ports, self.us, self.eu = setup, ports, proxies["us"], proxies["eu"]
        self._tls = ssl.create_default_context(cafile=setup["trustFile"])
        self._tls.check_hostname = False

    def activate(self, proxies, name="orders"):
        """Returns once HAProxy has seen that exactly these proxies serve the namespace."""
        for one in self.us + self.eu:
            (one.active.add if one in proxies else one.active.discard)(name)
        backend = f"ns{list(NAMESPACES).index(name) + 1}"

        def has_noticed(proxy):
            number = getattr(self, proxy.region).index(proxy) + 1
            states = re.findall(rf"{backend}-{proxy.region}/{proxy.region}-{number} is (\w+)", self.log.read_text())
            return (states[-1:] != ["DOWN"]) == (proxy in proxies)

        eventually(lambda: all(map(has_noticed, self.us + self.eu)), TIMEOUT, what="HAProxy has noticed")

    def connect(self, name="orders", port="service"):
        plain = socket.create_connection(("127.0.0.1", self.ports[port]), TIMEOUT)
        return self.enter_context(self._tls.wrap_socket(plain, server_hostname=NAMESPACES[name]))

    def regions(self, name="orders"):
        """Where a new connection to the service port, and one to the admin port, arrive."""
        admin = self.connect(name, "admin")
        admin.sendall(b"GET / HTTP/1.0\r\n\r\n")
        return {region_of(self.connect(name)), re.search(r"Region: (\w+)", admin.recv(1000).decode())[1]}


def region_of(connection):
    """Empty if the connection was cut."""
    try:
        connection.sendall(b"?")
        return connection.recv(2).decode()
    except (ConnectionError, ssl.SSLError):
        return ""


@pytest.fixture
def mesh(printed, tmp_path):
    with Mesh(*printed) as mesh:
        for proxy in mesh.us + mesh.eu:
            proxy.active = set(NAMESPACES) if proxy.region == "us" else set()
        mesh.log = mesh.enter_context(Balancer(tmp_path, mesh.setup, standby="eu")).log
        for name in NAMESPACES:
            mesh.activate(mesh.us, name)
        yield mesh


def test_clients_stay_with_their_region_while_it_passes_its_check(mesh):
    first, other = mesh.connect(), mesh.connect("stock")
    assert [region_of(first), mesh.regions()] == ["us", {"us"}]
    mesh.activate(mesh.eu)
    assert [region_of(first), mesh.regions()] == ["", {"eu"}]
    assert [region_of(other), mesh.regions("stock")] == ["us", {"us"}]

    # A stale region passes its check too, even while the current one lacks a proxy.
    for proxies in (mesh.eu, mesh.eu[:1], mesh.eu, mesh.eu[1:]):
        mesh.activate(mesh.us + proxies)
        assert mesh.regions() == {"eu"}
    mesh.activate(mesh.us)
    assert mesh.regions() == {"us"}


def test_it_follows_a_failover_while_no_client_connects(mesh):
    assert mesh.regions() == {"us"}
    mesh.activate(mesh.eu)
    before = mesh.eu[0].checks
    eventually(lambda: mesh.eu[0].checks > before + 4, TIMEOUT)
    mesh.activate(mesh.us + mesh.eu)
    assert mesh.regions() == {"eu"}


def test_one_missed_check_cuts_no_connection(mesh):
    connection, before = mesh.connect(), [proxy.checks for proxy in mesh.us]
    for proxy in mesh.us:
        proxy.misses = 1
    eventually(lambda: all(one.checks > count + 2 for one, count in zip(mesh.us, before, strict=True)), TIMEOUT)
    assert region_of(connection) == "us"


def test_a_connection_waits_for_the_next_active_region(mesh):
    mesh.activate([])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        connection, before = pool.submit(mesh.connect), mesh.eu[0].checks
        eventually(lambda: mesh.eu[0].checks > before + 8, TIMEOUT)
        mesh.activate(mesh.eu)
        assert [region_of(connection.result()), mesh.regions()] == ["eu", {"eu"}]
    # It stays there when a stale region passes its check again, and is cut when its own region fails.
    mesh.activate(mesh.us + mesh.eu)
    assert region_of(connection.result()) == "eu"
    mesh.activate(mesh.us)
    assert region_of(connection.result()) == ""


def test_without_an_active_region_a_connection_ends_in_a_way_that_clients_retry(mesh):
    mesh.activate([])
    # C++ gives up after a reset.
    with pytest.raises(ssl.SSLEOFError):
        mesh.connect()


def test_an_admin_host_that_does_not_resolve_is_no_error(printed, tmp_path):
    setup, _, proxies = printed
    text = setup["settings"]["haproxy"].replace(f"127.0.0.1:{proxies['eu'][0].ports[1]}", "admin.invalid:8443")
    (tmp_path / "haproxy.cfg").write_text(text + "\n")
    checked = subprocess.run([HAPROXY, "-c", "-f", tmp_path / "haproxy.cfg"], capture_output=True, text=True)
    assert checked.returncode == 0 and "admin.invalid" in checked.stderr, checked.stderr
