"""The site blocks of docs/guides/certificates.md, under a running application."""

import re

import requests

from guarded import bearer
from topology import ROOT

GUIDE = (ROOT / "docs/guides/certificates.md").read_text()


def follow(site, label):
    (script,) = re.findall(rf"```sh site-{label}\n(.*?)```", GUIDE, re.S)
    site.run("us", script)
    fetch_credentials(site)


def fetch_credentials(site):
    site.run("workstation", "scp -r us.example.com:meridian/site/credentials/. us")


def token(site, role):
    return site.file("us", f"{role}.token").read_text().strip()


def change_token(site):
    """Returns the application's previous token."""
    old = token(site, "shop")
    site.run("workstation", "ssh us.example.com meridian/docker/site.sh token shop >us/shop.token")
    return old


def status(site, text):
    url = f"https://{site.addresses['us']}:8443/admin/v2/namespaces/acme/orders/topics"
    return requests.get(url, headers=bearer(text), verify=site.file("us", "ca.crt"), timeout=30).status_code


def test_the_sites_own_tokens_are_revoked(site):
    with site.drill("revoke the site's own tokens"):
        first = token(site, "admin")
        follow(site, "revoke")
        second = token(site, "admin")
        assert (status(site, first), status(site, second)) == (401, 200)
        site.run("us", "docker/site.sh revoke --token-file site/credentials/admin.token")
        site.run("us", "docker/site.sh revoke --role broker")
        fetch_credentials(site)
        assert status(site, second) == 401


def test_all_keys_are_rotated(site):
    with site.drill("add keys"):
        follow(site, "add")
    old = change_token(site)
    with site.drill("retire keys"):
        assert status(site, old) == 200
        follow(site, "retire")
    assert status(site, old) == 401


def test_leaked_keys_are_replaced(site):
    root = site.file("us", "ca.crt").read_text()
    follow(site, "replace")
    assert root not in site.file("us", "ca.crt").read_text()
    assert status(site, change_token(site)) == 401
    with site.drill("continue after a leak"):
        assert "trusted" not in site.run("us", "docker/site.sh rotate")
