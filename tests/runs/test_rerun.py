"""A schedule, run again on its model: which outcome, which start, and where it departs."""

from random import Random

import pytest
from attrs import asdict, evolve, frozen
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    invariant,
    timeout,
    upon,
)
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.loading.registry import Model
from splitbrain.runs.recording import record, trace_of
from splitbrain.runs.rerun import Rerun, rerun
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.traces.formats.schedule import Schedule, dump, load
from splitbrain.traces.trace import Trace
from tests.support.strategies import FEW, SOME, drawn, environments
from tests.support.table_samples import Drawn, DrawnRoles, Local, few_values


@frozen
class Guess:
    number: int


@frozen
class Player:
    id: Id
    likes: int = 1
    drawn: int = 0
    heard: int = 0


@invariant()
def nobody_wins(views: tuple[Player, ...]) -> bool | str:
    """Nobody has heard the number that it likes, after having drawn another."""
    winners = [view for view in views if view.heard == view.likes and view.drawn == 3]
    return not winners or f"{winners[0].id} wins"


@frozen
class Game(Protocol):
    nodes: int = 2
    properties = (nobody_wins,)
    environment = Environment(network="fifo", budget=Budget(partitions=1))

    def initial(self, id: Id) -> tuple[Player, ...]:
        return tuple(Player(id, likes) for likes in ((1, 2) if id.number == 1 else (1,)))

    @timeout(when=lambda s: not s.drawn)
    def draw(self, s: Player) -> Outcomes:
        return tuple(Outcome(evolve(s, drawn=number)) for number in (1, 2, 3))

    @timeout(when=lambda s: s.id.number == 2 and s.drawn and not s.heard)
    def guess(self, s: Player) -> Outcomes:
        said = evolve(s, heard=9)
        return tuple(Outcome(said, [Send(Id("n", 1), Guess(number))]) for number in (1, 2))

    @upon(Guess)
    def guessed(self, s: Player, msg: Guess, src: Id) -> Outcomes:
        return Outcome(evolve(s, heard=msg.number), note=f"likes {s.likes}")

    def view(self, s: Player) -> Player:
        return s


MODEL = Model("game", Game)


@pytest.fixture(scope="module")
def trace() -> Trace:
    game = Game()
    report = check(Plan(MODEL, game, Game.environment, (nobody_wins,)))
    (result,) = report.results
    return record(report, result)


def again(trace: Trace, **changes: object) -> Rerun:
    schedule: Schedule = load(dump(trace))
    return rerun(evolve(schedule, **changes), MODEL)


def test_outcomes_and_initial_states_are_labelled_by_their_differences(trace: Trace) -> None:
    schedule = load(dump(trace))
    assert schedule.start == "n1 likes 1"
    assert {*schedule.steps} == {
        "n1 draw [drawn 3]",
        "n2 draw [drawn 1]",
        "n2 guess [→ n1 Guess(number 1)]",
        "n1 Guess ← n2 (number 1): likes 1",
    }
    found, outcome = again(trace)
    assert outcome.ok and found == trace


@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ("n1 draw [drawn 3]", "n1 draw [drawn 7]", "n1 draw [drawn 7]; possible: n1 draw [drawn "),
        ("n1 draw [drawn 3]", "n1 draw [drawn 2]", "the last state does not violate nobody_wins"),
        ("n1 draw [drawn 3]", "partition: n1", "partition: n1; possible: partition: n1 | n2"),
        ("n2 (number 1)", "n2 (number 2)", "possible: n1 Guess ← n2 (number 1)"),
        ("Guess(number 1)", "Guess(number 7)", "not possible: n2 guess"),
    ],
)
def test_it_departs_at_the_first_step_that_is_not_possible(
    trace: Trace, old: str, new: str, why: str
) -> None:
    steps = load(dump(trace)).steps
    changed = tuple(step.replace(old, new) for step in steps)
    found, outcome = again(trace, steps=changed)
    assert why in outcome.why
    first = [*map(str.__eq__, steps, changed)].index(False) + 1
    assert outcome.departs == (len(steps) if "does not violate" in why else first)
    # The remaining part of the run claims nothing.
    assert found is not None and (found.reason, found.culprits) == ("", ())


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (": likes 1", ": other words (a: b) [sic]"),
        (": likes 1", ""),
        ("n1 draw", "n1 draw [a label]: a note"),
        (" [drawn 3]", ""),
        ("Guess(number 1)", "Guess"),
        (" (number 1)", ""),
    ],
)
def test_annotations_and_later_fields_do_not_matter(trace, old, new):
    steps = load(dump(trace)).steps
    changed = tuple(step.replace(old, new) for step in steps)
    assert changed != steps and again(trace, steps=changed, start="").trace == trace


def test_another_start_another_claim_and_another_model_depart(trace: Trace) -> None:
    found, outcome = again(trace, start="n1 likes 3")
    assert (found, outcome.departs) == (None, 0)
    assert outcome.why.startswith("the system does not start with n1 likes 3; possible: n1 likes ")
    assert "the last step" not in again(trace, start="n1 likes 2").outcome.why
    assert again(trace, reason="n2 wins").trace == trace
    assert "has no parameter or setting 'colour'" in again(trace, knobs={"colour": 1}).outcome.why


def test_settings_missing_from_a_schedule_are_reported_except_budgets_of_0(trace: Trace) -> None:
    assert again(trace).outcome.assumed == ()
    cut = {"steps": ("partition: n1 | n2",)}
    assert again(trace, **cut).outcome.why == "the last state does not violate nobody_wins"
    assert "not possible" in again(trace, world={"network": "fifo"}, **cut).outcome.why
    assert again(trace, knobs={}, world={"network": "fifo"}).outcome.assumed == (
        "nodes",
        "timing",
        "detector",
        "storage",
    )


@frozen
class Known(Drawn):
    """A protocol drawn at random, with a property that a trace can name."""

    properties = (few_values,)


@frozen
class KnownRoles(DrawnRoles):
    """Such a protocol, with processes of two kinds."""

    properties = (few_values,)


def written_and_run(
    cls: type[Protocol], protocol: Protocol, world: Environment, run: Run
) -> tuple[Trace, Rerun]:
    """The trace of a run, and what its text leads to."""
    model = Model("drawn", cls)
    plan = Plan(model, protocol, world, (few_values,))
    trace = trace_of(plan, System(protocol, world, few_values.folds), few_values, "", run)
    return trace, rerun(load(dump(trace)), model)


@pytest.mark.release
@settings(SOME, max_examples=2 * FEW)
@given(drawn(), environments(), st.randoms(use_true_random=False))
def test_any_run_is_found_again_by_its_lines(
    drawn: Drawn, world: Environment, dice: Random
) -> None:
    cls = KnownRoles if isinstance(drawn, DrawnRoles) else Known
    protocol = cls(**asdict(drawn))
    system = System(protocol, world, few_values.folds)
    run = [(None, dice.choice([*system.initial_states()]))]
    while len(run) < 12 and (moves := [*system.successors(run[-1][1])]):
        run.append(dice.choice(moves))
    trace, (found, outcome) = written_and_run(cls, protocol, world, tuple(run))
    assert found is not None and found.steps == trace.steps, outcome.why


@frozen
class Note:
    about: tuple[()] | None
    number: int = 1


@frozen
class Alike(Known):
    """Sends two messages that are written alike."""

    @timeout(when=lambda s: s.value == 0)
    def wake(self, s: Local) -> Outcomes:
        other = Id("n", 3 - s.id.number)
        return Outcome(evolve(s, value=1), [Send(other, Note(None)), Send(other, Note(()))])

    @upon(Note)
    def note(self, s: Local, msg: Note, src: Id) -> Outcomes:
        return Outcome(evolve(s, value=2))


@pytest.mark.release
def test_losses_of_messages_that_are_written_alike_are_told_apart() -> None:
    protocol, world = Alike(nodes=2, seed=1, parts=0), Environment(budget=Budget(drops=1))
    system = System(protocol, world, few_values.folds)
    (start,) = ((None, state) for state in system.initial_states())
    woken = next(move for move in system.successors(start[1]) if move[0].name == "wake")
    lost = [move for move in system.successors(woken[1]) if move[0].kind == "drop"]
    assert len(lost) == 2
    for move in lost:
        trace, again = written_and_run(Alike, protocol, world, (start, woken, move))
        assert again.trace is not None and again.trace.steps == trace.steps
