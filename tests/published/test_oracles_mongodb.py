"""Counts of TLC and of independent transcriptions of MongoDB's specifications."""

import pytest

from splitbrain import Budget, Environment
from splitbrain.models.mongodb.model import Mongodb
from splitbrain.models.mongodb_pv0.model import MongodbPv0, pending
from splitbrain.models.mongodb_reconfig.bugs import HalvedConfigQuorum
from splitbrain.models.mongodb_reconfig.model import MongodbReconfig
from splitbrain.properties.election import election_safety
from tests.published import oracle_mongodb_pv0 as pv0
from tests.published.oracle_raft_mongo import OwnTerms, RaftMongo, SyncSources
from tests.published.oracles import broken_at, counted
from tests.published.states import reachable
from tests.support.table_samples import Question, told

POINT, COMMITTED = "commit point", "committed"


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.release)


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "holding", "distinct"),
    [
        (RaftMongo(3, "heartbeat"), [COMMITTED], 9_177),
        slow(RaftMongo(3, "source"), None, 7_402),
        slow(RaftMongo(3, "term"), None, 6_763),
        slow(RaftMongo(3, "bounded"), None, 6_404),
        pytest.param(RaftMongo(5, "source"), [], 230_091, marks=pytest.mark.soak),
        pytest.param(RaftMongo(5, "term"), [POINT], 133_066, marks=pytest.mark.soak),
        pytest.param(SyncSources(4, "source"), [], 226_262, marks=pytest.mark.soak),
        slow(OwnTerms(), None, 4_580),
    ],
    ids=str,
)
def test_commit_point_counts(model, holding, distinct):
    assert counted(model, True, holding)[0] == distinct


@pytest.mark.parametrize(
    ("model", "promise", "steps"),
    [
        (RaftMongo(3, "heartbeat"), POINT, 7),
        (RaftMongo(5, "source"), POINT, 9),
        slow(RaftMongo(5, "bounded"), POINT, 13),
        (RaftMongo(any_term=True), COMMITTED, 5),
        (OwnTerms(counts_later_terms=True), COMMITTED, 6),
        slow(SyncSources(4, "source"), "no long cycle", 11),
    ],
    ids=str,
)
def test_commit_point_counterexamples(model, promise, steps):
    assert broken_at(model, promise) - 1 == steps


def logless(model, symmetry=False):
    return told(Question(model, Environment(), (election_safety,), symmetry=symmetry).tables())


@pytest.mark.parametrize(
    ("model", "symmetry", "distinct"),
    [
        (HalvedConfigQuorum(voters=3, versions=3), False, 2_557),
        slow(MongodbReconfig(nodes=4, voters=3, versions=3), False, 73_000),
        slow(MongodbReconfig(voters=0, single_change=False, terms=3, versions=3), True, 11_141),
    ],
    ids=["halved", "four-servers", "specification"],
)
def test_the_shipped_reconfiguration_model_has_the_reference_counts(model, symmetry, distinct):
    result = logless(model, symmetry)
    assert result["complete"] and result["distinct"] == distinct
    assert str(result["verdicts"]["election_safety"]) == "holds"


def closure(start, successors):
    seen, queue = {start}, [start]
    for state in queue:
        queue += (new := {*successors(state)} - seen)
        seen |= new
    return seen


@pytest.mark.parametrize("writes", [1, slow(2)])
def test_protocol_version_0_has_the_states_of_a_second_model(writes):
    def times(log):
        return tuple((entry.time, entry.term, entry.primary.number) for entry in log)

    theirs = closure(pv0.START, lambda state: pv0.successors(state, writes))
    ours = reachable(MongodbPv0(), Environment(budget=Budget(partitions=1, requests=writes)))
    assert len(ours) == len(theirs) > 1000
    assert {state[0] for state in theirs} == {
        tuple((s.elected, s.fresh, times(s.log), times(pending(s))) for s in state.locals[:3])
        for state in ours
    }


def test_protocol_version_1_reaches_the_oplogs_and_commit_points_of_raft_mongo():
    """Two terms, each with the one entry that a new primary writes."""
    spec = OwnTerms()

    def successors(state):
        for n, after in spec.moves(state):
            old, new = state[0][n], after[0][n]
            if old.leads and new.leads and new.term > old.term:
                continue  # The specification also lets a primary stand for election.
            if all(s.term <= 2 and len({*s.log}) == len(s.log) for s in after[0]):
                yield after

    theirs = closure(next(spec.initial_states()), successors)
    model = Mongodb(terms=2, premature_timeouts=True, catch_up=False, read_concern="majority")
    assert {tuple((s.log, s.commit) for s in servers) for servers, _ in theirs} == {
        tuple((tuple(entry.term for entry in s.log), s.commit) for s in state.locals)
        for state in reachable(model, Environment())
    }
