"""Clusters that begin as a whole, and messages whose sender makes no difference."""

from collections.abc import Iterator
from itertools import permutations
from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Budget, Cluster, Envelope, Environment, Id, Outcome, Protocol, to, upon
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.loading.registry import Model
from splitbrain.runs.recording import record, replayed
from splitbrain.runs.rerun import rerun
from splitbrain.search.request import SearchRequest
from splitbrain.spec.properties import invariant
from splitbrain.traces.formats import itf, schedule
from splitbrain.traces.trace import Trace
from splitbrain.traces.wording.story import story
from tests.support.table_samples import Question, assert_agreement, expected
from tests.support.toys import N1, N2, N3


@frozen
class Token:
    """Its holder may count."""


@frozen
class Node:
    id: Id
    rank: int
    counted: int = 0


@invariant()
def nobody_counts(views: tuple[Node, ...]) -> bool | str:
    """Nobody ever counts."""
    return next((f"{view.id} has counted" for view in views if view.counted), True)


@frozen
class Ranks(Protocol):
    """Nodes with ranks in any order. A token is in flight to the first, and its holder may
    pass it on."""

    environment = Environment()
    properties = (nobody_counts,)

    def clusters(self) -> Iterator[Cluster]:
        for ranks in permutations(range(self.nodes)):
            states = [Node(id, rank) for id, rank in zip(self.processes(), ranks, strict=True)]
            # In whatever order the states are given.
            yield Cluster(reversed(states), [Envelope(None, states[0].id, Token())])

    @upon(Token)
    def token(self, s: Node, msg: Token) -> Any:
        if s.counted:
            return ()
        return Outcome(evolve(s, counted=1), to([id for id in self.others(s) if id != N1], msg))


@frozen
class Seeing(Ranks):
    """The rule of `Ranks`, of which the sender is seen."""

    @upon(Token)
    def token(self, s: Node, msg: Token, src: Id) -> Any:
        return super().token(s, msg)


def question(model: Protocol, **budget: int) -> Question:
    return Question(model, Environment(budget=Budget(**budget)), (), until="explored")


@pytest.mark.ci
def test_only_clusters_that_are_given_are_begun_with() -> None:
    # Six orders. n1 counts and sends two tokens; each of the others takes its own, and sends one more.
    asked = question(Ranks())
    assert_agreement(asked)
    # The nodes that have counted: none; n1; n1 and n2; n1 and n3; all, in either order.
    assert expected(asked)["distinct"] == 6 * 5


def test_states_differ_in_senders_only_where_these_are_seen() -> None:
    seeing = question(Seeing())
    assert_agreement(seeing)
    # Where all have counted, the last token on its way is from n2 or from n3.
    assert expected(seeing)["distinct"] > 6 * 5
    # A cut holds up what comes from the other side: there the sender makes a difference again.
    cut = question(Ranks(nodes=2), partitions=1)
    assert_agreement(cut)
    assert (
        expected(cut)["distinct"] == expected(question(Seeing(nodes=2), partitions=1))["distinct"]
    )


@pytest.fixture(scope="module")
def trace() -> Trace:
    plan = Plan(Model("ranks", Ranks), Ranks(), Environment(), (nobody_counts,))
    report = check(plan)
    return record(report, report.results[0])


def test_a_run_from_such_a_cluster_is_kept_drawn_and_replayed(trace: Trace) -> None:
    model = Model("ranks", Ranks)
    assert itf.load(itf.dump(trace)) == trace
    assert replayed(trace, model).ok
    text = schedule.dump(trace)
    assert "1  n1 Token\n" in text
    assert "n1 rank 0; n2 rank 1; n3 rank 2" in text
    assert rerun(schedule.load(text), model).outcome.ok
    told = story(trace)
    assert [cell.received for cell in told.cells if cell.row == 1] == ["← the initial network"]
    # The arrows begin where the step was taken, although no state tells of a sender.
    assert {(way.envelope.src, way.envelope.dst) for way in told.flights} == {
        ("n1", "n2"),
        ("n1", "n3"),
    }


@frozen
class Unfair(Ranks):
    """n1 is always first, but all are claimed to be alike."""

    def symmetric(self) -> Any:
        return (self.processes(),)


def test_symmetry_needs_clusters_that_are_symmetric() -> None:
    plan = Plan(Model("unfair", Unfair), Unfair(), Environment(), ())
    with pytest.raises(UnsoundError, match=r"result of clusters\(\) does not commute"):
        check(Plan(plan.model, plan.protocol, plan.environment, (), SearchRequest(symmetry=True)))


@pytest.mark.parametrize(
    ("clusters", "told"),
    [
        ([], "yields no initial cluster"),
        ([Cluster([Node(N1, 0)])], "yields the states of n1: provide one for each of n1, n2"),
        ([(Node(N1, 0), Node(N2, 0))], r"yield Cluster\(states, messages\)"),
        (
            [Cluster([Node(N1, 0), Node(N2, 0)], [Envelope(N1, N3, Token())])],
            r"write Envelope\(src, dst, message\)",
        ),
    ],
)
def test_an_invalid_initial_cluster_is_an_error(clusters: Any, told: str) -> None:
    @frozen
    class Wrong(Ranks):
        def clusters(self) -> Any:
            return clusters

    with pytest.raises(ModelError, match=told):
        question(Wrong(nodes=2)).reference()
