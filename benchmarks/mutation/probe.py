"""A pytest plugin that records which cases reach each fault, and how each case ends.

It is copied beside the instrumented package as `mutation_probe`, so it also works with the tests of
another commit. Unlike a line tracer, it follows child processes and leaves `sys.settrace` alone, which
the product uses.
"""

import json
import os
from os import write
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pytest

_FOLDER = Path(__file__).parent
# Opened at once, because the code under test may not be allowed to open files.
_LOG = os.open(_FOLDER / "log.jsonl", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
_reached: set[int] = set()


def reach(fault: int) -> None:
    """Record that the current case evaluates the expression of a fault."""
    if fault not in _reached:
        _reached.add(fault)
        case = os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" ")[0]
        _record(case=case, fault=fault)


def _record(**entry: object) -> None:
    write(_LOG, json.dumps(entry).encode() + b"\n")


def pytest_runtest_logstart() -> None:
    _reached.clear()


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    # The controller gets each report of a worker too.
    if "PYTEST_XDIST_WORKER" not in os.environ:
        _record(case=report.nodeid, seconds=report.duration, failed=report.failed)


def pytest_collection_finish(session: pytest.Session) -> None:
    """Run only the listed cases, in their order. Some ids cannot be given as arguments."""
    listing = _FOLDER / "cases.json"
    if listing.exists():
        items = {item.nodeid: item for item in session.items}
        cases = json.loads(listing.read_text(encoding="utf-8"))
        session.items[:] = [items[case] for case in cases if case in items]
