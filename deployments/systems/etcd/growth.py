"""Clusters that grow from one member, which lists only itself."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.grouping.proximity import nearest
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.settings import Document, Guess, Workload
from splitbrain.configuration.sources import Source, variant_of
from splitbrain.errors import ConfigurationError
from splitbrain.systems.etcd.members import membership
from splitbrain.systems.etcd.settings import SCHEMA, joins

#: The fragment for a command that adds a member.
ADDITION = "member add"
_ADDS = re.compile(r"(?mi)^[^#\n]{0,300}(?<!echo \")\bmember['\", ]+add\b")


def additions(source: Source) -> Iterator[Node]:
    """Yield a fragment if a text has the command `etcdctl member add`."""
    if not source.basename.endswith(".txt") and (match := _ADDS.search(source.text)):
        place = source.place_at(match.start())
        yield Node(Workload(place), Document(source.file, {}), ADDITION)


def with_founders(groups: list[list[Node]]) -> list[list[Node]]:
    """Join a lone member to the cluster that grew from it, wherever their files are.

    If that cluster is ambiguous, it is a guess that the member is still alone.
    """
    alone = defaultdict(list)
    joiners = defaultdict(list)
    for group in groups:
        with suppress(ConfigurationError):
            if len(group) == 1 and not (member := membership(group[0])).peers:
                for address in member.names:
                    alone[address].append(group)
            for address, node in _absent_peers_of_joiners(group):
                joiners[address].append((node, group))
    for address, founders in alone.items():
        if not (grown := joiners[address]):
            continue
        node, cluster = grown[0]
        is_unique = len(founders) == 1 and all(group is cluster for _, group in grown)
        for founder in filter(None, founders):
            if is_unique and _reaches(node, founder[0], address):
                cluster[:0] = founder
                founder.clear()
            else:
                guess = Guess(
                    f"this member is alone although {node.place} joins it", "members/not-joined"
                )
                founder[:] = [member.assuming(guess) for member in founder]
    return [group for group in groups if group]


def _absent_peers_of_joiners(group: Sequence[Node]) -> Iterator[tuple[str, Node]]:
    """Yield each address outside a group that a joining member lists, with that member."""
    present = {address for node in group for address in membership(node).names}
    for node in group:
        if joins(SCHEMA.find(node, "initial-cluster-state")):
            yield from ((address, node) for address in membership(node).peers - present)


def _reaches(joiner: Node, founder: Node, address: str) -> bool:
    """Whether an address in a joiner's list means this founder, and not one of another deployment."""
    own = founder.workload
    # A container's name leads to it only within its own project.
    is_container_name = own.private_network and parse_address(address)[0] in own.names
    if is_container_name and own.scope != joiner.workload.scope:
        return False
    return variant_of(joiner.place.file) == variant_of(founder.place.file)


def unless_joined(
    groups: list[list[Node]], joiners: Sequence[Node], commands: Sequence[Node]
) -> list[list[Node]]:
    """It is a guess that a member stays alone if something that may add to it is nearest to it.

    Args:
        joiners: Servers that may join a cluster, with an unknown list.
        commands: Those that add a member.
    """
    others = [group for group in groups if not {*group} <= {*joiners}]
    guesses = {}
    for node in (*commands, *joiners):
        for first, *rest in nearest([node], others):
            with suppress(ConfigurationError):
                if not (rest or membership(first).peers):
                    guesses[first] = Guess(
                        f"{node.place} adds no member to this one", "members/not-joined"
                    )
    places = {node.place for node in joiners}
    for first, *rest in others:
        if first.place in places and not rest:
            guesses[first] = Guess(
                "no member that the same definition starts joins this one", "members/not-joined"
            )
    return [[n.assuming(guesses[n]) if n in guesses else n for n in group] for group in groups]
