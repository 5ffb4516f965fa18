"""`NAME_with_majority`: a property of progress that is required only while a majority works.

Every property of progress or of quiescent states has this form. A deep check uses it where its
faults may leave no majority, and the name lets a plain command and a trace repeat the finding.
"""

from collections import Counter
from functools import wraps
from typing import Any

import attrs

from splitbrain.spec.properties import Property, Situation
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id

SUFFIX = "_with_majority"


@attrs.frozen
class Quorum:
    """Groups of processes, in each of which `size` members must be running and connected."""

    groups: tuple[tuple[Id, ...], ...]
    size: int

    @classmethod
    def of(cls, protocol: Protocol) -> "Quorum":
        """The most numerous roles are taken to form the quorums, whatever their order."""
        ids = tuple(protocol.processes())
        counts = Counter(id.kind for id in ids)
        most = max(counts.values())
        roles = [role for role in counts if counts[role] == most]
        groups = tuple(tuple(id for id in ids if id.kind == role) for role in roles)
        if most == 1:
            # No role is replicated, so one must take over from another.
            groups = (ids,)
        members = len(groups[0])
        # A model that is written for a pair, such as a primary and a backup, must survive the loss
        # of either. That does not apply to a larger model that runs with two nodes.
        has_usual_size = protocol.nodes == attrs.fields_dict(type(protocol))["nodes"].default
        if members == 2 and (has_usual_size or most == 1):
            return cls(groups, 1)
        return cls(groups, members // 2 + 1)

    def is_lost(self, world: Situation) -> bool:
        """Whether a group has no running member that exchanges messages with enough others."""
        return any(_largest_group(members, world) < self.size for members in self.groups)

    def is_stopped(self, world: Situation) -> bool:
        """Whether a group has too few running members, even if all links work."""
        return self.is_lost(attrs.evolve(world, cut=frozenset()))


def _largest_group(members: tuple[Id, ...], world: Situation) -> int:
    running = [id for id in members if id not in world.down and id not in world.paused]
    sizes = [
        sum((id, peer) not in world.cut and (peer, id) not in world.cut for peer in running)
        for id in running
    ]
    return max(sizes, default=0)


def asks_for_progress(prop: Property) -> bool:
    """Whether a property may fail only because too few nodes work."""
    return prop.is_progress or prop.kind == "at_rest"


def needs_links(prop: Property) -> bool:
    """Whether a partition without a majority on any side excuses a property.

    A property of quiescent states may be one of safety, and an even split is where "no two nodes
    lead" fails. It asks for progress if a cluster without nodes violates it, like "some node leads".
    """
    if prop.is_progress:
        return True
    views = [()] * prop.views
    histories = [fold.initial for fold in prop.folds]
    named = [Situation() if word == "world" else () for word in prop.words]
    try:
        return prop.function(*views, *histories, *named) is not True
    except Exception:
        # It was not written for this argument. In doubt, a violation is reported.
        return False


def with_majority(prop: Property, protocol: Protocol) -> Property:
    """The form of a property that is not required while no majority works."""
    quorum = Quorum.of(protocol)
    excuse = quorum.is_lost if needs_links(prop) else quorum.is_stopped
    excused = attrs.evolve(prop, name=prop.name + SUFFIX, excuse=excuse, implied_by=None)
    if prop.is_progress:
        # A weaker goal would not do: `@eventually` would be met by a majority that is lost briefly.
        return excused
    words = prop.words if "world" in prop.words else (*prop.words, "world")
    position = words.index("world") - len(words)
    count = prop.views + prop.histories + len(prop.words)

    @wraps(prop.function)
    def holds(*arguments: Any) -> bool | str:
        return excuse(arguments[position]) or prop.function(*arguments[:count])

    return attrs.evolve(excused, function=holds, words=words, over="cluster", fields=None)


def declared_name(prop: Property) -> str:
    """The name under which the model lists a property, which may be in this form."""
    return prop.name.removesuffix(SUFFIX) if prop.excuse else prop.name
