"""Says in which outage a goal has failed.

It advises no exemption. A node that lags and a node that is wrong can look alike in one run, and every
exemption also removes runs that the report has not seen.
"""

from collections.abc import Generator, Iterable

from splitbrain.checks.cheap_walks import finish
from splitbrain.checks.report import Report, Result
from splitbrain.search.graphs import breadth_first
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.claims.majority import asks_for_progress
from splitbrain.spec.properties import Property, Situation
from splitbrain.traces.wording.scope import listed

#: The states in which the goal is sought without the outage. Few, because the report waits for it.
_MAX_STATES = 300
#: The kinds of goals that a run must meet in its last state, if it has one.
_FINAL_KINDS = ("at_rest", "eventually_always", "infinitely_often")
_SECTION = (
    "Such an outage need never end. Before you require less of the model, read"
    ' "Goals during an outage" in docs/authors/properties.md.'
)


def outage_remarks(results: Iterable[tuple[Report, Result]]) -> list[str]:
    """A sentence for each goal that fails in a lasting outage, and then the section of the manual."""
    remarks = [_remark(report, result) for report, result in results]
    distinct = [*dict.fromkeys(filter(None, remarks))]
    return [*distinct, _SECTION] if distinct else []


def _remark(report: Report, result: Result) -> str:
    prop = result.property.declared
    is_suspected = result.bounds and (result.property.tests_retries or prop.kind == "at_rest")
    if not (result.run and asks_for_progress(prop)):
        return ""
    if not (result.verdict is Verdict.VIOLATED or is_suspected):
        return ""
    if report.plan.lacks_detector:
        # The verdict names that likelier cause.
        return ""
    # A shipped property of quiescent states is mostly one of safety, which no outage excuses.
    if prop.is_shipped and (is_shipped(type(report.plan.protocol)) or not prop.is_progress):
        return ""
    system = result.system or report.system
    if not _is_due_to_outage(system, result):
        return ""
    _, last = result.run[-1]
    world = system.situation(last)
    if world == Situation():
        return ""
    verb = "may fail" if is_suspected else "fails"
    remark = f"{prop.name} {verb} while {_outage_text(world)}."
    excuse = result.property.excuse
    if excuse and excuse.may_apply(world):
        remark += (
            " The lack of a majority does not exempt it, because the nodes conflict or are in a state"
            " that it forbids."
        )
    return remark


def _outage_text(world: Situation) -> str:
    """The faults in effect, as in "n1 and n2 are down and the network is partitioned"."""
    clauses = []
    for ids, word in ((world.down, "down"), (world.paused, "paused")):
        if ids:
            verb = "is" if len(ids) == 1 else "are"
            clauses.append(f"{listed([str(id) for id in sorted(ids)])} {verb} {word}")
    if world.cut:
        clauses.append("the network is partitioned")
    return listed(clauses)


def _is_due_to_outage(system: System, result: Result) -> bool:
    """Whether the run ends in a lasting outage, before which the goal was not yet lost."""
    states = [state for _, state in result.run or ()]
    healthy = [at for at, state in enumerate(states) if system.situation(state) == Situation()]
    end = len(states) - 1
    if result.lasso and result.lasso.loop is not None:
        end = result.lasso.loop
    if not healthy or healthy[-1] >= end:
        return False
    # A crash may be in a counterexample only because it ends the run sooner.
    return not finish(_is_lost(system, result.property, states[healthy[-1]]))


def _is_lost(system: System, prop: Property, start: ClusterState) -> Generator[None, None, bool]:
    """Return whether the runs from a state are known to miss the goal without further faults."""
    states = list[ClusterState]()
    resting = []
    for path, is_new in breadth_first([start], lambda path: system.fault_free_steps(path.state)):
        yield
        if not is_new:
            continue
        if len(states) == _MAX_STATES:
            return False
        states.append(path.state)
        if prop.kind in _FINAL_KINDS and system.at_rest(path.state):
            resting.append(path.state)
    monitor = Monitor(system, [prop], system.folds)
    return not any(monitor.value(prop, state) is True for state in resting or states)
