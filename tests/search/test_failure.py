"""A model that fails: both engines come to the same failure by the same shortest run."""

import json
from pathlib import Path
from typing import Any, get_args

import pytest
from attrs import evolve, frozen
from hypothesis import strategies as st

from splitbrain import (
    Budget,
    Envelope,
    Environment,
    Id,
    Outcome,
    Protocol,
    Send,
    poll,
    request,
    timeout,
    upon,
)
from splitbrain.errors import ModelError
from splitbrain.search.api import Limits
from splitbrain.search.request import Until
from splitbrain.spec.properties import at_rest, history, invariant, reachable, step
from splitbrain.table.search import expansion
from splitbrain.traces.formats import itf
from splitbrain.traces.plain import MODEL_ERROR
from tests.support.cli_samples import Command, write_model
from tests.support.strategies import FEW, NUMBERS, drawn_from, environments
from tests.support.table_samples import (
    ALL,
    Drawn,
    Local,
    Question,
    Seen,
    assert_agreement,
    not_all_at_two,
    told,
)
from tests.tiers.markers import iterations

LINES = Path(__file__).read_text().splitlines()
#: The parts of a model that may fail.
PARTS = ("handler", "guard", "limit", "reply", "view", "answer", "destination")


def breaks(s: Any, part: str) -> None:
    """Fail if the model is told to, in a local state that takes some steps to reach."""
    if part == Faulty.part and s.value == 2 and s.memory == 1:
        raise ValueError(f"the {part} of {s.id} fails")


@frozen
class Faulty(Drawn):
    """As drawn, but one part of it fails."""

    part = ""

    def _drawn(self, part: int, s: Local, src: Id | None, *event: Any) -> Any:
        breaks(s, "handler")
        outcomes = super()._drawn(part, s, src, *event)
        if Faulty.part == "answer" and s.value == 2:
            return 0
        if Faulty.part == "destination" and s.value == 2:
            return tuple(evolve(o, sends=[Send(Id("m", 1), s.value)]) for o in outcomes)
        return outcomes

    @timeout(when=lambda s: breaks(s, "guard") or s.value < 3, limit=lambda self, s: s.fuel > 1)
    def wake(self, s: Local) -> Any:
        return self._drawn(2, s, None, "wake")

    @request(when=lambda s: breaks(s, "guard") or s.value > 0)
    def write(self, s: Local) -> Any:
        return self._drawn(5, s, None, "write")

    def answer(self, s: Local) -> Any:
        breaks(s, "reply")
        return None if s.value == 1 else (s.value, s.friend)

    @poll(reply=answer, limit=lambda self, s: breaks(s, "limit") or s.fuel > 0)
    def ask(self, s: Local, replies: dict[Id, Any]) -> Any:
        told = sorted((value, friend == s.id) for value, friend in replies.values())
        return self._drawn(4, s, None, "ask", told)

    def view(self, s: Local) -> Seen:
        breaks(s, "view")
        return super().view(s)


@invariant()
def speaks(views: Any) -> bool:
    """Does not speak of two processes at 2."""
    if sum(v.value == 2 for v in views) > 1:
        raise ValueError("two")
    return True


@step()
def compares(before: Any, after: Any) -> bool:
    """Raises if a value falls by two."""
    return all(
        1 // (2 - old.value + new.value) >= 0 for old, new in zip(before, after, strict=True)
    )


@history(0)
def falls(seen: int, before: Any, after: Any) -> int:
    """Fails where a value that was 2 becomes 1."""
    return 1 // (0 if before and (before.value, after.value) == (2, 1) else 1)


@reachable(folds=[falls])
def remembered(views: Any, fallen: int) -> bool:
    """Something is remembered."""
    return fallen > 2


FRAIL = (*ALL, speaks, compares, remembered)


def compare(
    model: Any,
    part: str,
    environment: Any,
    properties: Any,
    search: Any,
    workers: int,
    until: Until,
) -> None:
    question = Question(
        model, environment, tuple(p for p in FRAIL if p in properties), search,
        Limits(states=300, walks=10, depth=20 if search == "random" else None),
        workers=workers if search == "bfs" else 1, until=until,
    )  # fmt: skip
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Faulty, "part", part)
        patch.setattr(expansion, "LEAST", 1 if workers > 1 else 64)
        tables, reference = told(question.tables()), told(question.reference())
    if search != "bfs" and reference["failure"]:
        # The engines count different parts of the last state, but their results are equal.
        tables, reference = (
            {name: answer[name] for name in ("failure", "runs", "decided", "verdicts")}
            for answer in (tables, reference)
        )
    assert tables == reference


@pytest.mark.parametrize("many", iterations(FEW, release=50, soak=500))
def test_both_engines_fail_alike(many: int) -> None:
    drawn_from(
        many,
        compare,
        st.builds(Faulty, seed=NUMBERS, nodes=st.integers(2, 3), fuel=st.integers(1, 2)),
        st.sampled_from(("", *PARTS)),
        environments(),
        st.sets(st.sampled_from(FRAIL), max_size=3),
        st.sampled_from(("bfs", "bfs", "dfs", "random")),
        st.integers(1, 2),
        st.sampled_from(get_args(Until)),
    )


def test_a_state_on_which_the_model_fails_decides_nothing() -> None:
    """Whichever property was asked first: without a run nobody could tell what broke the other one."""
    model = Faulty(seed=29075, nodes=2, fuel=2)
    question = Question(model, Environment(detector="perfect"), (not_all_at_two, speaks))
    for answer in (question.tables(), question.reference()):
        assert answer[0].failure and not answer[1].decided


def test_a_history_may_fail_where_something_else_would_fail_too() -> None:
    """Which event it was told of is found by taking all steps of that state, and one of them fails."""
    environment = Environment(
        cuts=("intersecting", "one-way", "symmetric"),
        budget=Budget(partitions=2, duplicates=1, expiries=1),
    )
    asked = {prop for prop in FRAIL if prop.name in ("remembered", "quiet_when_healed")}
    compare(
        Faulty(seed=4096, nodes=2, fuel=2), "limit", environment, asked, "random", 2, "explored"
    )


# -- error reports ----------------------------------------------------------------------------------


@frozen
class Ask:
    pass


@frozen
class Desk:
    id: Id
    holder: Id | None = None
    asked: bool = False


@invariant()
def quiet(views: Any) -> bool:
    """Nothing is wrong."""
    return True


@frozen
class Lock(Protocol):
    """n1 lends a lock to whoever asks, and does not expect a second to ask."""

    properties = (quiet,)

    def initial(self, id: Id) -> Desk:
        return Desk(id)

    @timeout(when=lambda s: s.id.number > 1 and not s.asked)
    def want(self, s: Desk) -> Outcome:
        return Outcome(evolve(s, asked=True), [Send(Id("n", 1), Ask())])

    @upon(Ask)
    def ask(self, s: Desk, msg: Ask, src: Id) -> Outcome:
        if s.holder is not None:
            raise ValueError
        return Outcome(evolve(s, holder=src))


def test_a_failure_ends_with_the_event_that_fails() -> None:
    """The shortest run: two ask, the first is served, the second finds the lock lent."""
    failure = Question(Lock(), Environment(), (quiet,)).reference()[0].failure
    assert failure is not None
    names = [f"{action.name} {action.process}" for action, _ in failure.run[1:]]
    assert names == ["want n2", "Ask n1", "want n3", "Ask n1"]
    last, state = failure.run[-1]
    assert state == failure.run[-2][1]
    assert last.envelope == Envelope(Id("n", 3), Id("n", 1), Ask())
    # An exception without a message is told by the line that raised it.
    assert last.note == failure.what == "Lock.ask raised ValueError: raise ValueError"
    line = 1 + next(i for i, text in enumerate(LINES) if text == "            raise ValueError")
    assert failure.place == f"{__file__}:{line}"
    assert "called with Desk(id=n1, holder=n2, asked=False), Ask(), n3" in failure.message


def test_a_failure_before_the_initial_state_has_no_run() -> None:
    @frozen
    class Stillborn(Lock):
        def initial(self, id: Id) -> Desk:
            raise ValueError("no beginning")

    for search in ("bfs", "dfs", "random"):
        question = Question(Stillborn(), Environment(), (quiet,), search)  # type: ignore[arg-type]
        for answer in (question.reference, question.tables):
            with pytest.raises(ModelError, match="no beginning"):
                answer()


def test_beyond_the_bound_of_the_scope_nothing_fails() -> None:
    """Whether a state is at rest is asked without limits. A failure beyond a limit is never reached,
    but an event is enabled, so that state is not quiescent."""

    @frozen
    class Bounded(Lock):
        @timeout(when=lambda s: s.id.number > 1, limit=lambda self, s: not s.asked)
        def want(self, s: Desk) -> Outcome:
            if s.asked:
                raise ValueError("asked twice")
            return Outcome(evolve(s, asked=True))

    @at_rest()
    def rests(views: Any) -> bool:
        """Never rests."""
        return False

    question = Question(Bounded(), Environment(), (rests,))
    assert_agreement(question)
    exploration, monitor = question.tables()
    assert exploration.complete and exploration.failure is None and not monitor.decided


# -- the command line -------------------------------------------------------------------------------

PASS_ON = 'return Outcome(s, [Send(after, Token())], note="holds the token")'
LATE = (PASS_ON, f"assert s.id.number < 3\n        {PASS_ON}")
BLIND = ("leads=s.holds, term=1", "leads=s.holds, term=1 + 0 // (3 - s.id.number * s.passed)")
MUTE = (
    ("@frozen\nclass Ring(", "{}\n@frozen\nclass Ring("),
    ("return (one_leader,)", "return (speaks,)"),
)
PROPERTY = """\
from splitbrain.spec.properties import history, invariant
@invariant()
def speaks(views):
    'Fails where n3 leads.'
    return 1 // (1 - views[2].leads) > 0
"""
HISTORY = """\
from splitbrain.spec.properties import history, invariant
@history(0)
def seen(seen, before, after):
    return 1 // (1 - (after.leads and after.id.number == 3))
@invariant(folds=[seen])
def speaks(views, seen):
    'Says nothing.'
    return True
"""


def mute(text: str) -> tuple[tuple[str, str], ...]:
    """The changes that give the model this property."""
    return tuple((old, new.replace("{}", text)) for old, new in MUTE)


@pytest.mark.parametrize(
    ("changes", "steps", "what", "kind"),
    [
        ([LATE], 5, "pass_on raised AssertionError: assert s.id.number < 3", "timeout"),
        ([BLIND], 6, "Ring.view raised ZeroDivisionError", "view"),
        (mute(PROPERTY), 5, "property speaks raised ZeroDivisionError", "property"),
        (mute(HISTORY), 4, "seen raised ZeroDivisionError", "history"),
    ],
    ids=["handler", "view", "property", "history"],
)
def test_a_failure_is_shown_written_and_replayed(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch,
    changes: Any, steps: int, what: str, kind: str,
) -> None:  # fmt: skip
    monkeypatch.setenv("COLUMNS", "300")
    command, stored, picture = Command(capsys), tmp_path / "x.json", tmp_path / "x.svg"
    ring = write_model(tmp_path, *changes)
    schedule = tmp_path / "x.trace"
    assert command("check", ring, "--out", stored, "--out", picture, "--out", schedule) == 75
    assert command.out.count(what.removeprefix("property ")) == 1
    assert what in command.out
    assert f"shortest trace to an error in the model: {steps} steps" in command.out
    assert "raised" in picture.read_text()
    trace = itf.read(stored)
    assert trace.property == MODEL_ERROR
    last = trace.steps[-1].action
    assert last and last.kind == kind
    assert kind != "history" or (last.name, last.process) == ("Token", "n3")
    assert trace.culprits == (() if last.process is None else (last.process,))
    assert command("replay", stored, "--model", ring) == 0
    assert command("replay", schedule, "--model", ring, "--out", tmp_path / "again.json") == 0
    assert (tmp_path / "again.json").read_text() == stored.read_text()
    # One that is cut short does not come to it, and of a repaired model the last step is no failure.
    whole = stored.read_text()
    stored.write_text(itf.dump(evolve(trace, steps=(*trace.steps[:-2], trace.steps[-1]))))
    assert command("replay", stored, "--model", ring) == 30
    stored.write_text(whole)
    if kind in ("timeout", "view"):
        for file in (stored, schedule):
            assert command("replay", file, "--model", write_model(tmp_path)) == 30
            assert "the model does not fail at this step" in command.out


@pytest.mark.parametrize("option", ["--verbose", "--deep"])
def test_an_error_is_printed_once(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, option: str
) -> None:
    command = Command(capsys)
    assert command("check", write_model(tmp_path, LATE), option) == 75
    assert command.out.count("AssertionError") == 1


def test_json_reports_a_failure_like_any_error(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    command = Command(capsys)
    assert command("check", write_model(tmp_path, LATE), "--json") == 75
    told = json.loads(command.out)
    assert told["error"]["file"].endswith("ring.py") and told["error"]["line"]
    failed = told["properties"][-1]
    assert (failed["name"], failed["kind"], failed["verdict"]) == (MODEL_ERROR, "error", "violated")
    assert failed["trace_length"] == told["depth"] + 1
