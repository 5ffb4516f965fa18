"""The events of an adapter by their role, as the indexes that ops use."""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.search.hunt.events import EventTable, HuntEvent
from splitbrain.semantics.system import System


class EventRoles:
    """It depends only on the number of nodes, so walks with other settings share it."""

    def __init__(self, system: System, table: EventTable) -> None:
        self.system = system
        self.table = table
        #: They spare a strategy its first look, but are those of the default settings.
        self.initial_views: Sequence[Any] = system.views(next(system.initial_states()))
        self.elections = self.indexes(table.elections)
        self.periodic = self.indexes(table.periodic)
        self.requests = self.indexes(table.requests)
        self.writes = self.indexes(table.writes)
        self.admin_events = self.indexes(table.admin_events)
        #: The admin events that only an earlier one enables, such as the promotion of a learner.
        self.follow_ups: list[int] = []
        #: The periodic timers without a limit. They are usually deferred work, such as a flush.
        self.background: list[int] = []
        if system.subject.recovery:
            self.background = self.indexes(e for e in table.periodic if not e.has_limit)
        service = system.subject.clients
        read_names = service.reads if service else ()
        #: The operations of clients that read, and those that do not.
        self.reads = self.indexes(e for e in table.operations if e.family in read_names)
        self.updates = self.indexes(e for e in table.operations if e.family not in read_names)
        self.keys = list(service.keys) if service else []

    def indexes(self, events: Iterable[HuntEvent]) -> list[int]:
        """The positions of events in the table."""
        return [self.table.events.index(event) for event in events]

    def by_family(self, events: Iterable[int]) -> list[list[int]]:
        """Group the events that differ only in their argument."""
        families: dict[str, list[int]] = {}
        for index in events:
            families.setdefault(self.table.events[index].family, []).append(index)
        return list(families.values())

    def preferring(self, events: list[int], argument: object) -> list[int]:
        """The events with this target or key, or all if none has it."""
        suffix = f"({argument})"
        return [e for e in events if self.table.events[e].name.endswith(suffix)] or events
