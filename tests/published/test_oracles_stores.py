"""Specifications in which processes share something, or change many others at once.

The counts are those that tlaplus/Examples names, or that TLC gave.
"""

from typing import Any

import pytest
from attrs import frozen

from splitbrain import invariant
from splitbrain.search.api import Limits
from splitbrain.spec.protocol import Protocol
from tests.published.oracle_bakery import Bakery
from tests.published.oracle_bakery import mutual_exclusion as mutual_exclusion_in_the_bakery
from tests.published.oracle_lamport_mutex import LamportMutex, Node
from tests.published.oracle_multipaxos import MultiPaxos
from tests.published.oracle_nbac import Commitment, Process, nobody_aborts, nobody_commits
from tests.published.oracle_snapshots import Snapshots, Transaction
from tests.published.oracle_static_raft import Server, StaticRaft, leader_completeness
from tests.published.oracles import shown
from tests.support.table_samples import Question, assert_agreement, told


def question(model: Protocol, *properties: Any, **more: Any) -> Question:
    return Question(model, model.environment, properties or model.properties, **more)


COUNTS = [
    # The last level is beyond the bound, where TLC does not count: its depths are one less.
    (LamportMutex(clocks=3), 10_209, 32),
    (LamportMutex(clocks=4), 70_472, 42),
    (LamportMutex(), 724_274, 62),
    (Bakery(nodes=2), 2_303, 39),
    (Commitment(), 24_922, 16),
    (Snapshots(nodes=2, values=1), 3_600, 17),
    (Snapshots(nodes=2), 28_305, 17),
    (StaticRaft(terms=2), 1_427, 13),
    (StaticRaft(), 5_509, 15),
    (MultiPaxos(reads=0), 2_628, 19),
    (MultiPaxos(nodes=2), 582, 20),
]


@pytest.mark.release
@pytest.mark.parametrize(("model", "distinct", "depth"), COUNTS, ids=shown)
def test_states_are_as_many_as_published(model: Protocol, distinct: int, depth: int) -> None:
    asked = question(model, until="explored", symmetry=isinstance(model, MultiPaxos | StaticRaft))
    answer = told(asked.tables())
    assert answer["complete"]
    assert answer["distinct"] - answer["bounded"] == distinct
    assert answer["depth"] + 1 == depth
    assert set(map(str, answer["verdicts"].values())) == {"holds"}


@pytest.mark.parametrize(
    ("start", "promise"), [("refused", nobody_commits), ("agreed", nobody_aborts)]
)
def test_the_initial_votes_determine_the_decision(start: Any, promise: Any) -> None:
    answer = told(question(Commitment(start=start), promise).tables())
    assert [*map(str, answer["verdicts"].values())] == ["holds"]


@pytest.mark.release
@pytest.mark.parametrize(
    "model", [LamportMutex(), Commitment(), Snapshots(), MultiPaxos(), StaticRaft()], ids=shown
)
def test_both_engines_agree(model: Protocol) -> None:
    assert_agreement(question(model, limits=Limits(states=1_000)))


class Impatient(LamportMutex):
    """A node enters once all have heard its request, whoever was first."""

    def is_first(self, s: Node) -> bool:
        return True


class Pushy(Bakery):
    """No process waits for an earlier ticket."""

    def comes_first(self, s: Any, id: Any, ticket: int) -> bool:
        return True


class Hopeful(Commitment):
    """A process commits on the votes that it has received so far."""

    def all_agree(self, s: Process) -> bool:
        return not s.no


class Deaf(Snapshots):
    """Open transactions take no note of what others write."""

    def noted(self, t: Transaction, written: frozenset[int]) -> Transaction:
        return t


class Careless(StaticRaft):
    """A server votes without looking at logs."""

    def may_vote(self, s: Server, candidate: Server) -> bool:
        return s.term <= candidate.term


@frozen
class Forgetful(MultiPaxos):
    """A leader proposes its own command, whatever was voted for before."""

    def chosen(self, votes: Any) -> str:
        return ""


@invariant()
def all_apply_the_same(views: Any) -> bool:
    """No two replicas apply different commands at the same place."""
    logs = [[slot.command for slot in s.log[: s.committed]] for s in views[:-1]]
    return all(a == b for one in logs for other in logs for a, b in zip(one, other, strict=False))


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "properties"),
    [
        (Impatient(), ()),
        (Pushy(nodes=2), (mutual_exclusion_in_the_bakery,)),
        (Hopeful(), ()),
        (Deaf(), ()),
        (Careless(), (leader_completeness,)),
        (Forgetful(), (all_apply_the_same,)),
    ],
    ids=shown,
)
def test_a_broken_rule_is_found(model: Protocol, properties: tuple[Any, ...]) -> None:
    answer = told(question(model, *properties, limits=Limits(states=50_000)).tables())
    assert len(answer["runs"]) == 1
