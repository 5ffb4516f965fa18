"""An allocator that grants any free resources to any client that wants them.

Rules: Merz's specification SimpleAllocator in tlaplus/Examples. The pool follows from what the clients
hold, so it adds no states.
"""

from collections.abc import Iterable, Sequence
from itertools import combinations

from attrs import evolve, frozen

from splitbrain import (
    Id,
    Outcome,
    Outcomes,
    Protocol,
    infinitely_often,
    leads_to,
    shared,
    strong,
    timeout,
    weak,
)
from tests.published.families import named

RESOURCES = frozenset({1, 2})


@frozen
class Client:
    id: Id
    wants: frozenset[int] = frozenset()
    holds: frozenset[int] = frozenset()


@frozen
class Pool:
    id: Id
    free: frozenset[int] = RESOURCES


def will_return(client: int):
    def holds_nothing(views: Sequence[Client]) -> bool:
        """A client that wants nothing more returns everything. [ClientsWillReturn]"""
        return not views[client].holds

    return leads_to(lambda views: not views[client].wants)(named(holds_nothing, client))


def will_obtain(client: int, resource: int):
    def holds(views: Sequence[Client]) -> bool:
        """A client obtains a resource that it wants. [ClientsWillObtain]"""
        return resource in views[client].holds

    return leads_to(lambda views: resource in views[client].wants)(named(holds, client, resource))


def often_satisfied(client: int):
    def wants_nothing(views: Sequence[Client]) -> bool:
        """A client has no open request. [InfOftenSatisfied]"""
        return not views[client].wants

    return infinitely_often()(named(wants_nothing, client))


def nonempty_subsets(resources: Iterable[int]) -> list[frozenset[int]]:
    ordered = sorted(resources)
    sizes = range(1, len(ordered) + 1)
    return [frozenset(chosen) for size in sizes for chosen in combinations(ordered, size)]


@frozen
class Allocator(Protocol[Client]):
    #: Whether allocation to each client is strongly or weakly fair.
    strongly_fair: bool = True
    #: Whether a client must return resources while it waits for more; SimpleAllocator2 if not.
    returns_early: bool = True

    def initial(self, id: Id) -> Client:
        return Client(id)

    @shared()
    def pool(self, id: Id) -> Pool:
        return Pool(id)

    @timeout(when=lambda s: not s.wants and not s.holds, fairness="none")
    def ask(self, s: Client) -> Outcomes:
        return tuple(Outcome(evolve(s, wants=some)) for some in nonempty_subsets(RESOURCES))

    @timeout()
    def allocate(self, s: Client, pool: Pool) -> Outcomes:
        return tuple(
            Outcome(
                Client(s.id, s.wants - some, s.holds | some), pool=Pool(pool.id, pool.free - some)
            )
            for some in nonempty_subsets(s.wants & pool.free)
        )

    @timeout(fairness="none")
    def return_some(self, s: Client, pool: Pool) -> Outcomes:
        return tuple(returned(s, pool, some) for some in nonempty_subsets(s.holds))

    @timeout(when=lambda self, s: self.returns_early or not s.wants)
    def return_all(self, s: Client, pool: Pool) -> Outcomes:
        """The steps of `return_some` that are weakly fair."""
        return returned(s, pool, s.holds)

    def fairness(self):
        condition = strong if self.strongly_fair else weak
        return tuple(condition("allocate", processes=[id]) for id in self.processes())


def returned(s: Client, pool: Pool, some: frozenset[int]) -> Outcome:
    return Outcome(evolve(s, holds=s.holds - some), pool=evolve(pool, free=pool.free | some))
