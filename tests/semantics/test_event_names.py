"""A handler may have the name of a built-in event."""

import pytest
from attrs import evolve

from splitbrain import Outcome, at_rest, check, eventually, meet, request, step, timeout
from splitbrain.errors import ModelError
from splitbrain.semantics.calls.links import unanswered_meetings
from splitbrain.spec.protocol import handlers
from tests.support.counting import Counting, engines, low, variant


def named(name, decorator=timeout, term=lambda: 1, **body):
    def handler(self, s):
        return Outcome(evolve(s, term=term()))

    handler.__name__ = handler.__qualname__ = name
    return variant(**{name: decorator(lambda s: not s.term)(handler)}, **body)(nodes=2)


@at_rest(healed=True)
def level(views):
    """All terms are equal."""
    return len({view.term for view in views}) == 1


@step()
def rising(before, after, action):
    """Only a crash lowers a term."""
    return action.kind == "crash" or all(
        a.term <= b.term for a, b in zip(before, after, strict=True)
    )


@eventually()
def started(views):
    """Some node leaves term 0."""
    return any(view.term for view in views)


@pytest.mark.ci
@engines
def test_a_timer_named_heal_ends_no_partition(engine):
    report = check(named("heal", properties=(level,)), engine=engine, heal="never")
    assert report.verdict.name == "VACUOUS"


@pytest.mark.release
@engines
@pytest.mark.parametrize("prop", [low, rising, started], ids=lambda prop: prop.name)
@pytest.mark.parametrize("decorator", [timeout, request])
@pytest.mark.parametrize(
    ("name", "budget"),
    [("cut", "partitions"), ("crash", "crashes"), ("resume", "pauses"), ("stop", "rollouts")],
)
def test_the_name_of_a_handler_changes_no_count(engine, prop, decorator, name, budget):
    faults = {budget: 1, "requests": int(decorator is request)}
    shared, expected = (
        check(
            named(each, decorator, properties=(prop,)), engine=engine, **faults
        ).report.exploration.counts.coverage
        for each in (name, "other")
    )
    expected[f"{name} ({decorator.__name__})"] = expected.pop("other")
    assert shared == expected


def test_a_name_is_qualified_only_if_the_scope_has_both_events():
    assert check(named("crash")).report.handlers == (["tick", "crash"], [])
    hunt = check(named("crash"), crashes=1, search="hunt", walks=20, workers=1)
    assert hunt.report.handlers == (["tick", "crash (timeout)"], [])


@pytest.mark.ci
@pytest.mark.parametrize("name", ["deliver", "timeout"])
def test_an_error_names_a_timer_that_is_named_like_a_kind(name):
    failure = check(named(name, term=lambda: 1 // 0)).report.exploration.failure
    assert (failure.run[-1][0].kind, failure.run[-1][0].name) == ("timeout", name)
    calls = iter(range(1_000))
    with pytest.raises(ModelError, match=f": {name} is not deterministic"):
        check(named(name, term=lambda: 1 if next(calls) < 4 else 2))


def test_a_lost_reply_does_not_take_the_name_of_a_handler():
    class Pulling(Counting):
        @meet()
        def pull(self, s, t): ...

        @meet(link="round-trip")
        def pull_unanswered(self, s, t): ...

    assert [h.name for h in unanswered_meetings(handlers(Pulling))] == ["pull_unanswered_"]


CRASHING = """
from attrs import frozen
from splitbrain import *
from tests.support.counting import Counting, Node

@invariant()
def all_up(views, world):
    "No node is down."
    return not world.down

@frozen
class Crashing(Counting):
    properties = (all_up,)

    @timeout()
    def crash(self, s):
        return Outcome(Node(s.id, 1))
"""


@pytest.mark.ci
def test_a_stored_trace_distinguishes_a_crash_from_a_timer(command, tmp_path):
    model, trace = tmp_path / "crashing.py", tmp_path / "run.trace"
    model.write_text(CRASHING)
    assert command("check", model, "--crashes", 1, "--out", trace) == 12
    assert trace.read_text().endswith("n1 crash [term 0]\n")
    assert command("check", model, "--from", trace) == 12, command.err
