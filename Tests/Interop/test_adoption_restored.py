"""Restored metadata lists the ledgers of a topic that has since been deleted, and restored from a backup of its messages."""

import re

from backups import QUICK, Vault, publish, read_all
from meridian import eventually
from object_stores import OffloadingRegion
from test_adoption_stale import back_up, cli, restore


def test_adoption_refuses_the_restored_copy_of_a_listed_topic(tmp_path):
    topic, other = "public/default/orders", "public/default/recovered"
    old, new = [b"a0", b"a1", b"a2"], [b"b0", b"b1"]
    with OffloadingRegion(tmp_path, **QUICK) as region:
        region.start()
        vault = Vault(tmp_path)
        vault.enable(region.admin_url, "public/default")
        region.admin("PUT", f"persistent/{topic}/subscription/s")
        publish(region.url, topic, old)
        back_up(region)

        cli(region, "backup", "status", "public/default", "--wait")
        region.admin("DELETE", f"persistent/{topic}?force=true")
        eventually(lambda: vault.restore(region.admin_url, "public/default", "--topic=orders"), every=0.5)
        publish(region.url, topic, new)
        restore(region)

        eventually(lambda: topic in cli(region, "ledgers", "orphaned", "--json"))
        refusal = " ".join(cli(region, "ledgers", "adopt", topic, code=1).split())
        assert "could store messages twice" in refusal
        cli(region, "ledgers", "adopt", other, "--ledgers", re.search(r"NAME --ledgers ([\d,]+)", refusal)[1])
        assert read_all(region.url, topic) == old
        assert read_all(region.url, other) == old + new
