"""Agendas and outcomes that are built by hand. No search runs."""

from types import SimpleNamespace

from attrs import evolve

from splitbrain import invariant, reachable, recoverable
from splitbrain.checks.agenda import first_agenda
from splitbrain.checks.outcomes import Finished, GaveWay, Refuted
from splitbrain.checks.passing import report_of
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.report import Report, Result, SearchSummary
from splitbrain.checks.revision import revised
from splitbrain.search.api import Counts, Exploration
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.stop_reason import StopReason
from tests.support.toys import Sender

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
#: The reason of a violation whose cycle has a message of a dead node; see `dead_senders_by_reason`.
DEAD = "a dead node keeps sending"
#: The states of each search.
STATES = 10
_RUN = ((None, SimpleNamespace(world=SimpleNamespace(down=frozenset()))),)


def has_arrived(views):
    return any(view.last for view in views)


safe = evolve(invariant(has_arrived), name="safe")
other = evolve(safe, name="other")
witnessed = evolve(reachable(has_arrived), name="witnessed")
conditional = evolve(safe, name="conditional", about=witnessed)
goal = evolve(recoverable(has_arrived), name="goal")


def dead_senders_by_reason(monkeypatch):
    target = "splitbrain.checks.provisional.last_copies._repeats_dead_message"
    monkeypatch.setattr(target, lambda result: result.reason == DEAD)


def agenda_for(*properties, network="bag", crashes=0, **options):
    environment = change_environment(Environment(), {"network": network, "crashes": crashes})
    plan = Plan(None, Sender(messages=1, alike=True), environment, properties)
    return first_agenda(plan.searched(**{"until": "decided", **options}))


def result(prop, verdict=HOLDS, reason="", **facts):
    """It has a run if a search would give it one."""
    has_run = verdict is (HOLDS if prop.kind == "reachable" else VIOLATED)
    return Result(prop, verdict, reason, _RUN if has_run else None, **facts)


def _report(agenda, results, stopped):
    """The report on the next search. A property holds unless `results` has one with its name."""
    job = agenda.next_job()
    search = job.next_search()
    plan = search.narrow(job.current_plan)
    given = {each.property.name: each for each in results}
    found = tuple(evolve(given.get(p.name) or result(p), property=p) for p in search.properties)
    exploration = Exploration(Counts(STATES), stopped and StopReason(stopped), 0, {})
    if stopped == "time":
        exploration = evolve(exploration, stopped=StopReason("time", 1))
    summary = SearchSummary.of(search, exploration, 1, trusted=False)
    return Report(plan, plan.system(), exploration, found, "reference", searches=(summary,))


def _totals(agenda):
    tally = evolve(agenda.tally, states=agenda.tally.states + STATES, work=agenda.tally.work + 1)
    return {"tally": tally, "turns": agenda.next_job().method.turns}


def finished(agenda, *results, stopped=None, **fields):
    return Finished(_report(agenda, results, stopped), **fields, **_totals(agenda))


def finish(agenda, *results, **fields):
    return revised(agenda, finished(agenda, *results, **fields))


def give_way(agenda, *results, **fields):
    return revised(agenda, GaveWay(_report(agenda, results, "large"), **fields, **_totals(agenda)))


def refute(agenda, error):
    return revised(agenda, Refuted(error, **_totals(agenda)))


def purposes(agenda):
    return [job.purpose.value for job in agenda.waiting]


def verdicts(agenda):
    return {each.property.name: each.verdict for each in report_of(agenda).results}
