"""Shared components: reachability, the expiry of sessions and clocks, and invalid models."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import (
    Drift,
    Expire,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    request,
    shared,
    timeout,
    upon,
)
from splitbrain.errors import ModelError
from splitbrain.semantics.system import System
from splitbrain.spec.signatures import check_signatures
from tests.support.toys import N1, N2, after, enabled, reached, size, world

pytestmark = pytest.mark.smoke


@frozen
class Lock:
    id: Id
    holder: Id | None = None
    fast: bool = False


@frozen
class Client:
    id: Id
    holds: bool = False


@frozen
class Locking(Protocol):
    """A node takes the lock if it is free, and releases it."""

    nodes: int = 2

    def initial(self, id: Id) -> Client:
        return Client(id)

    @shared()
    def lock(self, id: Id) -> Lock:
        return Lock(id)

    @timeout(when=lambda s: not s.holds)
    def acquire(self, s: Client, lock: Lock) -> Outcomes:
        if lock.holder:
            return ()
        return Outcome(evolve(s, holds=True), lock=evolve(lock, holder=s.id))

    @timeout(when=lambda s: s.holds)
    def release(self, s: Client, lock: Lock) -> Outcomes:
        mine = lock.holder == s.id
        return Outcome(evolve(s, holds=False), lock=evolve(lock, holder=None) if mine else lock)


@frozen
class Sessions(Locking):
    """The lock is free again once the session of its holder has run out."""

    @upon(Expire)
    def expire(self, s: Lock, peer: Id) -> Outcomes:
        return Outcome(evolve(s, holder=None)) if s.holder == peer else ()

    @upon(Drift)
    def drift(self, s: Lock) -> Outcomes:
        return Outcome(evolve(s, fast=True))


def steps(protocol: Protocol, environment: Any, *names: str) -> list[str]:
    system = System(protocol, environment)
    return enabled(system, after(system, *names))


@pytest.mark.parametrize("n", [1, 2, 4])
def test_a_lock_has_one_holder(n: int) -> None:
    """It is free, or one of n has it; each takes it, and gives it back."""
    assert size(Locking(nodes=n), world()) == (n + 1, 2 * n)


def test_a_component_neither_crashes_nor_stands_still() -> None:
    faults = steps(Locking(), world(crashes=1, pauses=1))[2:]
    assert faults == ["crash n1", "crash n2", "pause n1", "pause n2"]


def test_nothing_happens_without_the_component() -> None:
    """A partition has two sides; the lock is on one of them."""
    system = System(Locking(), world(partitions=1))
    (start,) = system.initial_states()
    able = {
        a.pairs: [b.process for b, _ in system.successors(s) if b.kind == "timeout"]
        for a, s in system.successors(start)
        if a.kind == "cut"
    }
    assert sorted(able.values()) == [[], [N1], [N2]]
    cut_never = evolve_component(Locking, cut=False)
    assert size(cut_never(), world(partitions=1))[0] == 3 * 3  # whole, cut or healed


def evolve_component(base: Any, **options: Any) -> Any:
    @frozen
    class Changed(base):  # type: ignore[misc]
        @shared(**options)
        def lock(self, id: Id) -> Lock:
            return Lock(id)

    return Changed


def test_a_handler_may_do_without_the_component() -> None:
    @frozen
    class Careful(Locking):
        @timeout(when=lambda s: s.holds)
        def lose(self, s: Client, lock: Lock | None = None) -> Outcomes:
            return Outcome(evolve(s, holds=False)) if lock is None else ()

    system = System(Careful(), world(partitions=1))
    lost = [a for s in reached(system) for a, _ in system.successors(s) if a.name == "lose"]
    assert lost and all(not action.reads for action in lost)


def test_sessions_of_unresponsive_clients_expire() -> None:
    assert "expire lock" not in steps(Sessions(), world(), "acquire n1")
    assert "expire lock" in steps(Sessions(), world(expiries=1), "acquire n1")
    for fault in ("crash", "pause"):
        faults = world(**{"crashes" if fault == "crash" else "pauses": 1})
        assert "expire lock" in steps(Sessions(), faults, "acquire n1", f"{fault} n1")
        assert "expire lock" not in steps(Sessions(), faults, "acquire n1", f"{fault} n2")


def test_a_clock_drifts_as_often_as_the_scope_says() -> None:
    assert "drift lock" not in steps(Sessions(), world())
    assert steps(Sessions(), world(drifts=1))[-1] == "drift lock"
    assert "drift lock" not in steps(Sessions(), world(drifts=1), "drift lock")


def test_invalid_uses_of_a_component_are_errors() -> None:
    @frozen
    class First(Locking):
        @request()
        def ask(self, lock: Lock, me: Client) -> Outcomes:
            return ()

    with pytest.raises(ModelError, match="name shared components last"):
        check_signatures(First)

    @frozen
    class Anybody(Locking):
        @upon(Expire)
        def expire(self, s: Any, peer: Id) -> Outcomes:
            return ()

    @frozen
    class Asked(Locking):
        @request()
        def ask(self, s: Lock) -> Outcomes:
            return ()

    @frozen
    class Twice(Locking):
        def processes(self) -> tuple[Id, ...]:
            return (N1, Id("lock", 1))

    for model, message in (
        (Anybody(), "with s annotated as its class"),
        (Asked(), "supports only @timeout"),
        (Twice(), "lock is a shared component and a node"),
    ):
        with pytest.raises(ModelError, match=message):
            System(model, world())

    @frozen
    class Blind(Locking):
        @timeout()
        def acquire(self, s: Client, lock: Lock | None = None) -> Outcomes:
            return Outcome(s, lock=Lock(Id("lock", 0), s.id))

    with pytest.raises(ModelError, match="changes lock, which n1 cannot reach"):
        reached(System(Blind(), world(partitions=1)))
