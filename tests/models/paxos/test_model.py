"""The rules of Paxos, each by one handler. Sections are those of Paxos Made Simple (Lamport 2001)."""

from itertools import combinations
from typing import Any

import attrs
import pytest

from splitbrain.catalogue.catalogue import plan_of_bug, plan_of_scope, read
from splitbrain.checks.check import check
from splitbrain.errors import UnsoundError, UsageError
from splitbrain.loading.registry import find
from splitbrain.models.paxos import bugs
from splitbrain.models.paxos.model import (
    REFINEMENTS,
    Accept,
    Accepted,
    Acceptor,
    Chosen,
    Paxos,
    Prepare,
    Promise,
    Proposer,
    own_value,
    quorums,
)
from splitbrain.properties.consensus import no_needless_ballot, one_value_per_ballot
from splitbrain.search.monitor import Verdict
from splitbrain.spec.protocol import Outcome, Outcomes, Send, handlers
from splitbrain.spec.values import Id, ids
from tests.support.toys import wiped

pytestmark = pytest.mark.smoke

P1, P2 = Id("p", 1), Id("p", 2)
A1, A2, A3 = ACCEPTORS = tuple(Id("a", number) for number in range(1, 4))
MODEL = Paxos()


def same(outcome: Any, state: Any, *sends: Send) -> None:
    assert outcome == Outcome(state, sends)


def choices(outcomes: Outcomes) -> tuple[Outcome, ...]:
    """The possible outcomes, as a tuple."""
    return outcomes if isinstance(outcomes, tuple) else (outcomes,)


def to_all(message: Any) -> tuple[Send, ...]:
    return tuple(Send(id, message) for id in ACCEPTORS)


def preparing(ballot: int, *promises: Id, **fields: Any) -> Proposer:
    return Proposer(P1, ballot, preparing=True, promises=frozenset(promises), **fields)


# -- phase 1 -------------------------------------------------------------------------------


def test_numbers_of_two_proposers_differ() -> None:
    """2.5: proposers choose their numbers from disjoint sets."""
    model = Paxos(proposers=2)
    first = [model.next_ballot(Proposer(id)) for id in (P1, P2)]
    second = [model.next_ballot(Proposer(id, ballot)) for id, ballot in ((P1, 1), (P2, 2))]
    assert (first, second) == ([1, 2], [3, 4])
    shared = bugs.SharesNumbers()
    assert [shared.next_ballot(Proposer(id, 1)) for id in (P1, P2)] == [2, 2]


def test_a_proposer_begins_with_a_new_number_and_abandons_its_old_ballot() -> None:
    """2.2, phase 1a."""
    same(MODEL.begin_ballot(Proposer(P1)), preparing(1), *to_all(Prepare(1)))
    busy = Proposer(P1, 1, value="v2", accepts=frozenset({A1}))
    same(MODEL.begin_ballot(busy), preparing(3), *to_all(Prepare(3)))


def test_an_acceptor_promises_only_a_higher_number_and_reports_its_vote() -> None:
    """2.2, phase 1b."""
    answer = Send(P1, Promise(3, (1, "v1")))
    same(
        MODEL.prepare(Acceptor(A1, 2, (1, "v1")), Prepare(3), P1),
        Acceptor(A1, 3, (1, "v1")),
        answer,
    )
    for old in (2, 1):
        s = Acceptor(A1, 2)
        same(MODEL.prepare(s, Prepare(old), P1), s)


def test_a_promise_may_be_repeated() -> None:
    model = Paxos(repeat_promise=True)
    s = Acceptor(A1, 2, (2, "v1"))
    same(model.prepare(s, Prepare(2), P2), s, Send(P2, Promise(2, (2, "v1"))))
    same(model.prepare(s, Prepare(1), P2), s)


# -- phase 2 -------------------------------------------------------------------------------


def test_a_quorum_of_promises_lets_the_proposer_ask() -> None:
    """2.2, phase 2a: any value, where none was reported."""
    same(MODEL.promise(preparing(1), Promise(1, None), A1), preparing(1, A1))
    again = MODEL.promise(preparing(1, A1), Promise(1, None), A1)
    same(again, preparing(1, A1))
    two = MODEL.promise(preparing(1, A1), Promise(1, None), A3)
    same(two, Proposer(P1, 1, value="v1"), *to_all(Accept(1, "v1")))


@pytest.mark.parametrize(
    ("model", "values"),
    [(MODEL, ["v2"]), (bugs.AdoptsAnyValue(), ["v2", "v3"]), (bugs.PrefersOwnValue(), ["v1"])],
)
def test_which_reported_value_is_taken(model: Paxos, values: list[str]) -> None:
    """2.2, phase 2a: the value of the highest-numbered proposal among the responses."""
    s = preparing(7, A1, reported=frozenset({(3, "v3")}))
    outcomes = choices(model.promise(s, Promise(7, (5, "v2")), A2))
    assert [outcome.state.value for outcome in outcomes] == values
    assert [outcome.sends for outcome in outcomes] == [to_all(Accept(7, v)) for v in values]
    (free,) = choices(model.promise(preparing(7, A1), Promise(7, None), A2))
    assert free.state.value == "v1"


def test_only_promises_for_the_present_ballot_count() -> None:
    s = preparing(3, A1)
    same(MODEL.promise(s, Promise(1, None), A2), s)
    done = Proposer(P1, 3, value="v1")
    same(MODEL.promise(done, Promise(3, None), A2), done)
    counted = bugs.CountsStalePromises()
    assert counted.promise(done, Promise(3, None), A2) == MODEL.promise(done, Promise(3, None), A2)
    (stale,) = choices(counted.promise(s, Promise(1, None), A2))
    assert stale.sends == to_all(Accept(3, "v1"))


def test_an_acceptor_accepts_unless_it_has_promised_a_higher_number() -> None:
    """2.2, phase 2b."""
    for before in (1, 2):
        s = Acceptor(A1, before, (1, "v1"))
        after = Acceptor(A1, 2, (2, "v2"))
        same(MODEL.accept(s, Accept(2, "v2"), P2), after, Send(P2, Accepted(2)))
    s = Acceptor(A1, 3, (1, "v1"))
    same(MODEL.accept(s, Accept(2, "v2"), P2), s)


def test_an_acceptor_that_breaks_its_promise_or_does_not_raise_it() -> None:
    s = Acceptor(A1, 3)
    broken = bugs.BreaksPromise().accept(s, Accept(2, "v2"), P2)
    same(broken, Acceptor(A1, 3, (2, "v2")), Send(P2, Accepted(2)))
    low = bugs.AcceptsWithoutPromise().accept(Acceptor(A1, 1), Accept(2, "v2"), P2)
    same(low, Acceptor(A1, 1, (2, "v2")), Send(P2, Accepted(2)))


def test_an_acceptor_that_refuses_ballots_without_its_promise() -> None:
    """2.2, phase 2b: only a higher promise is a reason to refuse. MyPaxos asks for the same."""
    strict = bugs.RefusesNewerBallots()
    s = Acceptor(A1, 1)
    same(strict.accept(s, Accept(2, "v2"), P2), s)
    same(MODEL.accept(s, Accept(2, "v2"), P2), Acceptor(A1, 2, (2, "v2")), Send(P2, Accepted(2)))
    same(strict.accept(s, Accept(1, "v1"), P1), Acceptor(A1, 1, (1, "v1")), Send(P1, Accepted(1)))
    assert set(MODEL.properties) - set(MODEL.promises()) == {no_needless_ballot, *REFINEMENTS}


def test_a_value_accepted_by_a_quorum_is_chosen_and_announced() -> None:
    """2.3: the distinguished learner tells the other learners."""
    asking = Proposer(P1, 1, value="v1")
    one = MODEL.accepted(asking, Accepted(1), A2)
    same(one, attrs.evolve(asking, accepts=frozenset({A2})))
    same(MODEL.accepted(one.state, Accepted(1), A2), one.state)
    two = MODEL.accepted(one.state, Accepted(1), A3)
    same(two, Proposer(P1, 1, learned=frozenset({"v1"})), Send(P2, Chosen("v1")))
    newer = Proposer(P1, 3, value="v1", accepts=frozenset({A2}))
    same(MODEL.accepted(newer, Accepted(1), A3), newer)
    same(MODEL.accepted(two.state, Accepted(1), A1), two.state)


def test_a_proposer_that_learns_the_value_begins_no_more_ballots() -> None:
    told = MODEL.chosen(preparing(1, A1), Chosen("v2"), P2)
    same(told, preparing(1, A1, learned=frozenset({"v2"})))
    (begin,) = (h for h in handlers(Paxos) if h.name == "begin_ballot")
    assert begin.when is not None and not begin.when(told.state)
    assert begin.when(preparing(1)) and begin.roles == (Proposer,)
    assert begin.limit is not None
    assert [begin.limit(MODEL, Proposer(id, n)) for id, n in ((P1, 0), (P2, 0), (P1, 1))] == [
        True,
        True,
        False,
    ]


# -- crashes -------------------------------------------------------------------------------


def test_the_state_that_survives_a_crash() -> None:
    """2.5: an acceptor's promise and vote, and the highest number that a proposer has used."""
    assert wiped(Acceptor(A1, 3, (2, "v1"))) == Acceptor(A1, 3, (2, "v1"))
    busy = Proposer(P1, 3, True, frozenset({A1}), frozenset({(1, "v1")}), "v1", frozenset({A1}))
    assert wiped(attrs.evolve(busy, learned=frozenset({"v1"}))) == Proposer(P1, 3)


@pytest.mark.parametrize(
    ("model", "after", "promised"),
    [
        (MODEL, Acceptor(A1, 3, (2, "v1")), Acceptor(A1, 3)),
        (bugs.ForgetsPromise(), Acceptor(A1, 2, (2, "v1")), Acceptor(A1)),
        (bugs.LosesDisk(), Acceptor(A1), Acceptor(A1)),
    ],
)
def test_the_state_that_an_acceptor_loses_in_a_restart(
    model: Paxos, after: Acceptor, promised: Acceptor
) -> None:
    same(model.restart(Acceptor(A1, 3, (2, "v1"))), after)
    same(model.restart(Acceptor(A1, 3)), promised)


# -- quorums -------------------------------------------------------------------------------


def test_quorum_systems() -> None:
    pairs = {frozenset(pair) for pair in combinations(ACCEPTORS, 2)}
    assert set(quorums("majority", ACCEPTORS)) == set(quorums("2", ACCEPTORS)) == pairs
    assert set(quorums("majority", ACCEPTORS[:2])) == {frozenset(ACCEPTORS[:2])}
    assert quorums("a1 + a2, a3", ACCEPTORS) == (frozenset({A1, A2}), frozenset({A3}))


@pytest.mark.parametrize("text", ["0", "4", "a1+a4", "some", "", "a1+"])
def test_a_quorum_system_that_makes_no_sense_is_refused(text: str) -> None:
    for parameter in ("phase1_quorums", "phase2_quorums"):
        with pytest.raises(UsageError, match="is not a quorum system of 3 acceptors"):
            Paxos(**{parameter: text})


@pytest.mark.parametrize("text", ["majority", "2", "a1+a2"])
@pytest.mark.parametrize("count", [2, 3, 4, 5])
def test_a_quorum_consists_of_the_acceptors_of_a_subclass(count: int, text: str) -> None:
    class Resized(Paxos):
        def acceptors(self) -> tuple[Id, ...]:
            return ids("a", count)

    model = Resized(nodes=3)
    minimal = quorums(text, model.acceptors())
    for size in range(6):
        for voters in map(frozenset, combinations(ids("a", 5), size)):
            assert model.is_quorum(text, voters) == any(quorum <= voters for quorum in minimal)


def test_quorums_of_the_two_phases_are_set_apart() -> None:
    model = Paxos(phase1_quorums="a1+a2", phase2_quorums="a3")
    same(model.promise(preparing(1, A1), Promise(1, None), A3), preparing(1, A1, A3))
    (done,) = choices(model.promise(preparing(1, A1, A3), Promise(1, None), A2))
    assert done.state.value == "v1"
    same(
        model.accepted(done.state, Accepted(1), A1),
        attrs.evolve(done.state, accepts=frozenset({A1})),
    )
    assert model.accepted(done.state, Accepted(1), A3).state.learned == {"v1"}


# -- views ---------------------------------------------------------------------------------


def test_views() -> None:
    acceptor = MODEL.view(Acceptor(A1, 3, (2, "v1")))
    assert (acceptor.ballot, acceptor.accepted, acceptor.version) == (3, {(1, 2, "v1")}, None)
    assert MODEL.view(Acceptor(A1)).accepted == frozenset()
    idle = MODEL.view(Proposer(P2))
    assert (idle.proposed, idle.committed, idle.version) == (frozenset(), frozenset(), 0)
    done = MODEL.view(Proposer(P2, 4, learned=frozenset({"v1"})))
    assert (done.ballot, done.proposed, done.version) == (4, {"v2"}, 1)
    assert done.committed == {(1, "v1")}
    assert own_value(Proposer(P2)) == "v2"


# -- symmetry, and the catalogue -----------------------------------------------------------

CATALOGUE = read(find("paxos"))
ROWS = {row.name: row for row in CATALOGUE.rows}


@pytest.mark.ci
def test_acceptors_are_interchangeable_unless_quorums_name_them() -> None:
    assert MODEL.symmetric() == (ACCEPTORS,)
    assert Paxos(phase1_quorums="a1+a2").symmetric() == ()
    assert Paxos(phase2_quorums="a1+a2").symmetric() == ()
    plan = plan_of_scope(CATALOGUE.model, ROWS["two-ballots"])  # type: ignore[arg-type]
    report = check(plan.searched(symmetry=True))
    assert report.verdict is Verdict.HOLDS
    assert report.exploration.counts.distinct == 3308


@pytest.mark.release
def test_a_false_claim_of_symmetry_is_refused() -> None:
    @attrs.frozen
    class Claims(Paxos):
        def symmetric(self) -> tuple[tuple[Id, ...], ...]:
            return (self.learners(), self.acceptors())

    plan = plan_of_scope(CATALOGUE.model, ROWS["two-ballots"])  # type: ignore[arg-type]
    with pytest.raises(UnsoundError, match="does not commute"):
        check(attrs.evolve(plan, protocol=Claims(nodes=2)).searched(symmetry=True))


@pytest.mark.release
def test_bad_numbers_break_the_ballots_one_by_one_too() -> None:
    """Of the bugs, shared numbers also break one_value_per_ballot; to prefer one's own does not."""
    plan = plan_of_bug(CATALOGUE.model, ROWS["two-proposers-share-ballot"])  # type: ignore[arg-type]
    (found,) = check(attrs.evolve(plan, properties=(one_value_per_ballot,))).results
    assert found.verdict is Verdict.VIOLATED
    plan = plan_of_bug(CATALOGUE.model, ROWS["own-value-beats-accepted"])  # type: ignore[arg-type]
    plan = attrs.evolve(plan, properties=(one_value_per_ballot,))
    (kept,) = check(plan.searched(until="explored")).results
    assert kept.verdict is Verdict.HOLDS
