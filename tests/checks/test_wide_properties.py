"""Properties that see messages, the world or the action of a step, from the check to the replay."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Budget, Environment, Id, Outcome, Protocol, Send, durable, timeout, upon
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.errors import ModelError
from splitbrain.loading.registry import Model
from splitbrain.runs.recording import record, replayed
from splitbrain.runs.rerun import rerun
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import Engine, SearchRequest
from splitbrain.spec.properties import Property, history, invariant, reachable, step
from splitbrain.traces.formats import itf, schedule


@frozen
class Job:
    number: int


@frozen
class Worker:
    id: Id
    done: int = durable(0)


@invariant()
def one_job_at_a_time(messages: Any) -> bool | str:
    """Never are two jobs on their way."""
    return len(messages) < 2 or f"{messages[0].dst} is to do two"


@invariant()
def who_works_is_up(views: Any, world: Any) -> bool | str:
    """Every worker that has done a job is up."""
    return next((f"{v.id} is down" for v in views if v.done and v.id in world.down), True)


@step()
def nobody_boasts(before: Any, after: Any, action: Any) -> bool | str:
    """Nobody boasts, which leads where a claim leads."""
    return action.name != "boast" or f"{action.process} boasts"


@step()
def jobs_arrive_in_order(before: Any, after: Any, action: Any, messages: Any) -> bool | str:
    """No job arrives before the one that was sent before it."""
    if action.kind != "deliver":
        return True
    earlier = [e for e in messages if e.message.number < action.message.number]
    return not earlier or f"{action.process} does {action.message.number} first"


@history(0)
def steps_shown(seen: int, before: Any, after: Any) -> int:
    """How many changes were shown, up to three."""
    return min(seen + (before is not None), 3)


@step(folds=[steps_shown])
def nothing_comes_late(before: Any, after: Any, shown: int) -> bool:
    """After three changes nothing changes any more."""
    return shown < 3


@reachable()
def all_is_done(views: Any, messages: Any) -> bool:
    """All jobs have arrived, and are done."""
    return not messages and all(view.done == 2 for view in views)


PROPERTIES = (
    one_job_at_a_time, who_works_is_up, nobody_boasts, jobs_arrive_in_order, nothing_comes_late,
    all_is_done,
)  # fmt: skip


@frozen
class Jobs(Protocol):
    """n1 sends out two jobs, and each is done on receipt. A worker may also claim to have done one."""

    nodes: int = 2

    properties = PROPERTIES

    def initial(self, id: Id) -> Worker:
        return Worker(id)

    @timeout(when=lambda s: s.id.number == 1 and s.done < 2)
    def send(self, s: Worker) -> Any:
        return Outcome(evolve(s, done=s.done + 1), [Send(Id("n", 2), Job(s.done + 1))])

    @timeout(when=lambda s: s.id.number == 2 and s.done < 2)
    def claim(self, s: Worker) -> Any:
        return Outcome(evolve(s, done=s.done + 1))

    @timeout(when=lambda s: s.id.number == 2 and s.done < 2)
    def boast(self, s: Worker) -> Any:
        return self.claim(s)

    @upon(Job)
    def job(self, s: Worker, msg: Job) -> Any:
        return Outcome(evolve(s, done=max(s.done, msg.number)))


#: How many steps each takes, worked out by hand.
STEPS = dict(zip(PROPERTIES, (2, 2, 1, 3, 4, 4), strict=True))


def checked(prop: Property, engine: Engine) -> Report:
    world = Environment(budget=Budget(crashes=1))
    return check(Plan(Model("jobs", Jobs), Jobs(), world, (prop,), SearchRequest(engine=engine)))


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize("prop", PROPERTIES, ids=lambda prop: prop.name)
def test_each_is_decided_in_as_few_steps_as_can_be(prop: Property, engine: Engine) -> None:
    report = checked(prop, engine)
    (result,) = report.results
    expected = Verdict.HOLDS if prop is all_is_done else Verdict.VIOLATED
    assert result.verdict is expected
    assert result.run is not None
    assert len(result.run) - 1 == STEPS[prop]
    trace = record(report, result)
    model = report.plan.model
    assert replayed(itf.load(itf.dump(trace)), model).ok
    assert rerun(schedule.load(schedule.dump(trace)), model).outcome.ok


def test_the_trace_has_the_violating_action_among_several_to_one_state() -> None:
    report = checked(nobody_boasts, "table")
    run = report.results[0].run
    assert run is not None
    assert run[-1][0].name == "boast"
    assert report.results[0].reason == "n2 boasts"


def test_only_steps_have_actions() -> None:
    def wrong(views: Any, action: Any) -> bool:
        """Nothing."""
        return True

    with pytest.raises(ModelError, match="only a @step property has one"):
        invariant()(wrong)
