"""The tables of a search as bytes, with which another search of the same model can begin.

Almost everything in tables is a number, and numbers can be copied. What they stand for are objects of
the model's, none of which is written. Few of the model's answers hold anything new: once somebody needs
an object, these alone are asked for again, in the old order, which gives everything its old number.

That is sound as long as all that the model is made of is the same, and the search meets states in the
same order. For what a property says is asked only until it is decided; so of states that decide
something, all is asked before they are kept.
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

#: How many answers are asked for in any case.
PROBED = 64


class OutdatedError(Exception):
    """The model answers otherwise than when these tables were filled: begin without them."""


def size(properties: PropertyTables) -> int:
    """How much the tables know, as a number that grows whenever they come to know more."""
    tables, storage = properties.tables, properties.tables.storage
    return (
        len(tables.log) // 5
        + len(storage.combinations)
        + len(storage.sights)
        + properties.groups.used
    )


def take(properties: PropertyTables) -> bytes:
    """What the tables know. No entry may wait to be written."""
    tables = properties.tables
    tables.number_all()
    properties.complete_decisive()
    storage, interners = tables.storage, tables.interners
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
        "counts": interners.counts(),
        "views": len(interners.views.items),
        "channels": storage.arena.tables.channels,
        "names": list(interners.action_names),
        "limits": tables.system.model_cache.limits_reached(),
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
    """Fill tables that know nothing yet with what others knew. set_layout: packs rows otherwise."""
    head, _, rest = content.partition(b"\n")
    facts, parts, begin = json.loads(head), {}, 0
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
    tables.numbering, tables.units = array("q", bytes(parts["numbering"])), facts["units"]
    set_layout(RowLayout(facts["bits"]))
    properties.groups.refill(parts)
    for name in () if tables.interners.tells_events else facts["names"]:
        tables.interners.names(name)
    tables.system.model_cache.cached_limits = facts["limits"]
    initial = list(tables.system.initial_states())
    tables.unnumbered = Unnumbered(tables, facts, initial)
    if len(initial) > 1 or tables.interners.tells_events:
        # The search is about to give all of these a number.
        tables.number_all()


class Unnumbered:
    """The objects that have numbers in restored tables, and are asked for once somebody needs them."""

    def __init__(
        self, tables: SystemTables, facts: Mapping[str, Any], initial: list[ClusterState]
    ) -> None:
        self._tables, self._facts = tables, facts
        #: Asks the model, and gives numbers to the same objects.
        self._twin = SystemTables(tables.system, interners=tables.interners)
        self._twin.storage.arena.make_room(facts["axes"])
        numbers = iter(array("q", tables.numbering))
        self._entries: Iterator[tuple[int, ...]] = zip(*[numbers] * 5, strict=True)
        self._initial = initial
        # A look at whether the model is still the same.
        for _ in range(PROBED):
            self._next()
        self._compare()

    @property
    def views(self) -> int:
        """How many views have numbers."""
        return int(self._facts["views"])

    def reach(self, fields: Sequence[int]) -> None:
        """Ask for all objects in the state that has these fields."""
        sized = self._tables.interners.in_fields
        while any(map(le, map(len, sized), fields)):
            if not self._next():
                raise OutdatedError

    def complete(self) -> None:
        """Ask for all objects. Raises OutdatedError where the model answers otherwise than it did."""
        while self._next():
            pass
        tables, facts = self._tables, self._facts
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
        """Raise OutdatedError unless all effects that were asked for are those in the tables."""
        if not self._tables.storage.lists.has_all_of(self._twin.storage.lists):
            raise OutdatedError

    def _next(self) -> bool:
        """Ask for what got a number next. Returns whether there was anything left."""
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
            # A number stands for nothing, or for something of another kind.
            raise OutdatedError from error
        except BaseException:
            # It was interrupted, and may be needed yet.
            self._entries = chain((entry,), self._entries)
            raise
        return True


def _named(owner: str, parts: Mapping[str, Any]) -> dict[str, Any]:
    return {f"{owner}.{name}": numbers for name, numbers in parts.items()}


def _part(owner: str, parts: Mapping[str, memoryview]) -> dict[str, memoryview]:
    begin = f"{owner}."
    return {name.removeprefix(begin): x for name, x in parts.items() if name.startswith(begin)}
