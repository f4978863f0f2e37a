"""The manual's procedures, for drill_procedures.py. Each gets the mesh, the site to work on, and a source of random choices."""

import re
import subprocess
import sys

import requests

from containers import call
from guarded import bearer
from guide_mesh import RELOAD, TIMEOUT, other
from meridian import eventually, free_ports
from site_hosts import BACKUP, PAGE, REBUILD, SITES, blocks
from topology import ROOT

CERTIFICATES = (ROOT / "docs/guides/certificates.md").read_text()
MESSAGE_BACKUP = (ROOT / "docs/guides/back-up-messages.md").read_text()


def for_site(site, script):
    """The manual's examples are about `us`."""
    return re.sub(r"\bus\b", site, script)


def follow(mesh, site, heading, page):
    return "\n".join(mesh.run(place, for_site(site, script)) for place, script in blocks(heading, page))


def follow_label(mesh, site, label):
    (script,) = re.findall(rf"```sh site-{label}\n(.*?)```", CERTIFICATES, re.S)
    output = mesh.run(site, script)
    mesh.run("workstation", for_site(site, "scp -r us.example.com:meridian/site/credentials/. us"))
    return output


def task(mesh, site, name):
    (command,) = re.findall(rf"^\| {name}[^|]*\| `(.*)` \|", PAGE, re.M)
    return mesh.run(site, command)


def await_status(mesh, sites, token, status):
    for site in sites:
        eventually(
            lambda: mesh.get(
                site, "/admin/v2/persistent/acme/orders/numbers/partitions", headers=bearer(token)
            ).status_code
            == status,
            TIMEOUT,
            1,
            f"{site} answers the token with {status}",
        )


def roll(mesh, site, _):
    before = set(mesh.containers(site)) - set(mesh.containers(site, "renewal"))
    mesh.run(site, "docker/site.sh roll")
    assert not before & set(mesh.containers(site))


def reboot(mesh, site, _):
    damping = mesh.state(other(site))["dampedForMs"]
    assert f"{site}: acme/orders handed over to {other(site)}" in mesh.reboot(site)
    assert mesh.active() == other(site) and mesh.state(other(site))["dampedForMs"] <= damping


def replace_volume(mesh, site, random):
    """Loses one volume of each kind, because doctor must tell their repairs apart."""
    etcd, bookie = f"etcd-{random.randint(1, 3)}", random.randint(1, 4)
    for member, volume in ((etcd, etcd), (f"bookie-{bookie}", f"{random.choice(['journal', 'ledgers'])}-{bookie}")):
        call("docker", "rm", "-f", *mesh.containers(site, member))
        call("docker", "volume", "rm", f"meridian-site-{site}_{volume}")
    for member in (etcd, f"bookie-{bookie}"):
        mesh.repair(site, f"{member} is", f"If the data of {member} is lost")


def add_member(mesh, site, random):
    kind = random.choice(["bookie", "broker", "proxy"])
    count, printed = len(mesh.containers(site)), task(mesh, site, f"Add a {kind}")
    assert len(mesh.containers(site)) == count + 1
    for steps in re.findall(r"on your workstation:\n(.*?)Console", printed, re.S):
        mesh.run("workstation", steps)
    if kind == "proxy":
        mesh.run_haproxy()


def revoke(mesh, site, _):
    """Revokes a second token of the application's role, and then those of the site's superuser."""
    leaked = mesh.run(site, "docker/site.sh token shop | tee ../leaked.token", True)
    await_status(mesh, SITES, leaked, 200)
    mesh.run(site, "docker/site.sh revoke --token-file ../leaked.token")
    await_status(mesh, SITES, leaked, 401)
    admin = mesh.file(site, "admin.token").read_text().strip()
    follow_label(mesh, site, "revoke")
    await_status(mesh, [site], admin, 401)


def rotate(mesh, site, _):
    """Does what the first step prints. It restarts only Java and Rust applications, so this one keeps running."""
    root, old = mesh.file(site, "ca.crt").read_text(), mesh.run(site, "docker/site.sh token shop", True)
    printed = follow_label(mesh, site, "add")
    for step in (
        "a new token",
        "meridian join",
        "client-config",
        "Reload HAProxy",
        "Restart the Java and Rust applications",
    ):
        assert step in printed
    mesh.run("workstation", f"ssh {site}.example.com meridian/docker/site.sh token shop >new.token")
    await_status(mesh, SITES, (mesh.workstation / "new.token").read_text().strip(), 200)
    mesh.run("workstation", "mv new.token us/shop.token")
    check = f"join {site} {other(site)} ap --dry-run"
    eventually(lambda: "nothing to change" in mesh.cli(check).lower(), TIMEOUT, 5, "the others trust the new CA")
    mesh.client_config()
    mesh.run_haproxy(RELOAD)
    follow_label(mesh, site, "retire")
    assert root not in mesh.file(site, "ca.crt").read_text()
    await_status(mesh, SITES, old, 401)


def renew(mesh, *_):
    before = mesh.serial_numbers()
    mesh.follow("Renew")
    eventually(lambda: not mesh.serial_numbers() & before, TIMEOUT, 1, "the certificates are reloaded")


def start_object_store(mesh):
    """Returns the URL of an S3 server with the bucket `vault`. It accepts any credentials."""
    address, (port,) = mesh.addresses["ap"], free_ports(1)
    command = [sys.executable, "-m", "moto.server", "-H", address, "-p", str(port)]
    server = mesh.stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    mesh.stack.callback(server.kill)
    url = f"http://{address}:{port}"
    eventually(lambda: requests.put(f"{url}/vault", timeout=30).ok, TIMEOUT, 1, "the bucket exists")
    return url


def restore_topic(mesh, site, _):
    """Backs the namespace up through the mesh file, deletes a topic, and restores it."""
    url, files = start_object_store(mesh), "backup.key backup.credentials"
    mesh.cli("backup create-key backup.key")
    (mesh.workstation / "backup.credentials").write_text("[default]\naws_access_key_id=a\naws_secret_access_key=b\n")
    copy = f"scp {files} us.example.com:meridian; ssh us.example.com 'cd meridian; docker/site.sh backup-key {files}'"
    mesh.on_both([("workstation", for_site(name, copy)) for name in SITES])
    (policy,) = re.findall(r"backup: \{ (to: .*) \}", MESSAGE_BACKUP)
    with open(mesh.workstation / "mesh.yaml", "a") as file:
        print(f'    policies:\n      backup: {{ {policy}, endpoint: "{url}" }}', file=file)
    invoices, here = [f"invoice-{number}" for number in range(20)], f"--context {site}"
    mesh.cli(f"produce acme/orders/invoices {' '.join(invoices)} {here}")
    mesh.cli("mesh apply mesh.yaml --yes")
    mesh.cli(f"backup status acme/orders --wait {here}")
    mesh.cli(f"topics delete acme/orders/invoices --all-regions --force {here}")
    for name in SITES:
        eventually(lambda: "invoices" not in mesh.cli(f"topics list acme/orders --context {name}", True), TIMEOUT, 1)
    store = f"s3://vault/orders --key-file backup.key --credentials-file backup.credentials --endpoint {url}"
    eventually(lambda: "invoices" in mesh.cli(f"backup list {store}"), TIMEOUT, 5, "the deletion is in the backup")
    mesh.cli(f"backup restore {store} --topic invoices --yes {here}")

    def check():
        consume = f"consume acme/orders/invoices --from earliest -n {len(invoices)} --context {mesh.active()}"
        assert mesh.cli(consume, True).splitlines() == invoices

    check()
    return check


def rebuild(mesh, site, _):
    """It does not fail back, so that the next kill needs the rebuilt site's vote and messages."""
    follow(mesh, site, "Back up a Compose site", BACKUP)
    with mesh.step(f"destroy {site} for the rebuild"):
        mesh.kill(site)
        mesh.run(site, for_site(site, "docker/site.sh down -v; rm ../us.backup"))
    follow(mesh, site, r"[12]\.", REBUILD)
    ((place, script),) = blocks(r"3\.", REBUILD)
    mesh.run(place, for_site(site, re.sub(r".*failover run.*\n", "", script)))


PROCEDURES = {
    procedure.__name__: procedure
    for procedure in (roll, reboot, replace_volume, add_member, revoke, rotate, renew, restore_topic, rebuild)
}
# The others work on either site.
IN_ACTIVE_SITE = (reboot, restore_topic)
