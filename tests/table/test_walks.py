"""Random walks: both engines take the same ones, count the same and find the same."""

from itertools import pairwise
from time import monotonic
from typing import Any, get_args

import attrs
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from benchmarks.models.raft_election import RaftElection
from benchmarks.models.two_phase import TwoPhase
from splitbrain import Environment
from splitbrain.catalogue.catalogue import plan_of_bug, read
from splitbrain.errors import SplitbrainError, UsageError
from splitbrain.loading.registry import installed
from splitbrain.search.api import Counts, Exploration, Limits
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import Until
from splitbrain.search.splitmix import Draws
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import Property, invariant, step
from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.kernels import evaluate as looking
from splitbrain.table.kernels import random_walks as w
from splitbrain.table.search import random_walks as walking
from splitbrain.table.search.base import run_search
from tests.support.clock import Clock
from tests.support.strategies import PROPERTIES, UNTIL, drawn, environments
from tests.support.table_arrays import array_of, clear_local_words, table_of
from tests.support.table_samples import Question, assert_agreement, expected, told
from tests.support.table_searches import begun, run_before
from tests.support.toys import Brittle

RAFT = RaftElection(nodes=3, max_term=2)
BROKEN = RaftElection(nodes=3, max_term=2, broken=True)


def walks(model: Any, many: int = 50, **more: Any) -> Question:
    limits = more.pop("limits", Limits(walks=many))
    return Question(model, model.environment, model.promises(), "random", limits, **more)


@pytest.mark.release
@pytest.mark.parametrize("model", [RAFT, BROKEN, TwoPhase(nodes=4, broken=True)], ids=str)
@pytest.mark.parametrize("symmetry", [False, True])
@pytest.mark.parametrize("until", get_args(Until))
def test_protocols_of_the_peers(model: Any, symmetry: bool, until: Until) -> None:
    for seed in (-1, 2**64 + 5):
        assert_agreement(walks(model, 15, symmetry=symmetry, until=until, seed=seed))


@step()
def nothing_changes(before: Any, after: Any) -> bool | str:
    """The views never change."""
    return "something changes"


@invariant()
def nothing_is_sent(messages: Any) -> bool | str:
    """No message is ever on its way."""
    return not messages


@pytest.mark.parametrize("prop", [nothing_changes, nothing_is_sent], ids=lambda prop: prop.name)
def test_a_property_that_takes_no_views_of_states_is_enough(prop: Property) -> None:
    question = attrs.evolve(walks(RAFT, 5), properties=(prop,))
    for until in get_args(Until):
        assert_agreement(attrs.evolve(question, until=until))
    assert question.tables()[0].runs.keys() == {prop.name}


#: The first bug of each model; the others differ from it in a rule.
BUGS = [
    pytest.param(model, bug, marks=[] if number else [pytest.mark.release])
    for model in installed()
    for number, bug in enumerate(read(model).bugs)
]


@pytest.mark.soak
@pytest.mark.parametrize("control", [False, True])
@pytest.mark.parametrize(("model", "bug"), BUGS, ids=lambda x: x.name)
def test_bugs_of_the_catalogues(model: Any, bug: Any, control: bool) -> None:
    plan = plan_of_bug(model, bug, control=control)
    question = Question(
        plan.protocol,
        plan.environment,
        plan.properties,
        "random",
        Limits(walks=8, depth=30),
        plan.request.symmetry,
    )
    assert_agreement(question)
    assert_agreement(attrs.evolve(question, seed=1, until="explored"))


SOME = settings(max_examples=40)


@pytest.mark.release
@SOME
@given(
    drawn(),
    environments(),
    PROPERTIES,
    st.builds(
        Limits,
        states=st.sampled_from((None, None, 40)),
        depth=st.sampled_from((None, 0, 1, 6)),
        walks=st.integers(1, 12),
    ),
    st.booleans(),
    UNTIL,
    st.integers(0, 2**64),
)
def test_protocols_drawn_at_random(
    protocol: Any,
    environment: Any,
    properties: Any,
    limits: Limits,
    symmetry: bool,
    until: Until,
    seed: int,
) -> None:
    assert_agreement(
        Question(protocol, environment, properties, "random", limits, symmetry, until, seed)
    )


def test_enough_walks_meet_every_state() -> None:
    """123, and each handler fires, as in a complete search; then there is nothing new."""
    model = RaftElection(nodes=3, max_term=1)
    scope = Question(model, model.environment, ()).tables()[0].counts
    found = walks(model, 20_000).tables()[0].counts
    assert found.distinct == scope.distinct == 123
    assert found.coverage.keys() == scope.coverage.keys()


@pytest.mark.release
def test_more_states_than_the_arrays_begin_with() -> None:
    question = walks(RaftElection(nodes=4, max_term=2), 200, capacities=Capacities(places=256))
    assert assert_agreement(question)["distinct"] > 1000


@pytest.mark.release
def test_many_messages_at_once_outgrow_every_first_size() -> None:
    assert_agreement(walks(RaftElection(nodes=6, max_term=2), 40))


def answered(question: Question) -> tuple[Exploration, Monitor, System]:
    workspace = (search := begun(question)).workspace
    return run_search(search), workspace.monitor, workspace.system


@pytest.mark.release
@pytest.mark.parametrize("symmetry", [False, True])
def test_a_run_is_the_walk_that_the_seed_says(symmetry: bool) -> None:
    """The trace is a real run of the system, and each step is the successor that was drawn."""
    question = walks(BROKEN, 400, symmetry=symmetry, until="explored", seed=9)
    exploration, _, system = answered(question)
    run = exploration.runs["election_safety"]
    assert run[0][0] is None and run[0][1] in system.initial_states()
    moves = [system.successors(before) for (_, before), _ in pairwise(run)]
    assert all(step in found for step, found in zip(run[1:], moves, strict=True))

    def taken(walk: int) -> list[int]:
        draws = Draws(9, walk)
        draws.below(len(list(system.initial_states())))
        return [draws.below(len(found)) for found in moves]

    chosen = [found.index(step) for step, found in zip(run[1:], moves, strict=True)]
    assert chosen in [taken(walk) for walk in range(400)]


@pytest.mark.release
def test_a_walk_does_not_depend_on_how_many_there_are_nor_how_long_others_were() -> None:
    """The first violation of few walks is that of many."""
    few = walks(BROKEN, 100, seed=2, until="explored").tables()[0].runs
    many = walks(BROKEN, 1000, seed=2, until="explored").tables()[0].runs
    assert few and few == {name: many[name] for name in few}


@pytest.mark.release
def test_views_are_counted_per_process() -> None:
    """Of 3 processes, each follows or leads in terms 0, 1 and 2, and nobody leads in term 0."""
    system = System(RAFT, RAFT.environment)
    shown = {pair for state in every(system) for pair in enumerate(system.views(state))}
    exploration = walks(RAFT, 3000).tables()[0]
    assert exploration.counts.views == len(shown) == 15
    assert 1 < exploration.counts.last_view < 3000
    again = walks(RAFT, exploration.counts.last_view).tables()[0].counts
    before = walks(RAFT, exploration.counts.last_view - 1).tables()[0].counts
    assert (again.views, before.views < 15) == (15, True)


def every(system: System) -> list[Any]:
    found = dict.fromkeys(system.initial_states())
    waiting = list(found)
    while waiting:
        for _, after in system.successors(waiting.pop()):
            if after not in found:
                found[after] = None
                waiting.append(after)
    return list(found)


def test_limits_of_time_and_memory(monkeypatch) -> None:
    Clock(monkeypatch, step=0.01)
    endless = walks(RAFT, 10**9, limits=Limits(walks=10**9, seconds=0.2))
    exploration = endless.tables()[0]
    assert exploration.stopped == StopReason("time", 0.2) and 0.2 <= exploration.seconds < 20
    tight = walks(RAFT, 10**9, limits=Limits(walks=10**9, memory=1)).tables()[0]
    assert tight.stopped == StopReason("memory", 1) and not tight.complete


def test_seconds_spent_before_count() -> None:
    endless = walks(RAFT, limits=Limits(walks=10**9, seconds=100))
    assert run_search(
        begun(endless, watchdog=Watchdog(100, begun=monotonic() - 100))
    ).stopped == StopReason("time", 100)


def test_an_interrupt_keeps_the_results(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(walking, "TIMES", 5_000)
    search = begun(walks(BROKEN, 10**9, until="explored", seed=3))

    def stop() -> None:
        if search.workspace.workers[0].status.flat[w.TRANSITIONS] > 1000:
            raise KeyboardInterrupt

    run_before(search.workspace.clock, "stop_reason", stop)
    exploration = run_search(search)
    assert exploration.interrupted and exploration.runs
    assert exploration.counts.transitions > 1000


def test_progress_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(walking, "TIMES", 1000)
    monkeypatch.setattr("splitbrain.table.search.clock.REPORT_INTERVAL_SECONDS", 0.0)
    seen = []

    def report(counts: Counts) -> None:
        seen.append((counts.phase, counts.walks, counts.transitions))

    search = begun(walks(RAFT, 1000), progress=report)
    exploration = run_search(search)
    assert {phase for phase, _, _ in seen} == {"searching", "filling tables"}
    assert len(seen) > 10 and seen == sorted(seen, key=lambda told: told[1:])
    assert exploration.counts.phase == "searching"


def test_a_model_fails_where_a_walk_comes_to_it() -> None:
    model = Brittle(nodes=2)
    for depth in (5, 30):
        limits = Limits(walks=20, depth=depth)
        asked = Question(model, Environment(), (), "random", limits)
        if depth == 5:
            assert_agreement(asked)
            continue
        failure = asked.tables()[0].failure
        assert failure and "no further" in failure.message
        assert failure == asked.reference()[0].failure


def many_properties(many: int) -> tuple[Property, ...]:
    def never(views: Any) -> bool:
        """Nothing is promised."""
        return True

    return tuple(attrs.evolve(invariant()(never), name=f"never_{n}") for n in range(many))


def test_thirty_properties_at_once_are_the_most() -> None:
    assert_agreement(attrs.evolve(walks(RAFT, 5), properties=many_properties(30)))
    with pytest.raises(UsageError, match="at most 30 properties at once"):
        attrs.evolve(walks(RAFT, 5), properties=many_properties(31)).tables()


# -- faults put in on purpose ------------------------------------------------------------------------


def spoilt(question: Question, spoil: Any, monkeypatch: Any) -> dict[str, Any] | None:
    """The table engine's result if its data are corrupted at each pause of the kernel; None
    if it notices."""
    monkeypatch.setattr(walking, "TIMES", 100)

    search = begun(question)
    run_before(search.workspace.clock, "stop_reason", lambda: spoil(search))
    try:
        return told((run_search(search), search.workspace.monitor))
    except SplitbrainError:
        return None


def nothing(search: Any) -> None:
    pass


def forgotten_states(search: Any) -> None:
    """Some states are no longer in the visited set."""
    slots = search.workspace.store.slots
    array_of(slots)[: len(slots) // 8] = 0


def wrong_entry(search: Any) -> None:
    """Give every delivery the effect of another one."""
    table = table_of(search.workspace.tables.storage.arena, "deliveries")
    known = table[table > 0]
    if len(set(known)) > 1:
        table[table > 0] = known[0]


def forgotten_timeout(search: Any) -> None:
    table_of(search.workspace.tables.storage.arena, "timers")[0, 0, 0, :] = 0


def lost_draw(search: Any) -> None:
    search.record().draws.flat[1] += 1


def other_successor(search: Any) -> None:
    """The walk goes on from an initial state."""
    walk = search.record()
    walk.here.set_row(0, walk.starts.row(0))


def forgotten_views(search: Any) -> None:
    array_of(search.record().shown)[:] = 0


FAULTS = [
    forgotten_states,
    wrong_entry,
    forgotten_timeout,
    lost_draw,
    other_successor,
    forgotten_views,
]


@pytest.mark.release
@pytest.mark.parametrize("spoil", [nothing, *FAULTS])
def test_faults_are_caught(spoil: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    question = walks(BROKEN, 300, until="explored")
    same = spoilt(question, spoil, monkeypatch) == expected(question)
    assert same == (spoil is nothing)


def test_result_bits_that_hide_a_violation_are_caught() -> None:
    question = walks(BROKEN, 300)
    search = begun(question)

    clear_local_words(search)
    assert told((run_search(search), search.workspace.monitor)) != expected(question)


@pytest.mark.release
def test_a_stale_rename_table_is_caught(monkeypatch: pytest.MonkeyPatch) -> None:
    def stale(search: Any) -> None:
        table = table_of(search.workspace.tables.storage.arena, "local_images")
        ops = array_of(search.workspace.tables.storage.lists.block)
        ops[table[0, 1] + 3 :][:3] = ops[table[0, 2] + 3 :][:3]

    question = walks(RAFT, 300, symmetry=True)
    assert spoilt(question, nothing, monkeypatch) == expected(question)
    assert spoilt(question, stale, monkeypatch) != expected(question)


WALK = w.walk


def claimed(kind: int, *args: Any) -> int:
    """The kernel, which claims this where it should pause."""
    answer = int(WALK(*args))
    return kind if answer == w.PAUSED else answer


def test_a_hit_that_the_monitor_does_not_confirm_is_an_internal_error(monkeypatch: Any) -> None:
    """The kernel reports a step or a state as a violation, although it is not one."""
    for kind in (looking.DECIDES, looking.BREAKS):
        monkeypatch.setattr(walking, "TIMES", 20)
        search = begun(walks(RAFT, 500))
        with monkeypatch.context() as patch:
            patch.setattr(w, "walk", lambda *args, kind=kind: claimed(kind, *args))
            with pytest.raises(SplitbrainError, match="disagree"):
                run_search(search)
