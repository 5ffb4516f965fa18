"""Both engines give the same answer on every row of the catalogues and on the peers' protocols."""

from typing import Any

import attrs
import pytest
from attrs import frozen

from benchmarks.models.raft_election import RaftElection
from benchmarks.models.two_phase import TwoPhase
from splitbrain import Environment, Id, Outcome, Outcomes, Protocol, meet, timeout
from splitbrain.catalogue.catalogue import Scope, plan_of_bug, plan_of_scope, read
from splitbrain.checks.plan import Plan
from splitbrain.errors import SplitbrainError
from splitbrain.loading.registry import find, installed
from splitbrain.search.api import Limits
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.properties import at_rest, history, invariant
from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.search import expansion
from tests.support.table_samples import Question, assert_agreement, told

#: How many states are compared of each scope, and of each bug, of which a third show within these.
OF_SCOPES, OF_BUGS = 100, 250
#: How many in the exhaustive tests.
OF_ALL = 3_000


def is_quick(row):
    """Where a goal is only suspected to be out of reach, walks beyond the bounds take long."""
    return not (row.slow or (isinstance(row, Scope) and row.verdict == "undetermined"))


def rows(first: pytest.MarkDecorator) -> list[Any]:
    """All rows of the catalogues, with a mark on the first quick row of each."""
    found = []
    # The counts of these are those of reduced searches; tests/search/test_epochs.py compares them.
    for model in (model for model in installed() if not spread_of(model.build({}))):
        listed = read(model).rows
        for row in listed:
            marks = [first] if row is next(filter(is_quick, listed), None) else []
            where = f"{model.name}-{row.name}"
            found.append(pytest.param(model.name, row.name, id=where, marks=marks))
    return found


def question(plan: Plan, states: int) -> Question:
    request = plan.request
    limits = attrs.evolve(request.limits, states=states)
    return Question(
        plan.protocol, plan.environment, plan.properties, request.search, limits, request.symmetry,
        request.until,
    )  # fmt: skip


def counts_of(found: dict[str, Any]) -> tuple[int, int]:
    return found["distinct"], found["transitions"]


def lengths(found: dict[str, Any]) -> list[int]:
    return [len(run) - 1 for run in found["runs"].values()]


@pytest.mark.release
@pytest.mark.parametrize(("model", "name"), rows(first=pytest.mark.ci))
def test_rows_of_the_catalogues(model: str, name: str) -> None:
    """Results within the state limit match the row; `splitbrain regress` searches all states."""
    catalogue = read(find(model))
    row = next(row for row in catalogue.rows if row.name == name)
    if isinstance(row, Scope):
        found = assert_agreement(question(plan_of_scope(catalogue.model, row), OF_SCOPES))
        assert not found["complete"] or counts_of(found) == (row.distinct, row.transitions)
        return
    found = assert_agreement(question(plan_of_bug(catalogue.model, row), OF_BUGS))
    assert lengths(found) in ([], [row.depth])


@pytest.mark.soak
@pytest.mark.parametrize(("model", "name"), rows(first=pytest.mark.release))
def test_more_states_of_the_catalogues(model: str, name: str) -> None:
    catalogue = read(find(model))
    row = next(row for row in catalogue.rows if row.name == name)
    if isinstance(row, Scope):
        assert_agreement(question(plan_of_scope(catalogue.model, row), OF_ALL))
        return
    found = assert_agreement(question(plan_of_bug(catalogue.model, row), OF_ALL))
    assert lengths(found) in ([], [row.depth])
    control = assert_agreement(question(plan_of_bug(catalogue.model, row, control=True), OF_ALL))
    counts = row.control_distinct, row.control_transitions
    assert not control["complete"] or counts_of(control) == counts


PEERS = [
    RaftElection(nodes=3, max_term=1),
    RaftElection(nodes=3, max_term=1, broken=True),
    TwoPhase(nodes=3),
    TwoPhase(nodes=4, broken=True),
]


@pytest.mark.release
@pytest.mark.smoke
@pytest.mark.parametrize("model", PEERS, ids=str)
@pytest.mark.parametrize("search", ["bfs", "dfs"])
@pytest.mark.parametrize("symmetry", [False, True])
def test_protocols_of_the_peers(model: Any, search: Any, symmetry: bool) -> None:
    asked = Question(model, model.environment, model.promises(), search, symmetry=symmetry)
    assert_agreement(asked)
    assert_agreement(attrs.evolve(asked, until="explored", limits=Limits(depth=7)))


#: Seven resource managers are counted in test_capacities.py.
BIG = [
    pytest.param(RaftElection(nodes=4), 82_093, 387_172, 14),
    pytest.param(
        RaftElection(nodes=3, max_term=4), 705_171, 2_906_394, 16, marks=pytest.mark.release
    ),
    pytest.param(TwoPhase(nodes=8), 1_745_408, 11_657_217, 25, marks=pytest.mark.release),
    pytest.param(RaftElection(nodes=5), 4_144_275, 25_028_915, 18, marks=pytest.mark.release),
]


@pytest.mark.ci
@pytest.mark.parametrize(("model", "distinct", "transitions", "depth"), BIG)
def test_counts_that_other_checkers_agree_on(
    model: Any, distinct: int, transitions: int, depth: int
) -> None:
    told_by_tables = told(Question(model, model.environment, model.properties[:1]).tables())
    counts = (told_by_tables["distinct"], told_by_tables["transitions"], told_by_tables["depth"])
    assert counts == (distinct, transitions, depth)
    assert told_by_tables["complete"]
    assert sum(told_by_tables["coverage"].values()) == transitions


@pytest.mark.ci
@pytest.mark.parametrize(
    ("model", "orbits"), [(RaftElection(max_term=3), 7_924), (RaftElection(nodes=4), 3_810)]
)
def test_orbits_that_tlc_counts(model: Any, orbits: int) -> None:
    asked = Question(model, model.environment, model.properties[:1], symmetry=True)
    assert asked.tables()[0].counts.distinct == orbits


@pytest.mark.release
@pytest.mark.parametrize("workers", [2, 3, 8])
@pytest.mark.parametrize("model", [RaftElection(max_term=2), *PEERS[1:]], ids=str)
def test_any_number_of_workers(model: Any, workers: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """Down to the runs; also where levels are so small that they would not be divided."""
    asked = Question(model, model.environment, model.promises(), workers=workers)
    assert_agreement(asked)
    monkeypatch.setattr(expansion, "LEAST", 2)
    assert_agreement(asked)
    asked = attrs.evolve(asked, capacities=Capacities(chunk=8))
    assert_agreement(attrs.evolve(asked, limits=Limits(states=777)))
    assert_agreement(attrs.evolve(asked, symmetry=True))


@frozen
class Picked:
    id: Id
    what: int = 0


@frozen
class Picks(Protocol):
    """Each process picks one of nine; then all rest, in 81 states that show the same, or what was
    picked."""

    shown: bool = False

    def initial(self, id: Id) -> Any:
        return Picked(id)

    @timeout(when=lambda s: s.what == 0)
    def pick(self, s: Any) -> Outcomes:
        return tuple(Outcome(Picked(s.id, what)) for what in range(1, 10))

    def view(self, s: Any) -> Any:
        return s.what if self.shown else s.id


@at_rest()
def nobody_rests(views: Any) -> bool:
    """Nothing ends."""
    return False


@invariant()
def all_is_well(views: Any) -> bool:
    """Nothing happens."""
    return True


def test_a_property_that_several_workers_hit_is_decided_once(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Each of them finds a state that decides the same, while the search goes on."""
    monkeypatch.setattr(expansion, "LEAST", 2)
    model = Picks(nodes=2)
    assert_agreement(Question(model, Environment(), (nobody_rests, all_is_well), workers=2))


def test_where_a_worker_is_ahead_the_model_fails_only_if_the_search_comes_to_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The search ends at a state before that of which a property cannot speak, or does not."""

    def asked(*broken: Any) -> Question:
        @invariant()
        def speaks(views: Any) -> bool:
            """All is told."""
            if views == (8, 9):
                raise ValueError("too much")
            return views not in broken

        return Question(Picks(nodes=2, shown=True), Environment(), (speaks,), workers=2)

    monkeypatch.setattr(expansion, "LEAST", 2)
    assert_agreement(asked((1, 1)))
    assert_agreement(asked())
    failure = asked().tables()[0].failure
    assert failure and "too much" in failure.message


@pytest.mark.ci
def test_many_messages_at_once_outgrow_every_first_size() -> None:
    """More processes and messages than the arrays begin with."""
    model = RaftElection(nodes=6, max_term=1)
    limits = Limits(states=2_000)
    assert_agreement(Question(model, Environment(network="bag"), (), limits=limits))


@pytest.mark.ci
def test_the_memory_of_stored_states_is_reported() -> None:
    """A row of one word, a parent, and a place in a set that is not too full."""
    model = TwoPhase(nodes=7)
    limits = Limits(states=100_000)
    exploration = Question(model, model.environment, (), limits=limits).tables()[0]
    assert exploration.stored is not None
    per_state = exploration.stored / exploration.counts.distinct
    assert 8 + 4 + 4 / 0.7 <= per_state <= 8 + 4 + 2.05 * 4 / 0.7


def test_a_search_that_makes_no_progress_is_a_fault_not_a_hang(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A store that claims to have grown, but has not, is detected on the second attempt."""
    monkeypatch.setattr("splitbrain.table.search.state_store.StateStore.room", 20)
    model = RaftElection(nodes=3, max_term=1)
    for search in ("dfs", "random"):
        with pytest.raises(SplitbrainError, match="makes no progress"):
            Question(model, model.environment, (), search).tables()  # type: ignore[arg-type]


@frozen
class Spin(Protocol):
    """Each process turns round for ever, unless it stops."""

    stops: int = 0
    size: int = 12

    def initial(self, id: Id) -> Any:
        return Picked(id, 0)

    @timeout(when=lambda s: s.what >= 0)
    def turn(self, s: Any) -> Outcomes:
        if s.what == 7 and s.id.number <= self.stops:
            return Outcome(Picked(s.id, -1)), Outcome(Picked(s.id, 8))
        return Outcome(Picked(s.id, (s.what + 1) % self.size))


@at_rest()
def rests(views: Any) -> bool:
    """Says nothing against any rest."""
    return True


@pytest.mark.ci
@pytest.mark.parametrize("search", ["bfs", "dfs"])
@pytest.mark.parametrize(("stops", "verdict"), [(0, "vacuous"), (1, "vacuous"), (2, "holds")])
def test_a_property_of_rest_is_vacuous_where_nothing_rests(
    search: Any, stops: int, verdict: str
) -> None:
    """One state of 13 x 13 is at rest, and that only where both may stop."""
    question = Question(Spin(nodes=2, stops=stops), Environment(), (rests, all_is_well), search)
    assert_agreement(question)
    exploration, monitor = question.tables()
    assert exploration.counts.distinct == (12 + (stops > 0)) * (12 + (stops > 1))
    assert monitor.verdict(rests, exploration.complete) == verdict


@frozen
class Climbs(Protocol):
    """Process n2 counts to 2. Then it takes 3, and in the same step n3 takes 4."""

    def initial(self, id: Id) -> Any:
        return Picked(id)

    @timeout(when=lambda s: s.id.number == 2 and s.what < 2)
    def climb(self, s: Any) -> Outcomes:
        return Outcome(Picked(s.id, s.what + 1))

    @meet(when=lambda s: s.what == 2)
    def jump(self, s: Any, t: Any) -> Outcomes:
        return Outcome(Picked(s.id, 3), t=Picked(t.id, 4)) if t.id.number == 3 else ()

    def view(self, s: Any) -> Any:
        return s.what


@pytest.mark.ci
def test_a_view_that_outgrows_its_bits_is_not_taken_for_another() -> None:
    """Each of 21 views has two bits in a key. A history numbers two more views before any property
    reads them, and their overflowing bits must not give the key of the initial state."""

    @history(0)
    def nothing(seen: int, before: Any, after: Any) -> int:
        """Remembers nothing."""
        return seen

    @invariant(folds=[nothing])
    def below_four(views: Any, seen: int) -> bool:
        """Nobody comes to 4."""
        return 4 not in views

    found = assert_agreement(Question(Climbs(nodes=21), Environment(), (below_four,)))
    assert lengths(found) == [3]
