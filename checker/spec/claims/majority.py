"""The voters of a model, and the faults that leave them without a majority.

A property can declare that it needs a majority or all nodes. A shipped property that needs a majority
has the form `NAME_with_majority` where the faults of a deep check may leave none. The name lets a plain
command and a trace repeat the finding. `semantics/property_forms/excuses.py` builds both.
"""

from collections import Counter
from collections.abc import Collection, Sequence
from itertools import combinations
from typing import NamedTuple

import attrs

from splitbrain.errors import ModelError, did_you_mean
from splitbrain.spec.claims.tolerance import declared_tolerance
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.properties import Property, Situation
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id
from splitbrain.traces.wording.scope import amount

SUFFIX = "_with_majority"
#: The most roles that may vote together, unless all do. It suits a primary, standbys and a witness.
MAX_VOTING_ROLES = 3


class VoterGroup(NamedTuple):
    """Processes of which `needed` must be running and connected."""

    members: tuple[Id, ...]
    needed: int

    @classmethod
    def of(cls, protocol: Protocol, names: Collection[str]) -> VoterGroup:
        """The group of these roles and processes."""
        members = tuple(id for id in protocol.processes() if id.kind in names or str(id) in names)
        # A model that is written for a pair, such as a primary and a backup, must survive the loss
        # of either. That does not apply to a larger model that runs with two nodes.
        has_usual_size = protocol.nodes == attrs.fields_dict(type(protocol))["nodes"].default
        if len(members) == 2 and (has_usual_size or _has_single_roles(protocol, members)):
            return cls(members, 1)
        return cls(members, len(members) // 2 + 1)

    def without_takeover(self) -> VoterGroup:
        """The group in which even a pair needs a majority."""
        return self._replace(needed=len(self.members) // 2 + 1)

    def is_lost(self, world: Situation) -> bool:
        """Whether no running member exchanges messages with enough others."""
        running = running_in(world, self.members)
        return all(len(side_of(id, running, world)) < self.needed for id in running)


def _has_single_roles(protocol: Protocol, members: Sequence[Id]) -> bool:
    """Whether each is the only one of its role, and not because `nodes` is 1."""
    counts = Counter(id.kind for id in protocol.processes())
    is_whole_cluster = len(members) == counts.total()
    return all(counts[id.kind] == 1 for id in members) and (is_whole_cluster or protocol.nodes > 1)


@attrs.frozen
class Quorum:
    """Progress is required while each of these groups has its majority."""

    groups: tuple[VoterGroup, ...]
    #: It is also required while at most this many processes are down, and all others work.
    crashes: int = 0
    #: Whether any outage excuses it instead.
    needs_all: bool = False

    @classmethod
    def declared_by(cls, prop: Property, protocol: Protocol) -> Quorum:
        """That of a property's `holds`, which guesses no voters and makes no exception for a pair.

        Raises ModelError if the model has several roles, and names no voters or an unknown one.
        """
        if prop.holds == "with-all-nodes":
            ids = tuple(protocol.processes())
            return cls((VoterGroup(ids, len(ids)),), needs_all=True)
        _, tolerance = declared_tolerance(type(protocol))
        for name in tolerance.voters or ():
            if not is_known_voter(protocol, name):
                names = process_names(protocol)
                raise ModelError(
                    f"{class_location(type(protocol))}: {prop.name} holds with a majority, but the"
                    f" voter {name!r} is no role or process{did_you_mean(name, names)}: in"
                    f" @tolerates(voters=[...]), choose from {', '.join(names)}"
                )
        if lacks_voters(protocol):
            raise ModelError(
                f"{class_location(type(protocol))}: {prop.name} holds with a majority, but the model"
                " has several roles and does not say which vote: name those above its class in"
                f" @tolerates(voters=[...]), choosing from {', '.join(roles_of(protocol))}"
            )
        return cls.of_voters(protocol)

    @classmethod
    def of_voters(cls, protocol: Protocol) -> Quorum:
        """A plain majority of the voters, whatever else the model claims."""
        return cls(tuple(group.without_takeover() for group in _voter_groups(protocol)))

    @classmethod
    def of(cls, protocol: Protocol) -> Quorum:
        """That of the declared voters, or else of the most numerous roles."""
        # Without any process, nothing can make progress.
        crashes = min(claimed_crashes(protocol) or 0, len(protocol.processes()) - 1)
        return cls(_voter_groups(protocol), crashes)

    @classmethod
    def of_any_voters(cls, protocol: Protocol) -> Quorum:
        """It is lost if any roles that might be the voters lack their majority."""
        usual = cls.of(protocol)
        if declared_voters(protocol) is not None:
            return usual
        roles = roles_of(protocol)
        groups = [*usual.groups]
        for count in (*range(1, MAX_VOTING_ROLES + 1), len(roles)):
            for names in combinations(roles, count):
                group = VoterGroup.of(protocol, names)
                # A lone coordinator is a single point of failure, not a quorum.
                if len(group.members) > 1 and group not in groups:
                    groups.append(group)
        return cls(tuple(groups), usual.crashes)

    def is_lost(self, world: Situation) -> bool:
        """Whether a group lacks its majority, by other faults than the claimed crashes."""
        if self.needs_all:
            return world != Situation()
        is_connected = all(not world.down.isdisjoint(link) for link in world.cut)
        if len(world.down) <= self.crashes and is_connected and not world.paused:
            return False
        return any(group.is_lost(world) for group in self.groups)

    def is_stopped(self, world: Situation) -> bool:
        """Whether a group has too few running members, even if all links work."""
        return self.is_lost(attrs.evolve(world, cut=frozenset()))

    def __str__(self) -> str:
        """The condition, as in "with a majority of n1, n2, n3 up and connected"."""
        if self.needs_all:
            return "with all nodes up and connected"
        groups = " and ".join(
            f"{'a majority' if needed > 1 else 'one'} of {', '.join(map(str, members))}"
            for members, needed in self.groups
        )
        condition = f"with {groups} up and connected"
        if self.crashes:
            nodes = amount(self.crashes, "nodes")
            condition += f", or with up to {nodes} down and no other outage"
        return condition


def _voter_groups(protocol: Protocol) -> tuple[VoterGroup, ...]:
    voters = declared_voters(protocol)
    if voters is not None:
        group = VoterGroup.of(protocol, voters)
        return (group,) if group.members else ()
    counts = Counter(id.kind for id in protocol.processes())
    most = max(counts.values())
    if most == 1:
        # No role is replicated, so one must take over from another.
        return (VoterGroup.of(protocol, counts),)
    return tuple(VoterGroup.of(protocol, [role]) for role in counts if counts[role] == most)


def claimed_crashes(protocol: Protocol) -> int | None:
    """The `max_crashes` of `@tolerates` for a cluster of this size, if it has one."""
    _, tolerance = declared_tolerance(type(protocol))
    if not isinstance(tolerance.max_crashes, str):
        return tolerance.max_crashes
    voters = VoterGroup.of(protocol, declared_voters(protocol) or roles_of(protocol))
    others = len(voters.members) - 1
    return others // 2 if tolerance.max_crashes == "minority" else others


def roles_of(protocol: Protocol) -> list[str]:
    """The roles of its processes, each once."""
    return [*dict.fromkeys(id.kind for id in protocol.processes())]


def process_names(protocol: Protocol) -> list[str]:
    """Its roles, and then its processes."""
    return [*dict.fromkeys([*roles_of(protocol), *map(str, protocol.processes())])]


def is_known_voter(protocol: Protocol, name: str) -> bool:
    """Whether the model has this role or process, with these parameters or with its defaults."""
    if name in process_names(protocol):
        return True
    # An option such as `--set witnesses=0` may have removed the role.
    fields = attrs.fields(type(protocol))
    has_defaults = all(field.default is not attrs.NOTHING for field in fields if field.init)
    return has_defaults and name in process_names(type(protocol)())


def declared_voters(protocol: Protocol) -> tuple[str, ...] | None:
    """The roles and processes that `@tolerates` names as voters, if it does."""
    _, tolerance = declared_tolerance(type(protocol))
    if tolerance.voters and not VoterGroup.of(protocol, tolerance.voters).members:
        # A subclass may have other roles than the class from which it has the declaration.
        return None
    return tolerance.voters


def lacks_voters(protocol: Protocol) -> bool:
    """Whether only a guess says of which processes a majority is meant."""
    return declared_voters(protocol) is None and len(roles_of(protocol)) > 1


def running_in(world: Situation, ids: Sequence[Id]) -> list[Id]:
    """Those that are neither down nor paused."""
    return [id for id in ids if id not in world.down and id not in world.paused]


def side_of(id: Id, ids: Sequence[Id], world: Situation) -> frozenset[Id]:
    """A process, and those to which its links work both ways."""
    return frozenset(peer for peer in ids if world.cut.isdisjoint([(id, peer), (peer, id)]))


def asks_for_progress(prop: Property) -> bool:
    """Whether a property may fail only because too few nodes work."""
    return prop.is_progress or prop.kind == "at_rest"


def declared_name(prop: Property) -> str:
    """The name under which the model lists a property, which may be in a derived form."""
    return prop.declared.name
