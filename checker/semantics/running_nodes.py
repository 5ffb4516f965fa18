"""The form of a goal that no crashed node can meet unseen.

A crash resets a node to its initial state. If the node leads in that state and its view has no field
`up`, "some node leads" stays true without any failover. Hiding such nodes from a goal would hide their
wrong decisions too, so this form needs the goal to be true both with and without them.
"""

from collections.abc import Mapping
from contextlib import suppress
from functools import update_wrapper
from types import SimpleNamespace
from typing import Any

import attrs

from splitbrain.semantics.conflicts import with_id
from splitbrain.semantics.excuses import observation, taking_world
from splitbrain.spec.properties import Observation, Property
from splitbrain.spec.protocol import Protocol


def by_running_nodes(prop: Property, protocol: Protocol) -> Property:
    """The form of a goal, under the same name."""
    form = attrs.evolve(prop, implied_by=None, origin=prop)
    return taking_world(form, MetByRunningNodes(prop, protocol))


def hides_crash(view: Any) -> bool:
    """Whether a view cannot show that its process is down."""
    return not hasattr(view, "up")


class MetByRunningNodes:
    """The function of that form."""

    def __init__(self, prop: Property, protocol: Protocol) -> None:
        update_wrapper(self, prop.function, updated=())
        self._prop = prop
        self._ids = tuple(protocol.processes())

    def __call__(self, views: tuple[Any, ...], *others: Any) -> bool | str:
        seen = observation(self._prop, views, others)
        value = seen.value_of(self._prop)
        # The views of shared components follow those of the processes.
        crashed = {
            at: id
            for at, id in enumerate(self._ids)
            if id in seen.world.down and hides_crash(views[at])
        }
        # An exemption may be what makes the form true.
        if value is not True or not crashed or not self._is_true(seen, views):
            return value
        running = tuple(view for at, view in enumerate(views) if at not in crashed)
        # A goal such as `nodes[2].done` needs all places, and shows here that it reads no crashed node.
        only_ids = {at: SimpleNamespace(id=id) for at, id in crashed.items()}
        if self._is_true(seen, running) or self._is_true(seen, _replaced(views, only_ids)):
            return True
        if "world" not in self._prop.declared.words:
            return False
        if len(crashed) == len(self._ids) > 1:
            # Nothing can stand in for them, and the states with fewer crashes have tested the goal.
            return True
        # A goal that skips `world.down` itself is true whatever the views of those nodes are.
        roles = {type(views[at]) for at in crashed}
        peers = [view for view in running if {type(view)} == roles]
        clusters = ({at: with_id(peer, id) for at, id in crashed.items()} for peer in peers)
        return bool(peers) and all(self._is_true(seen, _replaced(views, each)) for each in clusters)

    def _is_true(self, seen: Observation, views: tuple[Any, ...]) -> bool:
        # The goal need not be written for views that no run has.
        with suppress(Exception):
            return seen._replace(views=views).value_of(self._prop.declared) is True
        return False


def _replaced(views: tuple[Any, ...], others: Mapping[int, Any]) -> tuple[Any, ...]:
    return tuple(others.get(at, view) for at, view in enumerate(views))
