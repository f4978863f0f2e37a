"""`meridian verify`, the last step of the tests that inject faults into several regions."""

import json

from processes import run

EXIT_CODES = {"equal": 0, "different": 1, "explained": 2, "notCompared": 3}


def verify(scope, *options, expect="equal", wait=None, **environment):
    """Asserts the verdict for a namespace or topic, and returns the report. Options or variables select the regions."""
    wait = wait or ("1s" if expect == "different" else "60s")
    arguments = ["verify", scope, "--json", "--timeout=30s", f"--max-wait={wait}", *options]
    report, _ = json.JSONDecoder().raw_decode(run(*arguments, code=EXIT_CODES[expect], **environment))
    assert report["verdict"] == expect, report
    return report


def differences(report):
    """The number of messages, by region and kind of difference."""
    counts = {}
    for one in report["differences"]:
        key = one["region"], one["kind"]
        counts[key] = counts.get(key, 0) + one["messages"]
    return counts
