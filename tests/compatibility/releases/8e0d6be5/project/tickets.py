"""Each argument of `@tolerates`, on a node that must not issue a ticket twice."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, bound, durable, invariant, step, timeout, tolerates


@frozen
class Node:
    id: Id
    issued: int = durable(0)


@step()
def never_falls(before, after):
    """No counter falls."""
    earlier = {node.id: node.issued for node in before}
    return all(node.issued >= earlier.get(node.id, 0) for node in after)


@invariant()
def fits_two_bits(nodes):
    """No counter exceeds 3."""
    return all(node.issued <= 3 for node in nodes)


@frozen
class Tickets(Protocol):
    """Only faults of disks break it, which are not claimed by default."""

    nodes: int = bound(2)
    tickets: int = bound(1)
    properties = (never_falls, fits_two_bits)

    def promises(self):
        return (never_falls,)

    def initial(self, id):
        return Node(id)

    @timeout()
    def issue(self, s):
        if s.issued == self.tickets:
            return ()
        return Outcome(evolve(s, issued=s.issued + 1))


@tolerates("lost_disks")
@frozen
class ClaimsLostDisks(Tickets):
    pass


@frozen
class Inherits(ClaimsLostDisks):
    pass


@tolerates(properties=[fits_two_bits], bounds={"tickets": [4], "nodes": ()})
@frozen
class Overflows(Tickets):
    pass


@tolerates(
    limits={"tickets>3, fits_two_bits": "The counter has two bits."},
    properties=["fits_two_bits"],
    bounds={"tickets": [4], "nodes": ()},
)
@frozen
class AdmitsOverflow(Tickets):
    pass
