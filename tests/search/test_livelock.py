"""Livelocks: both engines agree with each other, and with networkx on the same graph."""

import json
from pathlib import Path
from typing import Any
from zlib import crc32

import networkx as nx
import pytest
from attrs import evolve, frozen
from hypothesis import strategies as st

from splitbrain import Budget, Environment, Id, Outcome, Protocol, check, timeout, to, upon
from splitbrain.search.api import Limits
from splitbrain.search.livelock import Livelock
from splitbrain.semantics.system import System
from splitbrain.spec.properties import at_rest
from splitbrain.table.search import expansion
from tests.support.cli_samples import Command
from tests.support.strategies import NUMBERS, drawn_from, environments
from tests.support.table_samples import Question, assert_agreement
from tests.tiers.markers import iterations


@at_rest()
def rests(views: Any) -> bool:
    """Says nothing against any rest."""
    return True


def trapped(system: System) -> int:
    """How many states are trapped: by the rule itself, on the whole graph."""
    graph: nx.DiGraph[Any] = nx.DiGraph()
    waiting = list(system.initial_states())
    for state in waiting:
        if state in graph and graph.nodes[state]:
            continue
        world = state.world
        free = bool(world.blocked or world.paused) or system.at_rest(state)
        for id, local in zip(system.ids, state.locals, strict=True):
            for handler in system.model_cache.table:
                if (
                    handler.limit
                    and id not in world.down
                    and system.model_cache.guard(handler, local)
                ):
                    free |= not handler.limit(system.protocol, local)
        graph.add_node(state, free=free)
        for _, after in system.successors(state):
            waiting.append(after)
            if after.world == world:
                graph.add_edge(state, after)
    reached = {state for state, free in graph.nodes(data="free") if free}
    for state in tuple(reached):
        reached |= nx.ancestors(graph, state)
    return len(graph) - len(reached)


@frozen
class Walker:
    id: Id
    value: int = 0
    letters: int = 1


@frozen
class Letter:
    value: int


@frozen
class Wander(Protocol):
    """Each process goes from value to value as the seed says, round and round or until it stops."""

    nodes: int = 2
    seed: int = 0

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    def initial(self, id: Id) -> Walker:
        return Walker(id)

    def _next(self, what: str, value: int) -> int:
        """A value from 0 to 4, or one below 0 where nothing happens."""
        return crc32(repr((self.seed, what, value)).encode()) % (5 + self.seed % 4) - self.seed % 4

    def _go(self, s: Walker, what: str) -> Any:
        value = self._next(what, s.value)
        return Outcome(evolve(s, value=value)) if value >= 0 else ()

    @timeout()
    def walk(self, s: Walker) -> Any:
        return self._go(s, "walk")

    @timeout(when=lambda s: s.value > 2, limit=lambda self, s: self.seed % 3 == 0)
    def leap(self, s: Walker) -> Any:
        return self._go(s, "leap")

    @timeout(when=lambda s: s.letters > 0)
    def write(self, s: Walker) -> Any:
        if self._next("write", s.value) < 0:
            return ()
        return Outcome(evolve(s, letters=0), to(self.others(s), Letter(s.value)))

    @upon(Letter)
    def letter(self, s: Walker, msg: Letter, src: Id) -> Any:
        return self._go(s, f"letter {msg.value}") or Outcome(s)


def compare(model: Any, environment: Any, workers: int, symmetry: bool) -> None:
    question = Question(
        model, environment, (rests,), limits=Limits(states=600), workers=workers,
        symmetry=symmetry, livelocks=True,
    )  # fmt: skip
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(expansion, "LEAST", 1 if workers > 1 else 64)
        assert_agreement(question)
    exploration, _ = question.reference()
    if not exploration.complete:
        return
    found, system = exploration.livelock, System(model, environment)
    if not isinstance(found, Livelock):
        assert not trapped(system)
        return
    if not symmetry:
        assert found.states == trapped(system)
    # The cycle is closed, and has only spontaneous steps.
    run, loop = found.lasso.run, found.lasso.loop
    assert loop is not None
    state = run[loop][1]
    assert run[-1][1] == state
    for action, after in run[loop + 1 :]:
        assert (action, after) in system.fault_free_steps(state)
        state = after


@pytest.mark.release
@pytest.mark.parametrize("many", iterations(30, soak=300))
def test_both_engines_find_the_existing_livelocks(many: int) -> None:
    models = st.builds(Wander, seed=NUMBERS)
    drawn_from(many, compare, models, environments(), st.integers(1, 2), st.booleans())


def expected_verdict(model, environment, is_true):
    """By the components that no run leaves; None if the model has a bound or too many states."""
    system = System(model, environment)
    graph = nx.DiGraph()
    waiting = list(system.initial_states())
    seen = set(waiting)
    for state in waiting:
        graph.add_node(state)
        if len(seen) > 600 or system.is_blocked_by_limit(state):
            return None
        for _, after in system.successors(state):
            if after.world == state.world:
                graph.add_edge(state, after)
            if after not in seen:
                seen.add(after)
                waiting.append(after)
    ends = [*nx.attracting_components(graph)]
    values = [{is_true(state.locals) for state in end} for end in ends]
    if {False} in values:
        return "violated"
    if all(len(end) > 1 for end in ends) or not graph.edges:
        return "vacuous"
    return "undetermined" if {False, True} in values else "holds"


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_a_property_holds_only_if_it_is_true_wherever_a_run_can_end(engine) -> None:
    def is_not_two(views):
        return views[0].value != 2

    class Judged(Wander):
        properties = (at_rest(is_not_two),)

    environment = Environment(budget=Budget(partitions=1))
    verdicts = set()
    for seed in range(0, 360, 3):
        model = Judged(seed=seed)
        if expected := expected_verdict(model, environment, is_not_two):
            assert check(model, partitions=1, engine=engine).verdict == expected, seed
            verdicts.add(expected)
    assert verdicts == {"violated", "vacuous", "undetermined", "holds"}


def test_a_bound_is_no_livelock() -> None:
    """A process that only a limit blocks might have become quiescent beyond it."""

    @frozen
    class Bounded(Protocol):
        most: int = 1

        def initial(self, id: Id) -> Walker:
            return Walker(id)

        @timeout(when=lambda s: s.value < 3, limit=lambda self, s: s.value < self.most)
        def rise(self, s: Walker) -> Any:
            return Outcome(evolve(s, value=s.value + 1))

        @timeout(when=lambda s: s.value < 3)
        def flicker(self, s: Walker) -> Any:
            return Outcome(evolve(s, letters=1 - s.letters))

    for most, found in ((3, None), (1, None)):
        question = Question(Bounded(nodes=1, most=most), Environment(), (rests,), livelocks=True)
        assert_agreement(question)
        assert question.tables()[0].livelock is found


LAMP = """\
from attrs import evolve, frozen
from splitbrain import Environment, Id, Outcome, Protocol, timeout
from splitbrain.spec.properties import at_rest

@frozen
class Lamp:
    id: Id
    light: str = "off"

@at_rest()
def quiet(views):
    \'\'\'Nothing is asked.\'\'\'
    return True

NEXT = {"off": ("on", "red"), "red": ("green",), "green": ("red",)}

@frozen
class Lamps(Protocol):
    nodes: int = 1
    properties = (quiet,)
    def initial(self, id):
        return Lamp(id)
    @timeout(when=lambda s: s.light in NEXT)
    def switch(self, s):
        return tuple(Outcome(evolve(s, light=light)) for light in NEXT[s.light])
"""


def test_the_command_shows_the_way_in_and_the_cycle(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """One lamp may rest; of two, both must."""
    command, model = Command(capsys), tmp_path / "lamps.py"
    model.write_text(LAMP)
    assert command("check", f"{model}:Lamps") == 0
    assert "from 2 states no execution becomes quiescent" in command.out
    assert "steps 2 to 3 repeat forever" in command.out
    assert command("check", f"{model}:Lamps", "--nodes", "2", "--json") == 0
    assert json.loads(command.out)["livelock"] == {
        "states": 12, "run": 1, "cycle": 2, "unsought": None, "trace": None, "itf": None,
        "outline": None,
    }  # fmt: skip
    # It is drawn, although nothing is violated, and the picture goes once there is none.
    picture = tmp_path / "x.svg"
    assert command("check", f"{model}:Lamps", "--out", picture) == 0
    assert "possible livelock" in command.out and 'class="loop"' in picture.read_text()
    beside = tmp_path / "x.coming-to-rest.svg"
    beside.write_text(picture.read_text())
    model.write_text(LAMP.replace('("on", "red")', '("on",)'))
    assert command("check", f"{model}:Lamps", "--out", picture) == 0
    assert "livelock" not in command.out and not picture.exists() and not beside.exists()
    # Where no run may rest at all, the property is vacuous.
    model.write_text(LAMP.replace('("on", "red")', '("red",)'))
    assert command("check", f"{model}:Lamps") == 21
    assert "no execution becomes quiescent" in command.out and "from 3 states" in command.out
