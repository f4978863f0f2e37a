"""What one message and one idle topic may cost the server. `make bench` prints what a message does cost."""

import pathlib
import re

import counts
import pytest
import requests
from meridian import BINARY, Region

# Each is less than one above the count, so one more for each message fails.
CEILINGS = {
    "published alone, 100 B": {"allocations": 0.8, "system calls": 0.5},
    "published in batches, 1 KiB": {"allocations": 0.8, "system calls": 0.5},
    "dispatched from disk, 100 B": {"allocations": 0.9, "system calls": 0.5},
    "replicated, 100 B, both ends": {"allocations": 1.5, "system calls": 0.8},
}
# These include the regions' periodic work, of which a slow machine does more. Sending entries one by one exceeds all three.
CEILINGS["replicated, 100 B, both ends"] |= {"instructions": 21_000, "bytes copied": 4_500, "retains": 36}


@pytest.fixture(scope="module")
def costs():
    return counts.measure(BINARY)


@pytest.mark.parametrize(("path", "what"), [(path, what) for path, row in CEILINGS.items() for what in row])
def test_ceiling(costs, path, what):
    assert costs[path]["instructions"] > 0
    assert costs[path][what] <= CEILINGS[path][what]


def kibibytes(region, field):
    return int(re.search(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{region.process.pid}/status").read_text())[1])


def test_memory_of_an_idle_topic(tmp_path):
    region = Region(tmp_path).start()

    def kibibytes_with(topics):
        with requests.Session() as session:
            for topic in topics:
                url = f"{region.admin_url}/admin/v2/persistent/public/default/t{topic}/subscription/s"
                session.put(url, timeout=30).raise_for_status()
        return kibibytes(region, "RssAnon")

    try:
        first = kibibytes_with(range(300))
        assert 0 < (kibibytes_with(range(300, 3300)) - first) / 3000 <= 5
    finally:
        region.stop()
