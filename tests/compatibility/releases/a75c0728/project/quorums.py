"""Nodes poll until a quorum answers. Each kind of progress property has each value of `holds`."""

from attrs import evolve, frozen

from splitbrain import (
    Id, Outcome, Protocol,
    at_rest, eventually, eventually_always, infinitely_often, leads_to, poll, recoverable, tolerates,
)


@frozen
class Node:
    id: Id
    ready: bool = False


def is_ready(nodes):
    return any(node.ready for node in nodes)


def is_waiting(nodes):
    return not is_ready(nodes)


def progress_properties(holds):
    @at_rest(holds=holds)
    def ends_ready(nodes):
        """Some node is ready in the end."""
        return is_ready(nodes)

    @recoverable(holds=holds)
    def can_get_ready(nodes):
        """Some node can still become ready."""
        return is_ready(nodes)

    @eventually(holds=holds)
    def gets_ready(nodes):
        """Some node becomes ready."""
        return is_ready(nodes)

    @eventually_always(holds=holds)
    def stays_ready(nodes):
        """From some time on, some node is ready."""
        return is_ready(nodes)

    @infinitely_often(holds=holds)
    def is_often_ready(nodes):
        """Some node is ready again and again."""
        return is_ready(nodes)

    @leads_to(is_waiting, holds=holds)
    def waiting_ends(nodes):
        """If no node is ready, some node becomes ready."""
        return is_ready(nodes)

    return (ends_ready, can_get_ready, gets_ready, stays_ready, is_often_ready, waiting_ends)


@tolerates("crash-stop", bounds={"nodes": ()})
@frozen
class Always(Protocol):
    quorum: int = 2

    properties = progress_properties("always")

    def initial(self, id):
        return Node(id)

    def answer(self, s):
        return True

    @poll(reply=answer, when=lambda s: not s.ready)
    def gather(self, s, replies):
        if len({s.id, *replies}) < self.quorum:
            return ()
        return Outcome(evolve(s, ready=True))


@frozen
class WithMajority(Always):
    properties = progress_properties("with-majority")


@frozen
class WithAllNodes(Always):
    properties = progress_properties("with-all-nodes")


@frozen
class AtRest(Always):
    properties = Always.properties[:1]


@tolerates("crash-recovery", max_crashes=1, bounds={"nodes": ()})
@frozen
class OneCrash(AtRest):
    pass


@tolerates("crash-stop", max_crashes="minority", bounds={"nodes": ()})
@frozen
class Minority(AtRest):
    pass


@tolerates("crash-stop", max_crashes="all-but-one", bounds={"nodes": ()})
@frozen
class AllButOne(AtRest):
    """It claims more crashes than its quorum survives."""
