"""A lock server that defers requests, and clients that never release the lock."""

from attrs import evolve, frozen

import splitbrain as sb

SERVER = sb.Id("n", 1)


@frozen
class Acquire:
    pass


@frozen
class Node:
    id: sb.Id
    has_asked: bool = False
    holder: sb.Id | None = None
    is_open: bool = True
    beat: bool = False


@sb.invariant()
def only_clients_hold(nodes):
    """The server does not take its own lock."""
    return nodes[0].holder != SERVER


@frozen
class Unreleased(sb.Protocol):
    properties = (only_clients_hold,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id != SERVER and not s.has_asked)
    def ask(self, s):
        return sb.Outcome(evolve(s, has_asked=True), sb.Send(SERVER, Acquire()))

    @sb.upon(Acquire)
    def grant(self, s, msg, src):
        if not s.is_open or s.holder:
            return ()
        return sb.Outcome(evolve(s, holder=src))


def with_property(model, prop):
    return frozen(type(model.__name__, (model,), {"properties": (prop,), "__module__": __name__}))
