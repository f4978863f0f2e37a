"""The manual's procedures, one after another in a random order, under one application that is never restarted.

After each, the mesh must be healthy, and survive the loss of its active site. Faults are repaired only with what `doctor` prints.

    MERIDIAN_SEED         runs this seed instead of the three that together cover every procedure
    MERIDIAN_PROCEDURES   how many procedures a seed performs (3), or their names, separated by commas
"""

import os
from random import Random

import pytest

from guide_mesh import guide_mesh, other
from procedures import IN_ACTIVE_SITE, PROCEDURES

SEEDS, COUNT = (8, 27, 46), 3


def plan(seed, limit=""):
    order = Random(seed).sample(list(PROCEDURES), len(PROCEDURES))
    if not limit or limit.isdigit():
        return order[: int(limit or COUNT)]
    names = limit.split(",")
    assert set(names) <= set(order), f"invalid MERIDIAN_PROCEDURES {limit!r}: expected some of {', '.join(PROCEDURES)}"
    return [name for name in order if name in names]


def test_the_seeds_cover_every_procedure():
    assert {name for seed in SEEDS for name in plan(seed)} == set(PROCEDURES)


def perform(mesh, seed, name, checks):
    """Returns the site that it has killed. A procedure can return a check, which must pass after each later kill."""
    random, active = Random(f"{seed} {name}"), mesh.active()
    site = active if random.random() < 0.5 or PROCEDURES[name] in IN_ACTIVE_SITE else other(active)
    with mesh.step(f"seed {seed}, {name} in {site} while {active} is active"):
        checks.append(PROCEDURES[name](mesh, site, random))
        mesh.await_health()
    killed = mesh.active()
    with mesh.step(f"seed {seed}, then kill {killed}"):
        mesh.kill(killed)
    mesh.check_stored()
    for check in filter(None, checks):
        check()
    return killed


@pytest.mark.parametrize("seed", [int(os.environ["MERIDIAN_SEED"])] if os.environ.get("MERIDIAN_SEED") else SEEDS)
def test_procedures_work_one_after_another(tmp_path, seed):
    names, checks, killed = plan(seed, os.environ.get("MERIDIAN_PROCEDURES", "")), [], None
    with guide_mesh(tmp_path) as mesh:
        for name in names:
            if killed:
                with mesh.step(f"seed {seed}, start {killed} again"):
                    mesh.revive(killed)
                    mesh.await_health()
            killed = perform(mesh, seed, name, checks)
