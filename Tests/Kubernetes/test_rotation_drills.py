"""The Helm blocks of docs/guides/certificates.md, under a running application."""

import requests

from cluster import PAGE
from guarded import bearer

GUIDE = PAGE.with_name("certificates.md")


def change_clients(region):
    region.login()
    region.create_token()


def is_refused(region, token):
    url, files = "https://us.example.com:8443/admin/v2/namespaces/acme/orders/topics", region.shell.directory
    headers = bearer((files / token).read_text().strip())
    return requests.get(url, headers=headers, verify=files / "us/ca.crt", timeout=30).status_code == 401


def test_a_leaked_superuser_token_is_revoked(region):
    region.shell.run("cp us/admin.token leaked.token")
    assert not is_refused(region, "leaked.token")
    with region.drill("revoke the superuser's tokens"):
        region.shell.follow("helm-revoke", page=GUIDE)
    assert is_refused(region, "leaked.token")
    region.tools("tenants list")
    region.await_healthy()


def test_all_keys_are_rotated_and_then_replaced(region):
    region.shell.run("cp shop.token old.token")
    with region.drill("add keys"):
        region.shell.follow("helm-add", page=GUIDE)
    change_clients(region)
    with region.drill("retire keys"):
        region.shell.follow("helm-retire", page=GUIDE)
    assert is_refused(region, "old.token")
    assert "cannot change from [2] to [1]" in region.refusal("--set 'keys.ca={1}'", "secrets")

    region.shell.run("cp shop.token old.token; meridian produce acme/orders/kept kept")
    region.shell.add_values("us.yaml", {"keys": {"tokenKey": [3], "ca": [3]}})
    region.helm("upgrade")
    assert region.shell.attempt("meridian tenants list").returncode != 0
    change_clients(region)
    assert is_refused(region, "old.token")
    assert region.shell.json("meridian topics stats-internal acme/orders/kept")["numberOfEntries"] == 1
    region.await_healthy()
