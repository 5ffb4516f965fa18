"""Joint steps of two or more processes: their participants, effects and errors."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import (
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    durable,
    invariant,
    meet,
    poll,
    recoverable,
    upon,
)
from splitbrain.errors import ModelError
from splitbrain.search.api import Limits
from splitbrain.semantics.system import System
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import N1, N2, N3, Note, after, enabled, reached, size, world

pytestmark = pytest.mark.smoke


@frozen
class Runner:
    id: Id
    holds: bool = durable(False)
    thanks: int = 0


@frozen
class Relay(Protocol):
    """Nodes pass one baton around, and the recipient may thank the sender."""

    polite: bool = False

    def initial(self, id: Id) -> Runner:
        return Runner(id, holds=id == N1)

    @meet(when=lambda s: not s.holds)
    def take(self, s: Runner, holder: Runner) -> Outcomes:
        if not holder.holds:
            return ()
        sends = [Send(s.id, Note(1))] if self.polite else []
        return Outcome(evolve(s, holds=True), holder=Outcome(evolve(holder, holds=False), sends))

    @upon(Note)
    def note(self, s: Runner, msg: Note, src: Id) -> Outcomes:
        return Outcome(evolve(s, thanks=src.number))


@pytest.mark.parametrize("n", [1, 2, 3, 5])
def test_a_baton_goes_round(n: int) -> None:
    """One state for each holder, from each of which the n - 1 others may take it."""
    assert size(Relay(nodes=n), world()) == (n, n * (n - 1))


def test_both_must_be_up_and_reach_each_other() -> None:
    def takes(environment: Any, *names: str) -> list[str]:
        system = System(Relay(), environment)
        return [e for e in enabled(system, after(system, *names)) if e.startswith("take")]

    assert takes(world()) == ["take n2", "take n3"]
    assert takes(world(crashes=1), "crash n2") == ["take n3"]
    assert takes(world(crashes=1), "crash n1") == []
    assert takes(world(pauses=1), "pause n1") == []
    assert takes(world(pauses=1), "pause n1", "resume n1") == ["take n2", "take n3"]
    one_way = System(Relay(), world(cuts=("one-way",), partitions=1))
    (start,) = one_way.initial_states()
    for pair in ((N1, N2), (N2, N1)):
        (cut,) = [s for a, s in one_way.successors(start) if a.pairs == (pair,)]
        meetings = [a for a, _ in one_way.successors(cut) if a.name == "take"]
        assert [(a.process, a.peer, a.reads) for a in meetings] == [(N3, N1, (N1,))]


def test_the_other_one_sends_too() -> None:
    system = System(Relay(nodes=2, polite=True), world())
    state = after(system, "take n2")
    assert [(e.src, e.dst) for e in state.flight] == [(N1, N2)]
    assert after(system, "take n2", "Note n2").locals[1].thanks == 1


def test_with_synchronous_timing_messages_come_first() -> None:
    system = System(Relay(nodes=2, polite=True), world(timing="synchronous"))
    assert enabled(system, after(system, "take n2")) == ["Note n2"]


@frozen
class Judge:
    id: Id


def test_each_of_both_has_the_role_of_its_annotation() -> None:
    """A judge neither takes the baton nor is asked for it."""

    @frozen
    class Judged(Relay):
        def initial(self, id: Id) -> Any:
            return Judge(id) if id == N3 else super().initial(id)

    assert size(Judged(), world()) == (2, 2)


@invariant()
def nobody_is_thanked_twice(views: Any) -> bool:
    """Somebody has no thanks."""
    return not all(view.thanks for view in views)


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs"])
def test_both_engines_take_steps_of_two(search: Any) -> None:
    """Also where a step puts the baton out of reach, and where the search looks for states at rest."""
    for environment in (world(crashes=1, restarts=1), world("fifo", partitions=1, pauses=1)):
        asked = Question(
            Relay(polite=True), environment, (nobody_is_thanked_twice,), search,
            Limits(states=2_000), until="explored", livelocks=search == "bfs",
        )  # fmt: skip
        assert_agreement(asked)


def test_invalid_outcomes_are_errors() -> None:
    @frozen
    class Misnamed(Relay):
        @meet()
        def take(self, s: Runner, holder: Runner) -> Outcomes:
            return Outcome(s, other=holder)

    @frozen
    class Noted(Relay):
        @meet()
        def take(self, s: Runner, holder: Runner) -> Outcomes:
            return Outcome(s, holder=Outcome(holder, note="lost"))

    @frozen
    class Swapped(Relay):
        @meet()
        def take(self, s: Runner, holder: Runner) -> Outcomes:
            return Outcome(s, holder=s)

    for model, message in (
        (Misnamed(), "returned an outcome with other=..., but it may change holder"),
        (Noted(), "has a note or others: write these in the outcome of the handler itself"),
        (Swapped(), "turned the state of n2 into Runner(id=n1"),
    ):
        with pytest.raises(ModelError, match="take") as caught:
            reached(System(model, world()))
        assert message in str(caught.value)


@frozen
class Gossip(Relay):
    """A runner without the baton polls for its holder; judges do not answer."""

    def seen(self, s: Runner) -> bool | None:
        return s.holds if s.id != N3 else None

    @meet(reply=seen, when=lambda s: not s.holds)
    def look(self, s: Runner, holds: bool) -> Outcomes:
        return Outcome(evolve(s, thanks=2)) if holds else ()


def test_a_meeting_may_read_no_more_than_is_replied() -> None:
    system = System(Gossip(), world())
    assert enabled(system, after(system)) == ["take n2", "take n3", "look n2", "look n3"]
    assert after(system, "look n2").locals[1].thanks == 2
    # n3 has the baton, and tells nobody.
    assert "look n2" not in enabled(system, after(system, "take n3"))
    for environment in (world(crashes=1, restarts=1), world(partitions=1, cuts=("one-way",))):
        assert_agreement(Question(Gossip(polite=True), environment, (nobody_is_thanked_twice,)))


@frozen
class Assembly(Protocol):
    """The holder may share the baton with all others, which then send their thanks."""

    nodes: int = 3

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return ((N2, N3),)

    def initial(self, id: Id) -> Runner:
        return Runner(id, holds=id == N1)

    @poll(when=lambda s: s.holds)
    def share(self, s: Runner, peers: dict[Id, Runner]) -> Outcomes:
        told = {
            id: Outcome(evolve(peer, holds=True), [Send(s.id, Note(1))])
            for id, peer in peers.items()
            if not peer.holds
        }
        return Outcome(evolve(s, holds=False), peers=told)

    @upon(Note)
    def note(self, s: Runner, msg: Note, src: Id) -> Outcomes:
        return Outcome(evolve(s, thanks=1))


def test_a_step_of_many_changes_all_reachable_processes() -> None:
    system = System(Assembly(), world(crashes=1))
    state = after(system, "share n1")
    assert [local.holds for local in state.locals] == [False, True, True]
    assert [(e.src, e.dst) for e in state.flight] == [(N2, N1), (N3, N1)]
    state = after(system, "crash n2", "share n1")
    assert [local.holds for local in state.locals] == [False, False, True]


@pytest.mark.release
@pytest.mark.parametrize("search", ["bfs", "dfs"])
def test_both_engines_take_steps_of_many(search: Any) -> None:
    for environment in (
        world(crashes=1, restarts=1, storage="write-back"),
        world(drops=1, partitions=1, cuts=("one-way",)),
    ):
        for symmetry in (False, True):
            asked = Question(
                Assembly(), environment, (nobody_is_thanked_twice,), search,
                Limits(states=2_000), until="explored", symmetry=symmetry,
            )  # fmt: skip
            assert_agreement(asked)


@pytest.mark.ci
def test_a_step_of_many_leads_to_the_goal_in_both_engines() -> None:
    """The model has no meeting, so nothing else says that a step may change other processes."""

    @recoverable()
    def two_can_hold(views: Any) -> bool:
        """Two can always come to hold the baton."""
        return sum(view.holds for view in views) == 2

    asked = Question(Assembly(), world(network="set"), (two_can_hold,), until="explored")
    assert set(map(str, assert_agreement(asked)["verdicts"].values())) == {"holds"}


def test_invalid_outcomes_of_a_step_of_many_are_errors() -> None:
    @frozen
    class Foreign(Assembly):
        @poll()
        def share(self, s: Runner, peers: dict[Id, Runner]) -> Outcomes:
            return Outcome(s, peers={s.id: s})

    @frozen
    class Listed(Assembly):
        @poll()
        def share(self, s: Runner, peers: dict[Id, Runner]) -> Outcomes:
            return Outcome(s, peers=[*peers.values()])

    for model, message in (
        (Foreign(), "changes n1, which is not among its peers"),
        (Listed(), "write peers={id: state}"),
    ):
        with pytest.raises(ModelError, match="share") as caught:
            reached(System(model, world()))
        assert message in str(caught.value)
