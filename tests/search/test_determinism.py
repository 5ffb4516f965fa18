"""A model that is not deterministic is found out, whatever part of it, in every run of many."""

import gc
import logging
import random
import re
import time
from datetime import datetime
from itertools import count, pairwise
from random import Random
from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Cluster, Id, Outcome, Outcomes, Protocol, Send, durable, poll, timeout, upon
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError
from splitbrain.loading.registry import Model
from splitbrain.search.api import Limits
from splitbrain.search.determinism import walk_again
from splitbrain.semantics.calls.memoised_call import MemoisedCall
from splitbrain.spec.properties import Property, history, invariant
from tests.support.toys import N1, Note, world

#: How often each model is checked: it must be found out every time.
TIMES = 10


@frozen
class Local:
    id: Id
    x: int = 0
    heard: frozenset[Id] = frozenset()
    kept: int = durable(0)


@frozen
class Steady(Protocol):
    """Each process counts to 2, tells the others, and asks them once; each part can be replaced."""

    nodes: int = 3

    def initial(self, id: Id) -> Any:
        return Local(id)

    def count(self, s: Local) -> int:
        return s.x + 1

    def may(self, s: Local) -> bool:
        return True

    @timeout(when=lambda s: s.x < 2)
    def tick(self, s: Local) -> Outcomes:
        return Outcome(evolve(s, x=self.count(s)), [Send(N1, Note(0))] if s.id != N1 else ())

    @upon(Note)
    def note(self, s: Local, msg: Note, src: Id) -> Outcomes:
        return Outcome(evolve(s, heard=s.heard | {src}))

    def reply(self, s: Local) -> int:
        return 1

    @poll(reply=reply, when=lambda s: s.id == N1 and not s.kept)
    def ask(self, s: Local, replies: dict[Id, int]) -> Outcomes:
        return Outcome(evolve(s, kept=sum(replies.values())))


@invariant()
def fine(views: Any) -> bool:
    """All is well."""
    return True


def said(
    protocol: Protocol, *properties: Property, engine: Any = "reference", states: int = 100
) -> str:
    """The error with which a check ends; "" if it accepts the model."""
    plan = Plan(Model("m", type(protocol)), protocol, world(), properties or (fine,))
    try:
        check(plan.searched(engine=engine, limits=Limits(states=states)))
    except ModelError as error:
        return str(error)
    return ""


@pytest.mark.parametrize("engine", ["reference", "table"])
def test_a_steady_model_is_left_alone(engine: Any) -> None:
    assert said(Steady(), engine=engine, states=10_000) == ""


COIN = Random(7)
NUMBERS = count()


def coin() -> int:
    """1 or 2, by chance."""
    return COIN.randint(1, 2)


@frozen
class Counting(Steady):
    def count(self, s: Local) -> int:
        return min(s.x + coin(), 2)


@frozen
class Clock(Steady):
    def count(self, s: Local) -> int:
        return 1 + time.perf_counter_ns() // 1000 % 2


@frozen
class Identity(Steady):
    def count(self, s: Local) -> int:
        return 1 + (s.id is not N1 and id(s) // 64 % 2)


@frozen
class Starting(Steady):
    def initial(self, id: Id) -> Any:
        return Local(id, x=coin())


@frozen
class Guarded(Steady):
    @timeout(when=lambda s: s.x < 2 and coin() == 1)
    def tick(self, s: Local) -> Outcomes:
        return Outcome(evolve(s, x=s.x + 1))


@frozen
class Limited(Steady):
    @timeout(limit=lambda self, s: s.x < 2 and coin() == 1)
    def tick(self, s: Local) -> Outcomes:
        return Outcome(evolve(s, x=s.x + 1))


@frozen
class Replying(Steady):
    def reply(self, s: Local) -> int:
        return coin()


@frozen
class Seen(Steady):
    def view(self, s: Local) -> Any:
        return evolve(s, x=coin())


@frozen
class First(Steady):
    """Takes the first of a set, which is another in each run of Python."""

    def count(self, s: Local) -> int:
        return next(iter(s.heard)).number if s.heard else s.x + 1


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "name"),
    [
        (Counting, "Steady.tick"),
        (Clock, "Steady.tick"),
        (Starting, "Starting.initial"),
        (Guarded, "the guard of tick"),
        (Limited, "the limit of tick"),
        (Replying, "Replying.reply"),
        (Seen, "Seen.view"),
        (Identity, "Steady.tick"),
    ],
)
def test_every_part_that_is_left_to_chance_is_found_out(model: Any, name: str) -> None:
    for _ in range(TIMES):
        message = said(model())
        assert "is not deterministic" in message or "the identity of a value" in message
        assert name in message


@frozen
class Seldom(Steady):
    """One of a million answers is another one."""

    def count(self, s: Local) -> int:
        return s.x + 1 + (random.randrange(1_000_000) == 0)


@frozen
class Daily(Steady):
    def count(self, s: Local) -> int:
        return s.x + 1 + (int(time.time()) // 86_400 % 2)


@frozen
class Today(Steady):
    def initial(self, id: Id) -> Any:
        return Local(id, x=datetime.now().year % 2)


@pytest.mark.parametrize(
    ("model", "message"),
    [
        (Seldom, "Steady.tick is not deterministic: it draws random numbers"),
        (Daily, "Steady.tick is not deterministic: it reads a clock (time.time)"),
        (Today, "Today.initial is not deterministic: it reads a clock (datetime.datetime.now)"),
    ],
)
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_chance_that_does_not_show_is_found_out(model: Any, message: str, engine: Any) -> None:
    assert message in said(model(), engine=engine, states=1_000)


@frozen
class Seeded(Steady):
    """Draws the same numbers each time, and logs, which needs a clock."""

    def count(self, s: Local) -> int:
        logging.getLogger("model").error("counts")
        return s.x + Random(s.x).randint(1, 2)


def test_numbers_that_follow_from_the_arguments_are_left_alone() -> None:
    assert said(Seeded()) == ""


@pytest.mark.parametrize("turn", [2, 7, 20, 40])
def test_a_handler_that_turns_after_some_calls_is_found_out(turn: int) -> None:
    """Also where it turns between two calls that are compared at once."""
    calls = count()

    @frozen
    class Late(Steady):
        def count(self, s: Local) -> int:
            return 1 if next(calls) < turn else 2

    assert "Steady.tick is not deterministic" in said(Late())


def test_a_handler_that_takes_the_first_of_a_set_is_found_out() -> None:
    message = said(First(), states=10_000)
    assert (
        "test_determinism.py:" in message and "order in which Python iterates over a set" in message
    )


def drawn(views: Any) -> bool:
    """Somebody has luck."""
    return coin() == 1


@history(0)
def luck(seen: int, before: Any, after: Any) -> int:
    return coin()


@invariant(folds=[luck])
def lucky(views: Any, seen: int) -> bool:
    """All is well."""
    return True


@pytest.mark.parametrize("prop", [invariant()(drawn), lucky])
def test_properties_and_histories_are_asked_again_too(prop: Property) -> None:
    for _ in range(TIMES):
        assert "is not deterministic" in said(Steady(), prop)


@frozen
class Told(Steady):
    """Handles later messages at random, but not the first ones."""

    nodes: int = 5

    @upon(Note)
    def note(self, s: Local, msg: Note, src: Id) -> Outcomes:
        chance = coin() if next(NUMBERS) > 20 else 1
        return Outcome(evolve(s, heard=s.heard | {src}, x=min(s.x + chance, 3)))


def test_the_table_engine_keeps_a_sample_of_its_calls_for_confirmation(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A handler is run twice at first, and then but now and then."""
    monkeypatch.setattr("splitbrain.semantics.calls.invoke.DOUBLE_RUNS", 0)
    monkeypatch.setattr("splitbrain.semantics.calls.invoke.SAMPLED", 1 << 60)
    assert "Told.note is not deterministic" in said(Told(), engine="table", states=10_000)


def test_the_share_that_is_kept_is_even_and_bounded() -> None:
    call = MemoisedCall("x", str)
    for number in range(100_000):
        call.once(number)
    kept = [number for number, _ in call.sampled]
    assert call.SAMPLES // 2 <= len(kept) <= call.SAMPLES
    gaps = {b - a for a, b in pairwise(kept)}
    assert max(gaps) <= 2 * min(gaps) and kept[0] < 100 and kept[-1] > 99_900


@invariant()
def nobody_counts_to_two(views: Any) -> bool:
    """Nobody counts to 2."""
    return all(s.x < 2 for s in views)


def test_a_run_is_walked_again_before_it_is_shown() -> None:
    plan = Plan(Model("m", Steady), Steady(), world(), (nobody_counts_to_two,))
    run = check(plan).results[0].run
    assert run is not None and len(run) == 3
    walk_again(plan.system(), nobody_counts_to_two, run)
    for wrong, message in (
        ((run[0], run[2]), "step 1 (tick) did not occur on replay"),
        (run[1:], "step 0 (tick) did not occur on replay"),
        (run[:2], "nobody_counts_to_two is not deterministic"),
    ):
        with pytest.raises(ModelError, match=re.escape(message)):
            walk_again(plan.system(), nobody_counts_to_two, wrong)


def test_a_search_that_is_led_astray_is_the_fault_of_the_model(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def astray(task: Any) -> None:
        list(task.system.initial_states())
        raise StopIteration

    monkeypatch.setattr("splitbrain.checks.kinds.search", astray)
    assert "Starting.initial is not deterministic" in said(Starting())
    with pytest.raises(StopIteration):
        said(Steady())


@pytest.mark.release
def test_thousands_of_beginnings_are_not_asked_for_over_and_over() -> None:
    asked = []

    @frozen
    class Wide(Steady):
        nodes: int = 1

        def clusters(self) -> Any:
            asked.append(0)
            for kept in range(4_000):
                yield Cluster([Local(N1, x=2, kept=kept)])

    assert said(Wide(), states=10_000) == ""
    assert len(asked) < 10


def test_a_clock_that_the_garbage_collector_reads_is_not_the_models() -> None:
    """Hypothesis times every collection, which must not count as the model's use of a clock."""
    thresholds = gc.get_threshold()
    gc.callbacks.append(lambda phase, info: time.perf_counter())
    gc.set_threshold(1, 10**6, 10**6)
    try:
        assert said(Steady()) == ""
    finally:
        gc.callbacks.pop()
        gc.set_threshold(*thresholds)
    assert gc.isenabled()
