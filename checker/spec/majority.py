"""`NAME_with_majority`: a property of progress that is required only while a majority works.

Every property of progress or of quiescent states has this form. A deep check uses it where its
faults may leave no majority, and the name lets a plain command and a trace repeat the finding.
"""

from collections import Counter
from functools import cache
from typing import Any

import attrs

from splitbrain.spec.properties import Property, Situation
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id

SUFFIX = "_with_majority"


@attrs.frozen(cache_hash=True)
class Quorum:
    """The processes of which `size` must be running and connected."""

    members: tuple[Id, ...]
    size: int

    @classmethod
    def of(cls, protocol: Protocol) -> "Quorum":
        """As in a hunt, the most numerous role is taken to form the quorums."""
        ids = tuple(protocol.processes())
        role, count = Counter(id.kind for id in ids).most_common(1)[0]
        members = tuple(id for id in ids if id.kind == role)
        # A model that is written for a pair, such as a primary and a backup, must survive the loss
        # of either. That does not apply to a larger model that runs with two nodes.
        if count == 2 and protocol.nodes == attrs.fields_dict(type(protocol))["nodes"].default:
            return cls(members, 1)
        return cls(members, count // 2 + 1)

    def is_lost(self, world: Situation) -> bool:
        """Whether no running member exchanges messages with enough others."""
        return _largest_group(self.members, world) < self.size


@cache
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


def with_majority(prop: Property, protocol: Protocol) -> Property:
    """The form of a property that is not required while no majority works."""
    quorum = Quorum.of(protocol)
    excused = attrs.evolve(prop, name=prop.name + SUFFIX, excuse=quorum.is_lost, implied_by=None)
    if prop.is_progress:
        # A weaker goal would not do: `@eventually` would be met by a majority that is lost briefly.
        return excused
    words = prop.words if "world" in prop.words else (*prop.words, "world")
    position = words.index("world") - len(words)
    count = prop.views + prop.histories + len(prop.words)

    def holds(*arguments: Any) -> bool | str:
        return quorum.is_lost(arguments[position]) or prop.function(*arguments[:count])

    return attrs.evolve(excused, function=holds, words=words, over="cluster", fields=None)
