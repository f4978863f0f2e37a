"""What one message may cost the server. `make bench` prints what it does cost."""

import counts
import pytest
from meridian import BINARY

# Each is less than one above the count, so one more for each message fails.
CEILINGS = {
    "published alone, 100 B": {"allocations": 0.8, "system calls": 0.5},
    "published in batches, 1 KiB": {"allocations": 0.8, "system calls": 0.5},
    "dispatched from disk, 100 B": {"allocations": 0.9, "system calls": 0.5},
    "replicated, 100 B, both ends": {"allocations": 1.4, "system calls": 0.8},
}


@pytest.fixture(scope="module")
def costs():
    return counts.measure(BINARY)


@pytest.mark.parametrize(("path", "what"), [(path, what) for path, row in CEILINGS.items() for what in row])
def test_ceiling(costs, path, what):
    assert 0 < costs[path][what] <= CEILINGS[path][what]
