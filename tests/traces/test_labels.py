"""The labels of a run in which processes have roles, or an event has several outcomes."""

from io import StringIO
from typing import Any

from attrs import evolve, frozen
from rich.console import Console

from splitbrain import Environment, Id, Outcome, Outcomes, Send, reachable, upon
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.loading.registry import Model
from splitbrain.runs.recording import record
from splitbrain.runs.rerun import rerun
from splitbrain.traces.formats import itf, schedule
from splitbrain.traces.naming import rename, role_names
from splitbrain.traces.text.trace_text import trace_text, whole_trace
from splitbrain.traces.trace import Trace
from splitbrain.traces.wording.story import story
from tests.support.desk import Answer, Ask, Desk, Server


@reachable()
def somebody_is_refused(views: Any) -> bool:
    """The server refuses somebody."""
    return any(getattr(view, "asked", 0) == 9 for view in views)


@frozen
class Choosing(Desk):
    """The server may refuse whoever asks."""

    properties = (somebody_is_refused,)

    @upon(Ask)
    def answer(self, s: Server, msg: Ask, src: Id) -> Outcomes:
        return (
            Outcome(s, [Send(src, Answer(1))], label="serves"),
            Outcome(evolve(s, asked=9), label="refuses"),
        )


MODEL = Model("choosing", Choosing)


def refused() -> Trace:
    """The run in which somebody is refused."""
    report = check(Plan(MODEL, Choosing(), Environment(), Choosing.properties))
    return record(report, report.decisive[0])


def test_a_choice_has_the_name_that_the_model_gives_it() -> None:
    trace = refused()
    assert "server 1 Ask [refuses]" in trace_text(trace)
    assert "Ask [refuses]" in [cell.title for cell in story(trace).cells]
    assert itf.load(itf.dump(trace)).steps == trace.steps


def test_a_run_is_found_again_by_the_names_of_its_choices() -> None:
    trace = refused()
    text = schedule.dump(trace)
    assert text.endswith("2  server1 Ask [refuses] ← client1\n")
    found, outcome = rerun(schedule.load(text), MODEL)
    assert found is not None and found.steps == trace.steps, outcome.why
    found, _ = rerun(schedule.load(text.replace("refuses", "serves")), MODEL)
    assert found is not None and found.steps != trace.steps


def test_lanes_are_named_by_role_and_number() -> None:
    trace = refused()
    assert story(trace).lanes == ("client 1", "client 2", "server 1")
    # Hosts have names of their own.
    hosts = {"client1": "web1", "client2": "web2", "server1": "store1"}
    assert story(rename(trace, hosts)).lanes == ("web1", "web2", "store1")
    assert role_names(("tm", "rm1", "rm2")) == {}
    assert role_names(("node1", "node2")) == {}
    # In a column for each process, and one below the other.
    for width in (300, 40):
        console = Console(file=StringIO(), width=width)
        with console.capture() as printed:
            console.print(whole_trace(trace))
        text = printed.get()
        assert "server 1" in text and "server1" not in text
