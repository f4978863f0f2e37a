"""What `make package` has made."""

import gzip
import pathlib
import subprocess

import meridian
import pulsar
import pytest

PACKAGES = pathlib.Path(__file__).parents[2] / ".build/package"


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
