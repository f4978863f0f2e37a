"""What `make package` has made."""

import gzip
import os
import pathlib
import re
import signal
import subprocess
import sys

import meridian
import pulsar
import pytest

PACKAGES = pathlib.Path(__file__).parents[2] / ".build/package"
# Brings up the loopback interface of a new network namespace (SIOCSIFFLAGS, IFF_UP), and becomes the command.
WITH_LOOPBACK = """
import fcntl, os, socket, struct, sys
fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))
os.execvp(sys.argv[1], sys.argv[1:])
"""


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    root = tmp_path_factory.mktemp("root")
    subprocess.run(["dpkg-deb", "--extract", *PACKAGES.glob("*.deb"), root], check=True)
    return root


def test_checksums_cover_every_file():
    checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=PACKAGES, text=True)
    assert checked.count(": OK") == len(list(PACKAGES.glob("meridian*"))) == 3


def test_the_tarball_holds_what_the_deb_does(root, tmp_path):
    (tarball,) = (path for path in PACKAGES.glob("*.tar.gz") if "symbols" not in path.name)
    subprocess.run(["tar", "-xzf", tarball, "--strip-components", "1"], cwd=tmp_path, check=True)
    assert subprocess.run(["diff", "-r", tmp_path, root / "usr"]).returncode == 0


def test_the_stripped_binary_is_small(root):
    """Linking all of Foundation, with ICU's data, adds over 40 MB."""
    assert (root / "usr/bin/meridian").stat().st_size < 80_000_000


def test_the_manual_has_the_commands_of_every_level(root):
    page = gzip.decompress((root / "usr/share/man/man1/meridian.1.gz").read_bytes()).decode()
    assert ".SS meridian standalone\n" in page and ".SS meridian namespaces set-retention\n" in page


@pytest.mark.parametrize(
    "unit, role, name", [("meridian", "standalone", "meridian"), ("meridian-witness", "witness", "witness")]
)
def test_each_service_is_shipped_with_its_settings(root, unit, role, name):
    path = f"/etc/meridian/{name}.conf"
    service = (root / f"usr/lib/systemd/system/{unit}.service").read_text().splitlines()
    assert f"ExecStart=meridian {role} --config {path}" in service and f"StateDirectory={unit}" in service
    settings = (root / path[1:]).read_text()
    assert f"dataDirectory=/var/lib/{unit}" in settings.splitlines()
    assert (root / f"usr/share/doc/meridian/{name}.conf").read_text() == settings
    # An upgrade keeps an edited file only if it is listed here.
    assert (
        path in subprocess.check_output(["dpkg-deb", "--info", *PACKAGES.glob("*.deb"), "conffiles"], text=True).split()
    )


def test_the_binary_serves_with_the_packaged_settings(root, tmp_path, monkeypatch):
    monkeypatch.setattr(meridian, "BINARY", str(root / "usr/bin/meridian"))
    region = meridian.Region(tmp_path)
    region.start("--config", str(root / "etc/meridian/meridian.conf"))
    client = pulsar.Client(region.tls_url, tls_trust_certs_file_path=region.ca)
    try:
        consumer = client.subscribe("t", "s")
        client.create_producer("t").send(b"packed")
        assert consumer.receive(20_000).data() == b"packed"
    finally:
        client.close()
        region.stop()


@pytest.fixture
def own_network():
    """The start of a command line that gets its own ports, because other tests use those of the example."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    prefix = ["unshare", *user, "--net", sys.executable, "-c", WITH_LOOPBACK]
    if subprocess.run([*prefix, "true"], capture_output=True).returncode != 0:
        pytest.skip("this machine does not allow network namespaces")
    return prefix


def test_the_first_example_of_the_help_runs_from_any_directory(root, own_network, tmp_path_factory):
    binary, home = root / "usr/bin/meridian", tmp_path_factory.mktemp("home")
    example = re.search(r"\bmeridian [a-z].*", subprocess.check_output([binary, "--help"], text=True))[0]
    # The path is too long for a Unix socket, so the example cannot keep its data here.
    directory = tmp_path_factory.mktemp("elsewhere") / ("x" * 120)
    directory.mkdir()
    log, environment = home / "output", {"HOME": str(home), "PATH": f"{binary.parent}:{os.environ['PATH']}"}
    with open(log, "w") as output:
        command = [*own_network, "sh", "-c", f"exec {example}"]
        demo = subprocess.Popen(command, cwd=directory, env=environment, stdout=output, stderr=output)
    try:
        replicated = re.compile(r"us out \d+ in \d+\+[1-9]\d*  eu out \d+ in \d+\+[1-9]")
        meridian.eventually(lambda: demo.poll() is not None or replicated.search(log.read_text()), within=120)
        demo.send_signal(signal.SIGINT)
        assert demo.wait(60) == 0 and "Verdict: EQUAL" in log.read_text(), log.read_text()
        assert list(directory.iterdir()) == []
    finally:
        demo.kill()
        for state in home.glob("*/mesh.json"):
            subprocess.run([binary, "mesh", "down", "--data", state.parent], capture_output=True, timeout=60)
