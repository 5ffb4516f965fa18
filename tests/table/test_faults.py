"""Faults put into the table engine on purpose: the comparison with the reference catches each."""

from typing import Any

import pytest
from attrs import evolve, frozen

from benchmarks.models.raft_election import RaftElection
from splitbrain import Environment, Outcome, invariant, timeout
from splitbrain.errors import SplitbrainError
from splitbrain.search.api import Limits
from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.native.buffer import Block
from splitbrain.table.search import expansion
from splitbrain.table.search.bfs import TableBreadthFirst
from tests.support.table_arrays import array_of, clear_local_words, table_of
from tests.support.table_samples import Question, expected, told
from tests.support.table_searches import engine_with, run_after, run_before
from tests.support.toys import Brittle, Tally

MODEL = RaftElection(nodes=3, max_term=2)
PLAIN = Question(MODEL, MODEL.environment, MODEL.promises())
SYMMETRIC = Question(MODEL, MODEL.environment, MODEL.promises(), symmetry=True)


def spoilt(
    question: Question, spoil: Any, change: Any = lambda search: None
) -> dict[str, Any] | None:
    """The table engine's result if its data are corrupted after a hundred states; None if it notices.
    change: something else that is done to the search before it runs."""
    done = False

    def prepare(search: TableBreadthFirst) -> None:
        def once() -> None:
            nonlocal done
            if not done and search.workspace.store.size > 100:
                done = True
                spoil(search)

        change(search)
        run_after(search.expansion, "prepare", once)

    engine = engine_with(question, prepare)
    try:
        return told((engine.explore(), engine.monitor))
    except SplitbrainError, StopIteration:
        return None


def nothing(search: TableBreadthFirst) -> None:
    pass


def wrong_entry(search: TableBreadthFirst) -> None:
    """A message has the effect of another."""
    table = table_of(search.workspace.tables.storage.arena, "deliveries")
    known = [tuple(at) for at in zip(*(table > 0).nonzero(), strict=True)]
    # Not the first: of 36 entries it is one of two that change nothing in the rest of this search.
    wrong = known[len(known) // 2]
    table[wrong] = table[next(at for at in known if table[at] != table[wrong])]


def forgotten_timeout(search: TableBreadthFirst) -> None:
    table = table_of(search.workspace.tables.storage.arena, "timed")
    table[0, 0] = 0


def lost_state(search: TableBreadthFirst) -> None:
    """The next state is never expanded."""
    search.head += 1


def dropped_inserts(search: TableBreadthFirst) -> None:
    """Half of the states are not in the visited set."""
    slots = search.workspace.store.slots
    array_of(slots)[: len(slots) // 2] = 0


def forgotten_violation(search: TableBreadthFirst) -> None:
    """Every property is said to hold wherever it has been asked."""
    memo = array_of(search.workspace.tables.storage.combinations.block)
    memo[memo[:, 0] >> 60 == 2, 1] = 0


def stale_rename(search: TableBreadthFirst) -> None:
    """Every known local state of one process gets the images of the first."""
    table = table_of(search.workspace.tables.storage.arena, "local_images")
    ops = array_of(search.workspace.tables.storage.lists.block)
    for begin in table[0][table[0] >= 0]:
        ops[begin + 3 :][:3] = ops[table[0, 0] + 3 :][:3]


@pytest.mark.parametrize("question", [PLAIN, SYMMETRIC], ids=["plain", "symmetric"])
def test_unspoilt_it_agrees(question: Question) -> None:
    assert spoilt(question, nothing) == expected(question)


@pytest.mark.release
@pytest.mark.parametrize("room", [1, 2, 7])
@pytest.mark.parametrize("question", [PLAIN, SYMMETRIC], ids=["plain", "symmetric"])
def test_it_agrees_where_few_needs_can_be_noted(question: Question, room: int) -> None:
    def narrow(search: TableBreadthFirst) -> None:
        for worker in search.workspace.workers:
            worker.scratch = worker.scratch.replace(misses=Block("int64", room, 5))

    assert spoilt(question, nothing, narrow) == expected(question)


@pytest.mark.release
def test_pending_table_entries_are_written_before_results_take_effect(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Also where a chunk ends because the successors have no room."""
    full = 0

    def watch(search: TableBreadthFirst) -> None:
        def count() -> None:
            nonlocal full
            full += 1

        def all_is_written() -> None:
            assert not search.workspace.tables.pending

        run_before(search.expansion, "expand", all_is_written)
        run_before(search.expansion, "insert", all_is_written)
        for worker in search.workspace.workers:
            run_before(worker, "grow", count)

    monkeypatch.setattr(expansion, "LEAST", 2)
    # Buffers of the usual size would never overflow here.
    monkeypatch.setattr(expansion.ChunkExpansion, "_room_per_state", 1.0)
    question = evolve(PLAIN, workers=2, capacities=Capacities(chunk=2))
    for _ in range(10):
        assert spoilt(question, nothing, watch) == expected(question)
    assert full


@pytest.mark.release
@pytest.mark.parametrize("spoil", [wrong_entry, forgotten_timeout, lost_state, dropped_inserts])
def test_faults_are_caught(spoil: Any) -> None:
    assert spoilt(PLAIN, spoil) != expected(PLAIN)


def test_a_stale_rename_table_is_caught() -> None:
    assert spoilt(SYMMETRIC, stale_rename) != expected(SYMMETRIC)


@pytest.mark.release
@pytest.mark.parametrize("local", [False, True])
def test_result_bits_that_hide_a_violation_are_caught(local) -> None:
    model = RaftElection(nodes=3, max_term=1, broken=True)
    safety = model.promises()[0]
    question = Question(
        model, model.environment, (safety if local else invariant()(safety.function),)
    )

    def forget(search: TableBreadthFirst) -> None:
        run_after(search.workspace.misses, "flush", lambda: forgotten_violation(search))

    assert told(question.tables()) == expected(question)
    engine = engine_with(question, clear_local_words if local else forget)
    assert told((engine.explore(), engine.monitor)) != expected(question)


@pytest.mark.parametrize("states", [15, 35])
def test_a_model_fails_only_where_the_search_comes_to_it(states: int) -> None:
    """Entries that are filled ahead of the search do not raise: of 36 states with 2 processes, the
    21st in order of depth is the first that counts beyond 5."""
    question = Question(Brittle(nodes=2), Environment(), (), limits=Limits(states=states))
    if states < 21:
        assert told(question.tables()) == expected(question)
        return
    for search in (question.tables, question.reference):
        failure = search()[0].failure
        assert failure and "no further" in failure.message and len(failure.run) == 7


@frozen
class Shy(Brittle):
    """Counts to 20; a process that has counted to 99 can show nothing."""

    @timeout(limit=lambda self, s: s.count < 20)
    def count(self, s: Any) -> Outcome:
        return Outcome(evolve(s, count=s.count + 1))

    def view(self, s: Any) -> Any:
        if s.count == 99:
            raise ValueError("too far")
        return s


def test_views_are_asked_ahead_but_fail_only_where_the_search_comes_to_them() -> None:
    met: list[int] = []

    @invariant()
    def fair(views: Any) -> bool:
        """Says nothing."""
        return True

    def number(search: TableBreadthFirst) -> None:
        """Local states that no state of the search has, and of which one can show nothing."""
        workspace = search.workspace
        for count in (98, 99):
            local = workspace.system.model_cache.value(Tally(workspace.system.ids[0], count))
            met.append(workspace.tables.interners.locals[0](local))
        workspace.tables.fit_axes()
        workspace.tables.set_layout(workspace.tables.layout)

    def look(search: TableBreadthFirst) -> None:
        arena = search.workspace.tables.storage.arena
        run_after(
            search,
            "update_counts",
            lambda: met.extend(arena.get("views", 0, 0, at) for at in met[:2]),
        )

    question = Question(Shy(nodes=2), Environment(), (fair,))
    assert spoilt(question, number, look) == expected(question)
    assert met[2] >= 0 and met[3] < 0
