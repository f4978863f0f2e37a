"""Runs three regions of two brokers under random faults and failovers, and checks what they store and what applications see.

MERIDIAN_BIN selects the binary. Example: make soak MINUTES=60 SOAK="--rate 100 --seed 7"
"""

import argparse
import collections
import contextlib
import faulthandler
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback

import requests

import elections
import failovers
from deployment import NAMESPACE, REGIONS, Deployment
from faults import KINDS, inject, schedule
from meridian import BINARY
from traffic import LOGS, Traffic


def progress(text):
    print(time.strftime("%H:%M:%S"), text, flush=True)


def inject_faults(deployment, traffic, operator, options):
    injected, begun = [], time.monotonic()
    for fault in schedule(options.seed, options.fault or KINDS):
        injected.append(fault)
        counts = traffic.counts
        progress(
            f"fault {len(injected)}: {fault} ({counts['acknowledged']:,} acknowledged, {counts['relayed']:,} relayed)"
        )
        with operator.elections.watching(fault):
            inject(fault, deployment, traffic, operator)
        deployment.check_invariants()
        if (minutes := (time.monotonic() - begun) / 60) >= options.minutes:
            return injected, minutes


def verify(deployment, namespace):
    ended = deployment.run("verify", namespace, "--json")
    (deployment.directory / "verify.json").write_text(ended.stdout)
    assert ended.returncode == 0, f"meridian verify exited with {ended.returncode}: {ended.stderr}{ended.stdout[:2000]}"
    report = json.loads(ended.stdout)
    assert report["verdict"] == "equal", ended.stdout
    return report["comparedMessages"]


def soak(deployment, traffic, options):
    deployment.up()
    traffic.start()
    traffic.await_delivery()
    operator = failovers.Failovers(deployment, traffic)
    with operator.prepare() as shops, operator.elections.prepare() as automatic_shops, operator.elections.pipeline:
        faults, minutes = inject_faults(deployment, traffic, operator, options)
        progress("checking the regions")
        shops.check()
        automatic_shops.check()
        operator.elections.pipeline.verify()
    traffic.drain()
    counts, kinds = traffic.counts, collections.Counter(fault.kind for fault in faults)
    print(f"Duration:   {minutes:.1f} minutes, seed {options.seed}")
    print(
        f"Faults:     {len(faults)}, {sum(fault.is_during_cut for fault in faults)} of them during an additional link cut"
    )
    print("            " + ", ".join(f"{kind} {kinds[kind]}" for kind in KINDS))
    print(
        f"Published:  {counts['acknowledged']:,} acknowledged, {counts['batched']:,} batched, {counts['selective']:,} with a region list"
    )
    print(f"Consumed:   {counts['delivered']:,}, and {counts['redelivered']:,} redeliveries")
    print(f"Relayed:    {counts['relayed']:,} sent and consumed while their direct link was cut")
    assert counts["relayed"], "no message was relayed"
    stored = ", ".join(f"{count:,} in {region}" for region, count in traffic.check_history().items())
    print(f"History:    {stored}; none lost, duplicated, reordered, changed or in an excluded region")
    compared = verify(deployment, NAMESPACE)
    print(f"Verify:     equal, {compared:,} messages compared")
    assert compared >= counts["acknowledged"] - counts["selective"], "meridian verify did not compare every message"
    print(f"Shops:      {shops}")
    print(f"            The regions are equal in {verify(deployment, failovers.NAMESPACE):,} messages.")
    print(f"Elections:  {operator.elections.moves} automatic failovers, none without a lost region")
    print(f"            {automatic_shops}")
    print(f"            The regions are equal in {verify(deployment, elections.NAMESPACE):,} messages.")
    deployment.check_invariants()
    print("Processes:  no invariant violation, no unexpected exit")


def save_state(deployment):
    """Saves what the regions can still report."""
    with contextlib.suppress(subprocess.TimeoutExpired):
        (deployment.directory / "lag.json").write_text(deployment.run("lag", "--json").stdout)
    for region in deployment.regions.values():
        with contextlib.suppress(requests.RequestException):
            votes = region.call("GET", "/meridian/v1/failover/auto", timeout=15)
            (region.directory / "votes.json").write_text(votes.text)
            for log in LOGS:
                for route in ("stats", "internalStats"):
                    answer = region.call("GET", f"persistent/{log}/{route}", timeout=15)
                    (region.directory / f"{log.split('/')[-1]}.{route}.json").write_text(answer.text)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    seed = os.environ.get("MERIDIAN_SEED", random.randrange(1 << 32))
    parser.add_argument("--minutes", type=float, default=10, help="time after which no further fault starts")
    parser.add_argument("--rate", type=int, default=10, help="messages per second in each region")
    parser.add_argument("--seed", type=int, default=seed, help="seed of the faults; MERIDIAN_SEED or random if omitted")
    parser.add_argument(
        "--fault", action="append", choices=KINDS, help="inject only link cuts and this kind; repeatable"
    )
    parser.add_argument("--timeout", type=int, default=600, help="limit of each wait, in seconds")
    parser.add_argument("--directory", default=tempfile.gettempdir(), help="parent directory of the data and logs")
    parser.add_argument("--keep", action="store_true", help="keep the data and logs even if the test passes")
    options = parser.parse_args()
    for name in ("minutes", "rate", "timeout"):
        if not 0 < getattr(options, name) < 100_000:
            parser.error(f"invalid --{name} {getattr(options, name)}: expected a positive number below 100000")
    if not os.path.isdir(options.directory):
        parser.error(f"invalid --directory {options.directory!r}: expected an existing directory")
    for binary in (BINARY, "etcd", "setsid", "setpriv"):
        if not shutil.which(binary):
            parser.error(f"{binary} was not found")
    return options


def main():
    options = parse_options()
    sys.stdout.reconfigure(line_buffering=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    faulthandler.enable()
    # Ends the run even if the client library deadlocks.
    faulthandler.dump_traceback_later(60 * options.minutes + 6 * options.timeout, exit=True)
    directory = pathlib.Path(tempfile.mkdtemp(prefix="meridian-soak-", dir=options.directory)).resolve()
    progress(f"starting {', '.join(REGIONS)} in {directory}, seed {options.seed}")
    deployment = Deployment(directory, options.timeout)
    traffic = Traffic(deployment, options.rate, options.seed)
    try:
        soak(deployment, traffic, options)
        result = "PASSED"
    except KeyboardInterrupt:
        result = "INTERRUPTED"
    except Exception:
        traceback.print_exc()
        save_state(deployment)
        result = "FAILED"
    finally:
        deployment.down()
    if result == "PASSED" and not options.keep:
        shutil.rmtree(directory)
        progress(result)
    else:
        progress(f"{result} with seed {options.seed}; the data and logs are in {directory}")
    # The client library's threads are still running, and can block or crash the interpreter's shutdown.
    os._exit(0 if result == "PASSED" else 1)


if __name__ == "__main__":
    main()
