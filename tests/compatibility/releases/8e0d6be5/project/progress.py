"""Properties of progress, for `NAME_with_majority`. The nodes poll, so no message can be lost."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, at_rest, eventually, poll


@frozen
class Node:
    id: Id
    ready: bool = False


@at_rest()
def ends_ready(nodes):
    """Some node is ready in the end."""
    return any(node.ready for node in nodes)


@eventually()
def gets_ready(nodes):
    """Some node becomes ready."""
    return any(node.ready for node in nodes)


@frozen
class NeedsMajority(Protocol):
    properties = (ends_ready, gets_ready)

    def initial(self, id):
        return Node(id)

    def quorum(self):
        return self.nodes // 2 + 1

    def answer(self, s):
        return True

    @poll(reply=answer)
    def gather(self, s, replies):
        if s.ready or len({s.id, *replies}) < self.quorum():
            return ()
        return Outcome(evolve(s, ready=True))


@frozen
class NeedsAll(NeedsMajority):
    """One crash stops it."""

    def quorum(self):
        return self.nodes
