"""Makes `committed_entries_are_durable` count the voters that an adapter's `Recovery` declares.

The shipped property asks for a majority of all nodes, which is wrong with learners. A majority of the
present voters would be wrong too: after a sole voter adds a second one, only half of them have the old
entries. Raft guarantees that an entry stays on a quorum of the configuration that committed it.

Views do not show which configuration that was, because a node may apply entries late. The property
therefore accepts each one that some node has used since a log first reached the entry's index.
"""

from collections.abc import Sequence
from typing import Any, NamedTuple

import attrs

from splitbrain.semantics.calls.voters import declared_voter_sets, has_majorities
from splitbrain.spec.locality import is_shipped_function
from splitbrain.spec.properties import Fold, Property, make_property
from splitbrain.spec.real_code.recovery import Recovery

#: The sets of node names of which a quorum needs a majority. A joint configuration has two.
Configuration = frozenset[frozenset[str]]

#: Part of every reason that counts voters. Stored traces are recognised by it.
VOTERS_CLAUSE = "; the voters are "


class PastVoters(NamedTuple):
    """The history variable of the property."""

    #: The length of the longest log so far.
    last_index: int = 0
    #: Each configuration that a node has left, with `last_index` at that time.
    replaced: frozenset[tuple[Configuration, int]] = frozenset()


@attrs.frozen(eq=False, kw_only=True)
class VoterDurability(Property):
    """The property that counts voters."""

    #: The shipped property, which counts all nodes.
    original: Property


def counting_voters(properties: tuple[Any, ...], recovery: Recovery | None) -> tuple[Any, ...]:
    """The properties of an adapter, with durability replaced if the adapter declares voters."""
    if recovery is None or recovery.voters is None:
        return properties
    return tuple(
        _voter_durability(prop, recovery) if _is_durability(prop) else prop for prop in properties
    )


def _is_durability(prop: Any) -> bool:
    # The engine does not import the library of properties.
    return (
        type(prop) is Property
        and prop.name == "committed_entries_are_durable"
        and is_shipped_function(prop.function)
    )


def _voter_durability(original: Property, recovery: Recovery) -> VoterDurability:
    def past_voters(past: PastVoters, before: Any, after: Any) -> PastVoters:
        last_index = max(past.last_index, len(after.log or ()))
        replaced = dict(past.replaced)
        if before is not None:
            previous = _configuration(recovery, before)
            if previous != _configuration(recovery, after):
                replaced[previous] = last_index
        return PastVoters(last_index, frozenset(replaced.items()))

    def committed_entries_are_durable(views: Any, committed: Any, past: PastVoters) -> bool | str:
        """A committed, and therefore acknowledged, entry stays in the logs of a majority of the
        voters. [Ongaro and Ousterhout 2014, sections 5.3 and 6]"""
        logs = {str(view.id): view.log or () for view in views if view.member}
        present = {_configuration(recovery, view) for view in views}
        for index, entry, _ in sorted(committed, key=repr):
            holders = [name for name, log in logs.items() if entry in log[index - 1 : index]]
            former = {each for each, last_index in past.replaced if index <= last_index}
            candidates = _among_members(present | former, frozenset(logs))
            if not any(has_majorities(holders, configuration) for configuration in candidates):
                return _reason(index, entry, holders, candidates)
        return True

    folds = (*original.folds, Fold("past_voters", PastVoters(), past_voters))
    prop = make_property("invariant", committed_entries_are_durable, original.about, folds)
    return VoterDurability(**attrs.asdict(prop, recurse=False), original=original)


def _configuration(recovery: Recovery, view: Any) -> Configuration:
    assert recovery.voters
    return frozenset(map(frozenset, declared_voter_sets(recovery.voters, view)))


def _among_members(
    configurations: set[Configuration], members: frozenset[str]
) -> set[Configuration]:
    """The configurations without other nodes. If no node knows any voter, all members count."""
    known = set()
    for configuration in configurations:
        restricted = frozenset(voters & members for voters in configuration if voters & members)
        if restricted:
            known.add(restricted)
    return known or {frozenset({members})}


def _reason(index: int, entry: Any, holders: Sequence[str], candidates: set[Configuration]) -> str:
    if not holders:
        holding = "no server has"
    elif len(holders) == 1:
        holding = f"only {holders[0]} has"
    else:
        holding = f"only {' and '.join(holders)} have"
    voters = " or ".join(sorted(map(_configuration_text, candidates)))
    term = entry[0]
    return f"entry {index} of term {term} is committed, and {holding} it{VOTERS_CLAUSE}{voters}"


def _configuration_text(configuration: Configuration) -> str:
    sets = ["{" + ", ".join(sorted(voters)) + "}" for voters in configuration]
    return " jointly with ".join(sorted(sets))
