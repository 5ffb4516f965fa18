"""A model with `select=`, bare decorators, a dataclass and a FrozenDict."""

from dataclasses import dataclass, replace

from attrs import frozen

from splitbrain import FrozenDict, Id, Outcome, Protocol, invariant, poll, timeout


@dataclass(frozen=True)
class Node:
    id: Id
    length: int = 0
    supporters: FrozenDict[Id, bool] = FrozenDict()


@invariant
def nobody_supports_itself(nodes):
    return all(node.id not in node.supporters for node in nodes)


@frozen
class Selecting(Protocol):
    properties = [nobody_supports_itself]

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.length < 3)
    def append(self, s):
        return Outcome(replace(s, length=s.length + 1))

    def length(self, s):
        return s.length

    def supports(self, s, peer, length):
        return True if length <= s.length else None

    @poll(reply=length, select=supports)
    def campaign(self, s, supporters):
        return Outcome(replace(s, supporters=FrozenDict(supporters)))
