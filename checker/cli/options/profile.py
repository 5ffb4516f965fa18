"""`check --profile`: a sampling profiler that charges CPU time to handlers and properties."""

import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from inspect import isfunction
from time import process_time
from types import FrameType
from typing import Any

from splitbrain.cli.options.call_fields import CallLog
from splitbrain.errors import UsageError
from splitbrain.host.signals import Timer, has_interval_timers
from splitbrain.host.undo import UndoScope, set_attribute
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.calls.invoke import HandlerCall, call, place
from splitbrain.traces.wording.scope import counted

#: CPU seconds between two samples.
INTERVAL = 0.004
#: The number of lines in the report.
LINES = 15
#: The number of handlers whose fields are listed.
HANDLERS = 3
#: The number of fields that are listed for each handler.
FIELDS = 6
#: Time outside the model, by the innermost of these modules on the stack.
_PHASES = {
    "importlib._bootstrap": "imports",
    "splitbrain.table.native.kernel": "compiled search",
    "splitbrain.table.search.workers": "compiled search",
    "splitbrain.table.tabulate.local_properties": "tables of local properties",
    "splitbrain.table.tabulate.properties": "tables of properties (declare over= or fields=)",
    "splitbrain.table.tabulate.tables": "tables of handlers",
    "splitbrain.search.reductions.symmetry": "symmetry",
    "splitbrain.search.reference": "reference search",
}


def account(frame: FrameType | None) -> object:
    """The function of the model, or the label, to which a sample of this stack is charged."""
    while frame is not None:
        if frame.f_code is HandlerCall.__call__.__code__:
            return frame.f_locals["self"]._method
        if frame.f_code is call.__code__:
            return frame.f_locals["function"]
        if frame.f_code is Monitor.ask.__code__:
            return frame.f_locals["prop"].function
        if phase := _PHASES.get(frame.f_globals.get("__name__", "")):
            return f"engine: {phase}"
        frame = frame.f_back
    return "engine: other"


@contextmanager
def profiled() -> Iterator[None]:
    """Sample the main thread, and print the largest costs to stderr at the end."""
    if not has_interval_timers():
        raise UsageError("--profile needs the signal SIGPROF, which this platform lacks")
    seconds: dict[object, float] = defaultdict(float)
    logs: dict[object, CallLog] = {}
    last = process_time()

    def record(method: Any, arguments: tuple[Any, ...]) -> None:
        if (function := getattr(method, "__func__", method)) not in logs:
            logs[function] = CallLog(method)
        logs[function].add(arguments)

    def sample(frame: FrameType | None) -> None:
        nonlocal last
        # Signals wait while a kernel runs, so samples are weighted.
        before = last
        last = process_time()
        owner = account(frame)
        seconds[getattr(owner, "__func__", owner)] += last - before

    with UndoScope(), Timer("cpu", sample) as timer:
        set_attribute(HandlerCall, "observers", [*HandlerCall.observers, record])
        timer.start(INTERVAL, INTERVAL)
        yield
    total = sum(seconds.values())
    print(f"profile: {total:.2f} CPU seconds", file=sys.stderr)
    for owner, spent in sorted(seconds.items(), key=lambda item: -item[1])[:LINES]:
        print(f"{spent:8.2f} s {spent / total:4.0%}  {_name(owner)}", file=sys.stderr)
    for owner in sorted(logs, key=lambda owner: (-seconds[owner], -logs[owner].count))[:HANDLERS]:
        print(*_field_table(owner, logs[owner]), sep="\n", file=sys.stderr)


def _name(owner: object) -> str:
    return place(owner) if isfunction(owner) else str(owner)


def _field_table(handler: object, log: CallLog) -> Iterator[str]:
    distinct, fields = log.analyse()
    among = f" among the first {len(log.kept):,}" if log.count > len(log.kept) else ""
    yield f"\n{_name(handler)}: {counted(log.count, 'calls')}, {distinct:,} distinct{among}"
    if fields:
        yield "  distinct without it  values  field"
    for field in fields[:FIELDS]:
        yield f"{field.without:21,} {field.values:7,}  {field.name}"
