"""Serialises tables, so that another search of the same model can start with them.

Only numbers are stored. When a model object is needed, the few calls that assigned numbers are replayed
in order. This is sound only with the same code and the same order of states, because decided properties
are no longer evaluated. Deciding states are evaluated in full before saving.
"""

import json
from array import array
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import chain
from operator import le
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.semantics.state import ClusterState
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.encoding.schema import VIEW
from splitbrain.table.tabulate.properties import PropertyTables
from splitbrain.table.tabulate.tables import INITIAL, SystemTables

#: The number of calls that are always replayed, to detect a changed model.
PROBED = 64


class OutdatedError(Exception):
    """The model's results differ from the cached tables. The search must restart without them."""


def size(properties: PropertyTables) -> int:
    """A measure of the number of filled entries."""
    tables = properties.tables
    storage = properties.tables.storage
    return (
        len(tables.log) // 5
        + len(storage.combinations)
        + len(storage.sights)
        + properties.groups.used
    )


def take(properties: PropertyTables) -> bytes:
    """Serialise the tables. No entry may be pending."""
    tables = properties.tables
    tables.number_all()
    properties.complete_decisive()
    storage = tables.storage
    interners = tables.interners
    parts: dict[str, Any] = {
        **storage.arena.contents(),
        **storage.lists.contents(),
        **_named("combinations", storage.combinations.contents()),
        **_named("sights", storage.sights.contents()),
        **properties.groups.contents(),
        "own_units": storage.arena.tables.own_units.flat,
        "units": storage.arena.tables.units.flat,
        "polls": storage.polls.entries,
        "numbering": tables.numbering,
    }
    pieces = {name: bytes(numbers) for name, numbers in parts.items()}
    facts = {
        "has_acted": tables.system.model_cache.has_acted,
        "counts": interners.counts(),
        "views": len(interners.views.items),
        "channels": storage.arena.tables.channels,
        "names": list(interners.action_names),
        "limits": tables.system.model_cache.limits_reached(),
        "second_copies_can_matter": tables.system.second_copies_can_matter,
        "bits": tables.layout.bits,
        "axes": storage.arena.sizes,
        "units": tables.units,
        "last_sight": tables.sights.last,
        "view_width": storage.arena.tables.view_width,
        "projections": tables.projections.contents(interners.views.items),
        "lengths": {name: len(piece) for name, piece in pieces.items()},
    }
    return b"\n".join((json.dumps(facts).encode(), b"".join(pieces.values())))


def restore(
    properties: PropertyTables, content: bytes, set_layout: Callable[[RowLayout], None]
) -> None:
    """Load the result of `take` into empty tables."""
    head, _, rest = content.partition(b"\n")
    facts = json.loads(head)
    parts = {}
    begin = 0
    for name, length in facts["lengths"].items():
        parts[name] = memoryview(rest)[begin : begin + length]
        begin += length
    tables = properties.tables
    storage = tables.storage
    storage.arena.refill(facts["axes"], parts)
    storage.lists.refill(parts)
    storage.combinations.refill(_part("combinations", parts))
    storage.sights.refill(_part("sights", parts))
    storage.polls.entries.frombytes(parts["polls"])
    for name in ("own_units", "units"):
        getattr(storage.arena.tables, name).flat[:] = array("q", bytes(parts[name]))
    storage.arena.update(view_width=facts["view_width"], channels=facts["channels"])
    tables.numbering = array("q", bytes(parts["numbering"]))
    tables.units = facts["units"]
    set_layout(RowLayout(facts["bits"]))
    properties.groups.refill(parts)
    if not tables.interners.tells_events:
        for name in facts["names"]:
            tables.interners.names(name)
    tables.system.model_cache.cached_limits = facts["limits"]
    tables.system.second_copies_can_matter = facts["second_copies_can_matter"]
    has_acted = tables.system.model_cache.has_acted
    for name, had_acted in facts["has_acted"].items():
        has_acted[name] = had_acted or has_acted.get(name, False)
    initial = list(tables.system.initial_states())
    tables.unnumbered = RestoredObjects(tables, facts, initial)
    if len(initial) > 1 or tables.interners.tells_events:
        # The search would otherwise number these states or events in another order.
        tables.number_all()


class RestoredObjects:
    """Lazily recreates the model objects to which restored tables refer."""

    def __init__(
        self, tables: SystemTables, facts: Mapping[str, Any], initial: list[ClusterState]
    ) -> None:
        self._tables = tables
        self._facts = facts
        #: Scratch tables for the replay, which share the interners.
        self._twin = SystemTables(tables.system, interners=tables.interners)
        self._twin.storage.arena.make_room(facts["axes"])
        numbers = iter(array("q", tables.numbering))
        self._entries: Iterator[tuple[int, ...]] = zip(*[numbers] * 5, strict=True)
        self._initial = initial
        for _ in range(PROBED):
            self._next()
        self._compare()

    @property
    def views(self) -> int:
        return int(self._facts["views"])

    def reach(self, fields: Sequence[int]) -> None:
        """Replay until all objects in the state with these fields exist."""
        sized = self._tables.interners.in_fields
        while any(map(le, map(len, sized), fields)):
            if not self._next():
                raise OutdatedError

    def complete(self) -> None:
        """Replay all remaining calls. Raises OutdatedError if the results have changed."""
        while self._next():
            pass
        tables = self._tables
        facts = self._facts
        interners = tables.interners
        names = list(interners.action_names)
        if (interners.counts(), names) != (facts["counts"], facts["names"]):
            raise OutdatedError
        self._compare()
        tables.unnumbered = None
        tables.handlers.take_over(self._twin.handlers)
        tables.projections.refill(facts["projections"], interners.views.items)
        tables.sights.refill(facts["last_sight"])
        tables.views.refill()

    def _compare(self) -> None:
        """Raise OutdatedError unless all replayed effects are in the restored tables."""
        if not self._tables.storage.lists.has_all_of(self._twin.storage.lists):
            raise OutdatedError

    def _next(self) -> bool:
        """Replay one call. Returns False if none was left."""
        entry = next(self._entries, None)
        if entry is None:
            return False
        twin = self._twin
        try:
            if entry[0] == INITIAL:
                twin.interners.encode(self._initial[entry[1]])
            elif entry[0] == VIEW:
                twin.views.number(*entry[1:4])
            else:
                twin.resolve(entry)
        except (ModelError, LookupError, AssertionError) as error:
            # A number is out of range, or refers to another kind of object.
            raise OutdatedError from error
        except BaseException:
            # Keep the interrupted entry for a later attempt.
            self._entries = chain((entry,), self._entries)
            raise
        return True


def _named(owner: str, parts: Mapping[str, Any]) -> dict[str, Any]:
    return {f"{owner}.{name}": numbers for name, numbers in parts.items()}


def _part(owner: str, parts: Mapping[str, memoryview]) -> dict[str, memoryview]:
    begin = f"{owner}."
    return {name.removeprefix(begin): x for name, x in parts.items() if name.startswith(begin)}
