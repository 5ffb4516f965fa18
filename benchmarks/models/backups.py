"""A primary copies its log to backups. The model has one property of each kind, and all hold."""

from collections.abc import Iterator, Sequence

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Id, Outcome, Outcomes, Send, durable, timeout, to, upon
from splitbrain.spec.properties import Property

PRIMARY = Id("n", 1)


@frozen
class Append:
    length: int


@frozen
class Stored:
    length: int


@frozen
class Commit:
    length: int


@frozen
class Node:
    id: Id
    up: bool = True
    length: int = durable(0)
    committed: int = durable(0)


def _is_replicated(nodes: Sequence[Node]) -> bool:
    primary = nodes[0]
    return not primary.up or all(node.committed == primary.length for node in nodes if node.up)


@sb.invariant
def invariant(nodes: Sequence[Node]) -> bool:
    """Two nodes have each committed entry."""
    return sum(node.length >= nodes[0].committed for node in nodes) >= 2


@sb.step
def step(before: Sequence[Node], after: Sequence[Node]) -> bool:
    """No node takes a commit back."""
    return all(old.committed <= new.committed for old, new in zip(before, after, strict=True))


@sb.history(0)
def most_committed(seen: int, before: Node | None, after: Node) -> int:
    return max(seen, after.committed)


@sb.invariant(folds=(most_committed,))
def history(nodes: Sequence[Node], committed: int) -> bool:
    """The primary has each entry that was ever committed."""
    return nodes[0].length >= committed


@sb.reachable
def reachable(nodes: Sequence[Node]) -> bool:
    """Every node commits an entry."""
    return all(node.committed for node in nodes)


@sb.at_rest
def at_rest(nodes: Sequence[Node]) -> bool:
    """In the end, the running nodes have committed the log of a running primary."""
    return _is_replicated(nodes)


@sb.recoverable
def recoverable(nodes: Sequence[Node]) -> bool:
    """The backups can always catch up."""
    return _is_replicated(nodes)


@sb.eventually
def eventually(nodes: Sequence[Node]) -> bool:
    """The backups commit an entry."""
    return _is_replicated(nodes) and not (nodes[0].up and nodes[0].length == 0)


@sb.infinitely_often
def infinitely_often(nodes: Sequence[Node]) -> bool:
    """The backups catch up again and again."""
    return _is_replicated(nodes)


@sb.eventually_always
def eventually_always(nodes: Sequence[Node]) -> bool:
    """The backups catch up for good."""
    return _is_replicated(nodes)


def _has_entry(nodes: Sequence[Node]) -> bool:
    return nodes[0].length > 0


@sb.leads_to(_has_entry)
def leads_to(nodes: Sequence[Node]) -> bool:
    """The backups catch up after an append."""
    return _is_replicated(nodes)


class Counter:
    """The specification: a number that only grows."""

    def initial(self) -> Iterator[int]:
        yield 0

    def allows(self, old: int, new: int) -> bool:
        return old < new


refines = sb.refines(Counter, lambda nodes: nodes[0].committed, name="refines")


@frozen
class Backups(sb.Protocol[Node]):
    entries: int = sb.bound(2)

    properties = (
        *(invariant, step, history, reachable, refines, at_rest, recoverable),
        *(eventually, infinitely_often, eventually_always, leads_to),
    )

    def promises(self) -> tuple[Property, ...]:
        return (invariant,)

    def initial(self, id: Id) -> Node:
        return Node(id)

    @timeout(when=lambda s: s.id == PRIMARY)
    def append(self, s: Node) -> Outcomes:
        if s.length == self.entries:
            return ()
        return Outcome(evolve(s, length=s.length + 1), to(self.others(s), Append(s.length + 1)))

    @upon(Append)
    def store(self, s: Node, msg: Append, src: Id) -> Outcomes:
        s = evolve(s, length=max(s.length, msg.length))
        return Outcome(s, [Send(src, Stored(s.length))])

    @upon(Stored)
    def commit(self, s: Node, msg: Stored) -> Outcomes:
        if msg.length <= s.committed:
            return Outcome(s)
        return Outcome(evolve(s, committed=msg.length), to(self.others(s), Commit(msg.length)))

    @upon(Commit)
    def learn(self, s: Node, msg: Commit) -> Outcomes:
        return Outcome(evolve(s, committed=max(s.committed, msg.length)))
