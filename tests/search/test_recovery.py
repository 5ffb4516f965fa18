"""Recoverable properties: both engines agree with each other, and with networkx on the same graph."""

from typing import Any
from zlib import crc32

import networkx as nx
import pytest
from attrs import evolve, frozen
from hypothesis import strategies as st

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Protocol,
    Restart,
    durable,
    poll,
    recoverable,
    request,
    timeout,
    upon,
)
from splitbrain.errors import SplitbrainError
from splitbrain.search.api import Limits
from splitbrain.search.lasso import Lasso
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.table.encoding.capacities import NORMAL, TINY
from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.search import expansion, indexed, recovery
from tests.support.strategies import NUMBERS, drawn, drawn_from, environments
from tests.support.table_samples import DrawnSeen, Question, assert_agreement, few_values
from tests.support.whispers import Whispering
from tests.tiers.markers import iterations


def goal_of(salt: int, rare: int, healed: bool, restarts: bool) -> Property:
    """A goal that is a pseudo-random function of the views."""

    @recoverable(healed=healed, after=("restart",) if restarts else ())
    def lucky(views: Any) -> bool:
        """The views are lucky ones."""
        shown = sorted((v.value, v.memory, v.up) for v in views)
        return crc32(repr((salt, shown)).encode()) % rare == 0

    return lucky


@frozen
class Expected:
    """The result of applying the rules to the whole graph. unsure: whether a bound leaves it open."""

    verdict: Verdict
    trapped: int
    nearest: int | None
    unsure: bool


def expected(question: Question, prop: Property) -> Expected:
    """The rules themselves, with neither `System.fault_free_steps` nor the engine's sweeps."""
    system = System.checking(question.protocol, question.environment, question.properties)
    free = System.checking(question.protocol, question.environment, question.properties)
    # In this world no handler has a bound.
    free.model_cache.within_limit = lambda handler, local: True  # type: ignore[method-assign]

    def moves(system: System, state: ClusterState) -> list[ClusterState]:
        helps = {"restart"} & set(prop.after)
        return [
            after
            for action, after in system.successors(state)
            if after.world == state.world or action.kind in helps
        ]

    def met(state: ClusterState) -> bool:
        return prop.function(system.views(state)) is True

    def asked(state: ClusterState) -> bool:
        return not state.world.paused and not (prop.healed and state.world.blocked)

    def beyond(graph: nx.DiGraph[Any], state: ClusterState) -> bool:
        """Whether the goal can be reached where no bound is kept."""
        waiting, known = [state], {state}
        for state in waiting:
            if met(state):
                return True
            new = [after for after in moves(free, state) if after not in known]
            known.update(new)
            waiting += dict.fromkeys(new)
        return False

    graph: nx.DiGraph[Any] = nx.DiGraph()
    depths = dict.fromkeys(system.initial_states(), 0)
    waiting = list(depths)
    held = set()
    for state in waiting:
        graph.add_node(state)
        for _, after in system.successors(state):
            if after not in depths:
                depths[after] = depths[state] + 1
                waiting.append(after)
        steps = moves(system, state)
        graph.add_edges_from((state, after) for after in steps)
        # A node that a rollout has stopped restarts without a budget.
        crashed = state.world.down - {state.world.rollout.process("stopped")}
        spent = "restart" in prop.after and crashed and not state.world.budget.restarts
        if spent or len(moves(free, state)) > len(steps):
            held.add(state)
    goals = {state for state in graph if met(state)}

    def back(states: set[ClusterState]) -> set[ClusterState]:
        return states.union(*(nx.ancestors(graph, state) for state in states))

    good = back(goals)
    doubtful = back(held) - good
    trapped = {state for state in graph if asked(state)} - good - doubtful
    unsure = any(asked(state) and not beyond(graph, state) for state in doubtful)
    verdict = Verdict.HOLDS
    if unsure:
        verdict = Verdict.UNDETERMINED
    if not goals or not any(map(asked, graph)):
        verdict = Verdict.VACUOUS
    elif trapped:
        verdict = Verdict.VIOLATED
    nearest = min((depths[state] for state in trapped), default=None)
    return Expected(verdict, len(trapped), nearest, unsure)


def assert_lasso(system: System, prop: Property, lasso: Lasso) -> None:
    """After the trap, steps are spontaneous, miss the goal, and end in quiescence or a cycle."""
    restarts = "restart" in prop.after
    for at in range(lasso.trapped, len(lasso.run)):
        assert prop.function(system.views(lasso.run[at][1])) is not True
        if at > lasso.trapped:
            assert lasso.run[at] in system.fault_free_steps(lasso.run[at - 1][1], restarts=restarts)
    if lasso.loop is None:
        assert not system.fault_free_steps(lasso.run[-1][1], limited=False, restarts=restarts)
    else:
        assert lasso.trapped <= lasso.loop < len(lasso.run) - 1
        assert lasso.run[lasso.loop][1] == lasso.run[-1][1]


SEEN: dict[Any, int] = {}


def compare(model: Any, environment: Any, prop: Property) -> None:
    question = Question(model, environment, (prop,), limits=Limits(states=600))
    exploration, monitor = question.reference()
    if not exploration.complete:
        return
    found = monitor.recoveries[prop.name]
    if found.stopped is not None:
        # Where a model has bounds on states, no more is said than that.
        assert found.stopped.kind == "bounds"
        return
    told = expected(question, prop)
    verdict = monitor.verdict(prop, True)
    if found.suspect and found.bounds and told.verdict is Verdict.HOLDS:
        # Beyond the bounds runs are looked for by chance: one that the whole graph has may be missed.
        SEEN["missed"] = SEEN.get("missed", 0) + 1
        return
    SEEN[verdict] = SEEN.get(verdict, 0) + 1
    assert (verdict, found.states) == (told.verdict, told.trapped)
    if found.lasso:
        assert found.lasso.trapped == told.nearest
        assert_lasso(System.checking(model, environment, (prop,)), prop, found.lasso)


GOALS = st.builds(goal_of, NUMBERS, st.integers(2, 9), st.booleans(), st.booleans())


def agree(
    model: Any, environment: Any, goals: Any, workers: int, symmetry: bool, states: int, tiny: bool
) -> None:
    question = Question(
        model, environment, (*goals, few_values), workers=workers, symmetry=symmetry,
        limits=Limits(states=states), capacities=TINY if tiny else NORMAL,
    )  # fmt: skip
    with pytest.MonkeyPatch.context() as patch:
        # So that several workers have something to do, and links are made.
        patch.setattr(expansion, "LEAST", 1 if workers > 1 else 64)
        patch.setattr(recovery, "WORDS_PER_LINK", 1000 if tiny else 2)
        patch.setattr(recovery, "SPAN", 100)
        patch.setattr(recovery, "PASSES", 0 if tiny else 2)
        patch.setattr(recovery, "SHARE", 1)
        # Few bits are left for tags, so that they collide.
        patch.setattr(indexed, "ENTRY_BITS", states.bit_length() + 1)
        assert_agreement(question)


@pytest.mark.release
@pytest.mark.parametrize("many", iterations(40, soak=1000))
def test_both_engines_say_the_same(many: int) -> None:
    goals = st.lists(GOALS, min_size=1, max_size=2, unique_by=lambda prop: prop.name)
    sizes = st.sampled_from((50, 400))
    drawn_from(
        many, agree, drawn(), environments(), goals, st.integers(1, 3), st.booleans(), sizes,
        st.booleans(),
    )  # fmt: skip


@pytest.mark.release
@pytest.mark.parametrize("many", iterations(40, soak=1000))
def test_the_rules_on_the_whole_graph(many: int) -> None:
    SEEN.clear()
    drawn_from(many, compare, drawn(), environments(), GOALS)
    assert SEEN.get("missed", 0) <= many / 50, SEEN


def test_a_node_that_a_rollout_has_stopped_restarts_without_a_budget():
    model = DrawnSeen(nodes=3, seed=27, fuel=1, parts=3)
    SEEN.clear()
    compare(
        model, Environment(budget=Budget(rollouts=1)), goal_of(1, 6, healed=False, restarts=True)
    )
    assert SEEN and "missed" not in SEEN


def test_traps_are_counted_among_the_states_that_a_bound_tells_apart():
    model = Whispering(nodes=3, seed=493, fuel=2, parts=3)
    SEEN.clear()
    compare(model, Environment(network="bag"), goal_of(4, 9, healed=True, restarts=True))
    assert SEEN and "missed" not in SEEN


def test_a_lasso_keeps_the_senders_that_a_bound_can_read():
    model = Whispering(nodes=3, seed=5839, fuel=2, parts=3)
    SEEN.clear()
    compare(model, Environment(network="bag"), goal_of(1, 9, True, True))
    # No state meets this goal, so the lasso begins in the initial state.
    assert SEEN == {Verdict.VACUOUS: 1}


# -- one rule at a time ------------------------------------------------------------------------------

Steps = tuple[tuple[int, int], ...]


@frozen
class Place:
    id: Id
    at: int = durable(0)


@frozen
class Machine(Protocol):
    """Each process goes from place to place by steps of different kinds, as (from, to)."""

    nodes: int = 1
    own: Steps = ()
    #: Steps that a limit forbids.
    beyond: Steps = ()
    #: Steps that fail beyond the limit.
    broken: bool = False
    asked: Steps = ()
    back: Steps = ()
    #: For each number of answers, a step.
    answers: Steps = ()

    def initial(self, id: Id) -> Place:
        return Place(id)

    def _go(self, s: Place, steps: Steps) -> Any:
        return tuple(Outcome(evolve(s, at=after)) for before, after in steps if before == s.at)

    @timeout()
    def move(self, s: Place) -> Any:
        return self._go(s, self.own)

    @timeout(limit=lambda self, s: False)
    def leap(self, s: Place) -> Any:
        assert not self.broken
        return self._go(s, self.beyond)

    @request()
    def order(self, s: Place) -> Any:
        return self._go(s, self.asked)

    @upon(Restart)
    def restart(self, s: Place) -> Any:
        return self._go(s, self.back) or Outcome(s)

    def name(self, s: Place) -> Id:
        return s.id

    @poll(reply=name, when=lambda s: s.at == 0)
    def ask(self, s: Place, replies: dict[Id, Any]) -> Any:
        return self._go(s, tuple((0, to) for heard, to in self.answers if heard == len(replies)))


def in_place(**options: Any) -> Property:
    @recoverable(**options)
    def everybody_is_there(views: Any) -> bool:
        """All are at place 9."""
        return all(view.at == 9 for view in views)

    return everybody_is_there


HOLDS, VIOLATED, VACUOUS, UNDETERMINED = (
    Verdict.HOLDS, Verdict.VIOLATED, Verdict.VACUOUS, Verdict.UNDETERMINED
)  # fmt: skip
#: So many places that rows have to be packed anew when it comes to them.
MANY = tuple((1, place) for place in range(20, 60))
#: A machine, its fault budget, options of the property, and the expected verdict.
RULES: dict[str, tuple[Machine, Budget, dict[str, Any], Verdict]] = {
    "a cycle that may be left": (Machine(own=((0, 1), (1, 0), (1, 9))), Budget(), {}, HOLDS),
    "a cycle that may not": (Machine(own=((0, 9), (0, 1), (1, 2), (2, 1))), Budget(), {}, VIOLATED),
    "a dead end": (Machine(own=((0, 9), (0, 1))), Budget(), {}, VIOLATED),
    "a goal that is left for ever": (Machine(own=((0, 9), (9, 1))), Budget(), {}, VIOLATED),
    "no goal": (Machine(own=((0, 1), (1, 2))), Budget(), {}, VACUOUS),
    "a way beyond a bound": (
        Machine(own=((0, 9), (0, 1)), beyond=((1, 2), (2, 9))), Budget(), {}, HOLDS
    ),
    "no way beyond a bound": (
        Machine(own=((0, 9), (0, 1)), beyond=((1, 2), (2, 1))), Budget(), {}, UNDETERMINED
    ),
    "a bound that holds nothing back": (
        Machine(own=((0, 9), (0, 1)), beyond=((3, 9),)), Budget(), {}, VIOLATED
    ),
    "a model that fails beyond a bound": (
        Machine(own=((0, 9), (0, 1)), broken=True), Budget(), {}, UNDETERMINED
    ),
    "much beyond a bound": (
        Machine(2, own=((0, 9), (0, 2), (2, 1), (2, 3), (3, 2)), beyond=MANY),
        Budget(), {}, UNDETERMINED,
    ),
    "a client is no help": (
        Machine(own=((0, 9), (0, 1)), asked=((1, 9),)), Budget(requests=1), {}, VIOLATED
    ),
    "a crash is no help": (
        Machine(own=((0, 9), (0, 1)), back=((1, 9),)), Budget(crashes=1, restarts=1), {}, VIOLATED
    ),
    "a restart may help": (
        Machine(own=((0, 9),)), Budget(crashes=1, restarts=1), {"after": ["restart"]}, HOLDS
    ),
    "without it": (Machine(own=((0, 9),)), Budget(crashes=1, restarts=1), {}, VIOLATED),
    "a spent budget of restarts": (
        Machine(own=((0, 9),)), Budget(crashes=2, restarts=1), {"after": ["restart"]}, UNDETERMINED
    ),
    "all answers": (Machine(2, answers=((1, 9), (0, 9))), Budget(), {}, HOLDS),
    "a lost answer is no help": (
        Machine(2, answers=((0, 9),)), Budget(drops=2), {}, VIOLATED
    ),
    "not while cut": (
        Machine(2, answers=((1, 9),)), Budget(partitions=1), {"healed": False}, VIOLATED
    ),
    "once healed": (Machine(2, answers=((1, 9),)), Budget(partitions=1), {}, HOLDS),
    "healing may help": (
        Machine(2, answers=((1, 9),)), Budget(partitions=1), {"healed": False, "after": ["heal"]}, HOLDS
    ),
    "who is paused may come back": (
        Machine(2, answers=((1, 9),)), Budget(pauses=1), {"healed": False}, HOLDS
    ),
}  # fmt: skip


def question_of(rule: str) -> Question:
    machine, budget, options, _ = RULES[rule]
    return Question(machine, Environment(budget=budget), (in_place(**options),))


@pytest.mark.parametrize("rule", RULES)
def test_rule(rule: str) -> None:
    question = question_of(rule)
    assert_agreement(question)
    _, monitor = question.reference()
    assert monitor.verdict(question.properties[0], True) is RULES[rule][3]


def test_a_suspected_trap_names_the_bound() -> None:
    for rule, names in (
        ("no way beyond a bound", ("leap",)),
        ("a spent budget of restarts", ("restarts",)),
    ):
        _, monitor = question_of(rule).tables()
        assert monitor.recoveries["everybody_is_there"].bounds == names


def test_a_trap_is_a_proof_before_the_search_has_ended() -> None:
    endless = tuple((at, at + 1) for at in range(10, 100))
    machine = Machine(own=((0, 9), (0, 1), (0, 10), *endless))
    question = Question(machine, Environment(), (in_place(),), limits=Limits(states=20))
    assert_agreement(question)
    exploration, monitor = question.tables()
    assert not exploration.complete
    assert monitor.verdict(question.properties[0], False) is VIOLATED
    assert monitor.recoveries["everybody_is_there"].states == 1


unaided = System.fault_free_steps


def lossy(self: System, state: ClusterState, **options: bool) -> list[Move]:
    """Answers to a poll may be lost."""
    polls = [move for move in self.successors(state) if move[0].kind == "poll"]
    return unaided(self, state, **options) + polls


def faulty(self: System, state: ClusterState, **options: bool) -> list[Move]:
    """Crashes and restarts count as something that happens of itself."""
    moves = [move for move in self.successors(state) if move[0].kind in ("crash", "restart")]
    return unaided(self, state, **options) + moves


def bounded(self: System, state: ClusterState, limited: bool = True, **options: bool) -> list[Move]:
    """Bounds are kept also where they are to be ignored."""
    return unaided(self, state, **options)


@pytest.mark.release
@pytest.mark.parametrize("wrong", [lossy, faulty, bounded])
def test_a_wrong_rule_is_caught(wrong: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(System, "fault_free_steps", wrong)
    said = {}
    for rule in RULES:
        question = question_of(rule)
        said[rule] = question.reference()[1].verdict(question.properties[0], True)
    assert said != {rule: expected[3] for rule, expected in RULES.items()}


def tight(self: RowLayout, counts: Any) -> RowLayout:
    """A layout without a bit to spare, so that rows are packed anew all the time."""
    return RowLayout([(count - 1).bit_length() for count in counts])


def test_an_index_that_is_not_made_anew_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(RowLayout, "grown", tight)
    question = question_of("much beyond a bound")
    assert_agreement(question)
    monkeypatch.setattr(recovery.RecoverySearch, "_fit", lambda self: None)
    with pytest.raises(SplitbrainError, match="missing from the visited set"):
        question.tables()
