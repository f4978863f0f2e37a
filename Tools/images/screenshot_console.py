"""Takes a screenshot of the console: three regions under load, while one link catches up after an outage."""

import argparse
import contextlib
import json
import math
import pathlib
import random
import shutil
import subprocess
import tempfile
import threading
import time

import pulsar
from playwright.sync_api import expect, sync_playwright

from record_lag import Mesh, free_ports

TOPOLOGY = """
regions:
  us: {{ pulsar: {}, pulsarTls: {}, admin: {} }}
  eu: {{ pulsar: {}, pulsarTls: {}, admin: {} }}
  ap: {{ pulsar: {}, pulsarTls: {}, admin: {} }}
links:
  - {{ between: [us, eu], rtt: 75ms, jitter: 2ms }}
  - {{ between: [us, ap], rtt: 220ms, jitter: 5ms }}
  - {{ between: [eu, ap], rtt: 180ms, jitter: 5ms }}
tenants:
  demo: {{ regions: [us, eu, ap] }}
namespaces:
  demo/orders: {{ regions: [us, eu, ap], retentionTime: 1d, retentionSize: 1G }}
"""
RATES = (1200, 700, 400)
LONGEST_RUN = 600


def publish(port: int, rate: int, stopping: threading.Event) -> None:
    """Sends JSON orders at a rate that rises and falls."""
    client = pulsar.Client(f"pulsar://127.0.0.1:{port}", logger=pulsar.ConsoleLogger(pulsar.LoggerLevel.Error))
    producer = client.create_producer("demo/orders/created", batching_enabled=True)
    chance = random.Random(rate)
    for tick in range(20 * LONGEST_RUN):
        if stopping.wait(0.05):
            break
        for _ in range(round(rate / 20 * (1 + math.sin(tick / 400 + rate) / 5))):
            items = [{"sku": chance.randrange(10**6), "cents": chance.randrange(10**4)} for _ in range(4)]
            order = {"id": chance.randbytes(16).hex(), "status": "created", "items": items}
            producer.send_async(json.dumps(order).encode(), None)
    client.close()


def capture(mesh: Mesh, output: pathlib.Path) -> None:
    ports = free_ports(9)
    pathlib.Path(mesh.directory, "mesh.yaml").write_text(TOPOLOGY.format(*ports))
    stop = [str(mesh.binary), "mesh", "down"]
    mesh.cleanup.callback(subprocess.run, stop, cwd=mesh.directory, env=mesh.environment, timeout=120)
    mesh.run("mesh", "up", "mesh.yaml", "--detach")
    stopping = threading.Event()
    for port, rate in zip(ports[::3], RATES):
        thread = threading.Thread(target=publish, args=(port, rate, stopping))
        thread.start()
        mesh.cleanup.callback(thread.join)
    mesh.cleanup.callback(stopping.set)

    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        page = browser.new_page(viewport={"width": 1360, "height": 900}, device_scale_factor=1.5, color_scheme="dark")
        page.goto(f"http://127.0.0.1:{ports[2]}/console")
        for options, seconds in ([], 100), (["--cut"], 40), (["--heal", "--bandwidth=1mbit"], 30):
            if options:
                mesh.run("mesh", "wan", "us", "ap", *options)
            time.sleep(seconds)
        expect(page.get_by_role("heading", level=1)).to_contain_text("us → ap")
        page.screenshot(path=output, full_page=True, caret="initial")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path, help="the meridian binary")
    parser.add_argument("output", type=pathlib.Path, help="the PNG file to write")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as cleanup:
        capture(Mesh(arguments.binary.resolve(), directory, cleanup), arguments.output)


if __name__ == "__main__":
    main()
