"""Finds out when a message can be lost, by checking `loss_probe.py` under every fault model."""

import io
from collections.abc import Iterator
from contextlib import redirect_stderr
from pathlib import Path
from typing import Any, NamedTuple, get_args

from splitbrain import check
from splitbrain.loading.registry import find
from splitbrain.semantics.environment import CrashMode, Links
from splitbrain.semantics.network import NetworkKind

PROBE = find(str(Path(__file__).with_name("loss_probe.py")))


class PropertyKind(NamedTuple):
    """How the probe tests one kind of property."""

    name: str
    timing: str = "asynchronous"
    #: See `LossProbe.evidence`.
    evidence: str = "none"


KINDS = {
    "invariant": PropertyKind("nothing_is_missed", evidence="second-message"),
    "liveness": PropertyKind("must_arrive"),
    "`@at_rest`": PropertyKind("has_arrived_at_rest"),
    "`@recoverable`": PropertyKind("can_arrive"),
    # A second message could overtake the first, but a synchronous poll waits for every delivery.
    "synchronous invariant": PropertyKind("nothing_is_missed", "synchronous", "reply"),
}
#: The columns that say what is checked, each with its values.
SETTINGS = {
    "property": tuple(KINDS),
    "network": tuple(f"`{word}`" for word in get_args(NetworkKind)),
    "links": tuple(f"`{word}`" for word in get_args(Links)),
    "crash mode": tuple(f"`{word}`" for word in get_args(CrashMode)),
}
#: The columns of results, each with its budgets. n1 is the sender, and n2 the receiver.
SITUATIONS: dict[str, dict[str, Any]] = {
    "no fault, or a pause": {"pauses": 1},
    "link is cut": {"partitions": 1},
    "receiver restarts": {"crashes": {"n2": 1}, "restarts": 1},
    "sender restarts": {"crashes": {"n1": 1}, "restarts": 1},
    "sender stays down": {"crashes": {"n1": 1}},
}
CELLS = {"violated": "**lost**", "holds": "arrives"}

Row = tuple[str, ...]


def results(kind_name: str, network: str, links: str, crash_mode: str) -> Row:
    """The cell of each situation. The arguments are values of `SETTINGS`."""
    kind = KINDS[kind_name]
    cells = []
    for budgets in SITUATIONS.values():
        has_restarts = "restarts" in budgets
        evidence = kind.evidence
        if evidence != "none" and "crashes" in budgets and not has_restarts:
            # A dead sender neither sends a second message nor replies.
            evidence = "silence"
        # A setting without an effect in this situation gets a warning.
        with redirect_stderr(io.StringIO()):
            report = check(
                PROBE.protocol(evidence=evidence, has_restarts=has_restarts),
                properties=[kind.name],
                timing=kind.timing,
                network=network.strip("`"),
                links=links.strip("`"),
                crash_mode=crash_mode.strip("`"),
                **budgets,
            )
        cells.append(CELLS[report.verdict])
    return tuple(cells)


def merged_rows(chosen: Row = ()) -> Iterator[Row]:
    """The remaining columns of the rows that begin with these settings.

    The values of a setting share their rows if they give the same results for all later settings.
    """
    if len(chosen) == len(SETTINGS):
        yield results(*chosen)
        return
    values = list(SETTINGS.values())[len(chosen)]
    values_by_rows: dict[tuple[Row, ...], list[str]] = {}
    for value in values:
        rows = tuple(merged_rows((*chosen, value)))
        values_by_rows.setdefault(rows, []).append(value)
    for rows, alike in values_by_rows.items():
        label = "any" if len(alike) == len(values) else ", ".join(alike)
        for row in rows:
            yield (label, *row)
            # The further rows of a group leave its cell empty.
            label = ""
