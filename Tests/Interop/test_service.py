"""A region and its system: a service manager that waits to be told (systemd with `Type=notify`), and the scheduler."""

import concurrent.futures
import os
import pathlib
import re
import socket

import pytest
from meridian import Region, eventually


@pytest.mark.parametrize("is_file", [True, False])
def test_it_says_ready_when_both_ports_serve(tmp_path, monkeypatch, is_file):
    name = str(tmp_path / "n") if is_file else f"@meridian-{os.getpid()}"
    monkeypatch.setenv("NOTIFY_SOCKET", name)
    region = Region(tmp_path)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager, concurrent.futures.ThreadPoolExecutor() as pool:
        manager.bind(name if is_file else "\0" + name[1:])
        manager.settimeout(60)
        started = pool.submit(region.start)
        try:
            assert manager.recv(100) == b"READY=1"
            socket.create_connection(("127.0.0.1", region.pulsar_port)).close()
            assert region.is_serving()
        finally:
            concurrent.futures.wait([started])
            region.stop()


@pytest.mark.parametrize("name", ["/no/such/socket", "/" + "n" * 200], ids=["absent", "long"])
def test_it_serves_although_the_manager_cannot_be_told(tmp_path, monkeypatch, name):
    monkeypatch.setenv("NOTIFY_SOCKET", name)
    Region(tmp_path).start().stop()
    assert f"cannot write to NOTIFY_SOCKET {name}" in (tmp_path / "log").read_text()


@pytest.mark.skipif(
    tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 15),
    reason="not every older Linux shows the length of a thread's turn",
)
def test_a_thread_that_wakes_does_not_wait_for_the_turn_of_a_flush(region):
    def turn(name):
        threads = pathlib.Path(f"/proc/{region.process.pid}/task").iterdir()
        thread = next(thread for thread in threads if (thread / "comm").read_text().strip() == name)
        return int(re.search(r"se\.slice\s*:\s*(\d+)", (thread / "sched").read_text())[1])

    eventually(lambda: turn("bookie-flush") > turn("loop-0") == turn("journal-0"))
