"""The part of auto_failover.py that measures Java, Python and Go behind a shared address, with the library drill's sites."""

import collections
import contextlib
import pathlib

from library_drill import LANGUAGES, LibraryDrill

LOSSES: dict[str, str] = {"killed": "region killed", "dropped": "packets dropped", "frozen": "region frozen"}
PLANNED: str = "planned failover"
TARGET_SECONDS: dict[str, int] = {PLANNED: 5} | dict.fromkeys(LOSSES.values(), 15)
MEASURED: list[str] = [language for language in LANGUAGES if language != "rust"]
# Ten seconds of messages, in which the JVM warms up and a failover's reconnects end.
SETTLING_MESSAGES: int = 200


def measure_once(directory: pathlib.Path, loss: str) -> list[tuple[str, str, float]]:
    """Returns each event, language and pause. The sites are new, so the loss is not damped."""
    directory.mkdir()
    with LibraryDrill(directory, "shared-automatic", MEASURED) as drill:
        drill.prepare()
        drill.start_applications(drill.us)
        pauses: list[tuple[str, str, float]] = []
        for event, target in ((PLANNED, drill.eu), (PLANNED, drill.us), (LOSSES[loss], drill.eu)):
            drill.await_standby(target)
            for one, sent in [(one, one.sent) for one in drill.applications]:
                one.await_flow(sent + SETTLING_MESSAGES)
            with contextlib.ExitStack() as fault, drill.step(event, target):
                if event == PLANNED:
                    drill.move(target)
                elif loss == "killed":
                    drill.us.down()
                else:
                    fault.enter_context(drill.us.frozen() if loss == "frozen" else drill.isolated(drill.us))
            pauses += [(event, one.language, drill.pauses[one.name]) for one in drill.applications]
        drill.finish(drill.applications)
        return pauses


def measure_shared_address(directory: pathlib.Path, losses: list[str], runs: int) -> None:
    results: dict[str, dict[str, list[float]]] = collections.defaultdict(lambda: collections.defaultdict(list))
    for loss in losses:
        for run in range(runs):
            for event, language, seconds in measure_once(directory / f"{loss}-{run}", loss):
                results[event][language].append(seconds)
    print(f"\n| longest pause | times | {' | '.join(MEASURED)} | target |")
    print("| --- " * (len(MEASURED) + 3) + "|")
    for event, pauses in results.items():
        cells: list[str] = [span(pauses[language]) for language in MEASURED]
        print(f"| {event} | {len(pauses[MEASURED[0]])} | {' | '.join(cells)} | at most {TARGET_SECONDS[event]} s |")


def span(seconds: list[float]) -> str:
    return f"{min(seconds):.1f} to {max(seconds):.1f} s" if len(seconds) > 1 else f"{seconds[0]:.1f} s"
