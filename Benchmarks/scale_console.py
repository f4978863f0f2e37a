"""The console's list of topics, among many unloaded topics."""

import ctypes
import ctypes.util
import json
import pathlib
import statistics
import time
import urllib.parse
from typing import Any

from scale_load import Publisher, Session
from scale_regions import Broker, Region, join
from scale_run import Run, Stopped
from scale_topics import NAMESPACE, PREFIX, wait_for_replication

KEY = f"/{NAMESPACE}/persistent/t"


def measure(run: Run) -> None:
    """Copies the metadata of one replicated topic, because clients need an hour to create a million."""
    run.settings.setdefault("topicIdleUnloadSeconds", "1")
    with Region(run, "us") as us, Region(run, "eu") as eu:
        us.start()
        eu.start()
        join(run, us, eu, NAMESPACE)
        origin = us.brokers[0]
        with Session(run, origin.port) as session:
            Publisher(session, PREFIX, closes=True).publish_all(range(1), "creating a topic")
        wait_for_replication(run, origin)
        # Only a topic that was unloaded for being idle stays unloaded after a restart.
        run.wait(lambda: not page(origin)["items"][0]["isLoaded"], "waiting for the topic to be unloaded")
        origin.stop()
        run.timed("copying the metadata, s", lambda: copy_topic(run, next(us.directory.glob("*/metadata"))))
        # The copies are in no page of the stored index, so this start examines them all, and writes their pages.
        us.start()
        measure_pages(run, origin, "after the start")
        run.timed("then the lag is OK after, s", lambda: wait_for_replication(run, origin))
        measure_pages(run, origin, "when idle")
        origin.kill()
        us.start()
        run.timed("after SIGKILL, the lag is OK again after, s", lambda: wait_for_replication(run, origin))


def page(broker: Broker, **query: str) -> Any:
    return json.loads(broker.get(f"/meridian/v1/console/topics?{urllib.parse.urlencode(query)}"))


def measure_pages(run: Run, broker: Broker, when: str) -> None:
    def median(name: str, **query: str) -> list[str]:
        times = []
        for _ in range(9):
            start = time.monotonic()
            rows = page(broker, **query)["items"]
            times.append(time.monotonic() - start)
        run.note(f"{name} {when}, ms", statistics.median(times) * 1000)
        return [row["topic"] for row in rows if not row["isLoaded"]]

    # The cursors of a search without matches lead through all names.
    cursors, start = [""], time.monotonic()
    while cursor := page(broker, search="absent", cursor=cursors[-1]).get("next"):
        run.check("searching")
        cursors.append(cursor)
    run.note(f"search through all names {when}, s", time.monotonic() - start)
    run.note("requests of that search", len(cursors))
    first = median("first page")
    # Paging to the middle would take thousands of requests, so this cursor is constructed.
    deep = median("deep page", cursor=f"0:/topics{KEY}5")
    found = median("search for a name", search=f"t{run.count - 1}")
    if len(first) != min(25, run.count) or found != [f"{PREFIX}{run.count - 1}"] or run.count > 6 and not deep:
        run.problems.append(f"the console did not list the expected unloaded topics {when}")


def copy_topic(run: Run, store: pathlib.Path) -> None:
    """Copies the records of topic 0 and its cursors in a closed embedded store. All copies share its ledgers."""
    library = ctypes.CDLL(ctypes.util.find_library("rocksdb") or "librocksdb.so")
    error, size = ctypes.c_char_p(), ctypes.c_size_t()

    def call(name: str, *arguments: object, returns: Any = ctypes.c_void_p) -> Any:
        function = getattr(library, f"rocksdb_{name}")
        function.restype = returns
        result = function(*arguments)
        if error.value:
            raise Stopped(f"failed to copy the metadata: {error.value.decode()}")
        return ctypes.c_void_p(result) if returns is ctypes.c_void_p else result

    database = call("open", call("options_create"), bytes(store), ctypes.byref(error))
    iterator = call("create_iterator", database, call("readoptions_create"))
    call("iter_seek_to_first", iterator)
    records, template = [], f"{KEY}0".encode()
    while call("iter_valid", iterator, returns=ctypes.c_bool):
        key = ctypes.string_at(call("iter_key", iterator, ctypes.byref(size)), size.value)
        if key.startswith((b"k/topics" + template, b"k/cursors" + template)):
            records.append((key, ctypes.string_at(call("iter_value", iterator, ctypes.byref(size)), size.value)))
        call("iter_next", iterator)
    call("iter_destroy", iterator)
    batch, options = call("writebatch_create"), call("writeoptions_create")
    for start in range(1, run.count, 10_000):
        run.check("copying the metadata")
        for number in range(start, min(start + 10_000, run.count)):
            for key, value in records:
                copy = key.replace(template, f"{KEY}{number}".encode())
                call("writebatch_put", batch, copy, ctypes.c_size_t(len(copy)), value, ctypes.c_size_t(len(value)))
        call("write", database, options, batch, ctypes.byref(error))
        call("writebatch_clear", batch)
    call("flush", database, call("flushoptions_create"), ctypes.byref(error))
    call("close", database)
