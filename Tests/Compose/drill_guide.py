"""docs/two-sites.md from empty hosts, in the order of the page. test_two_sites.py enables automatic failover only at its end."""

from site_hosts import blocks, hosts


def test_the_guide_reaches_automatic_failover(tmp_path):
    with hosts(tmp_path, ["us", "eu", "ap"]) as sites:
        sites.on_both(blocks(r"1\."))
        printed = sites.follow(r"[234]\.")
        assert all(f"{sites.addresses[site]}:{port}" in printed for site in ("us", "eu") for port in (6651, 6652))
        assert "order 1" in sites.follow("Verify").splitlines()
        assert "eligible" in sites.run("workstation", "meridian failover status acme/orders").lower()
