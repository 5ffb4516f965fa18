"""Rank the shipped models by calls to Python per state: `python -m benchmarks.model_calls [MODEL...]`.

Each model is searched breadth-first with its default faults and properties, at least five nodes,
one worker and no reductions. The calls per state fall as the tables fill, so every search stops at
the same number of states. A model whose search ends earlier is listed last.

To see which handlers cause the calls, run `splitbrain check MODEL --profile`.
"""

import sys
from collections import Counter
from collections.abc import Callable
from time import process_time
from typing import Any
from unittest.mock import patch

import attrs

import splitbrain
from splitbrain.loading.registry import Model, find, installed
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.invoke import HandlerCall

MIN_NODES = 5
MAX_STATES = 100_000


@attrs.frozen
class Measurement:
    """The cost of one model's search."""

    model: str
    states: int
    handler_calls: int
    property_calls: int
    cpu_seconds: float

    @property
    def calls_per_state(self) -> float:
        return (self.handler_calls + self.property_calls) / self.states


def measure(model: Model) -> Measurement:
    """Search a model, and count the calls of its handlers and properties."""
    calls = Counter[str]()

    def counted(kind: str, function: Callable[..., Any]) -> Callable[..., Any]:
        def wrapper(*arguments: Any) -> Any:
            calls[kind] += 1
            return function(*arguments)

        return wrapper

    protocol = model.protocol(nodes=max(MIN_NODES, model.protocol().nodes))
    started = process_time()
    with (
        patch.object(HandlerCall, "__call__", counted("handler", HandlerCall.__call__)),
        patch.object(Monitor, "ask", counted("property", Monitor.ask)),
    ):
        report = splitbrain.check(protocol, engine="table", max_states=MAX_STATES, go_on=True)
    cpu_seconds = process_time() - started
    return Measurement(
        model.name, report.distinct, calls["handler"], calls["property"], cpu_seconds
    )


def main(names: list[str]) -> None:
    """Print a row for each model, with the most calls per state first."""
    models = map(find, names) if names else installed()
    rows = [measure(model) for model in models]
    rows.sort(key=lambda row: (row.states < MAX_STATES, -row.calls_per_state))
    print(f"{'model':24}   states  handler calls  property calls  calls per state  CPU s")
    for row in rows:
        print(
            f"{row.model:24}{row.states:9,}{row.handler_calls:15,}{row.property_calls:16,}"
            f"{row.calls_per_state:17.3f}{row.cpu_seconds:7.1f}"
        )


if __name__ == "__main__":
    main(sys.argv[1:])
