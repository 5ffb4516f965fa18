"""Shows how to exempt a goal that fails because a node stays down, cut off or paused."""

from collections.abc import Generator, Iterator

from splitbrain.checks.diagnosis.decorators import declaring_decorator
from splitbrain.checks.diagnosis.lagging_nodes import node_exemption
from splitbrain.checks.diagnosis.walks import finish
from splitbrain.checks.read_names import names_read
from splitbrain.checks.report import Report, Result
from splitbrain.search.graphs import breadth_first
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.conflicts import ConflictTest
from splitbrain.semantics.excuses import SidesExcuse
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.majority import Quorum, asks_for_progress, lacks_voters
from splitbrain.spec.properties import Property, Situation
from splitbrain.spec.protocol import Protocol

#: The states in which the goal is sought without the outage. Few, because the report waits for it.
_MAX_STATES = 300
#: The kinds of goals that a run must meet in its last state, if it has one.
_FINAL_KINDS = ("at_rest", "eventually_always", "infinitely_often")
_SAYS_NOTHING = (
    '"Holds" then says nothing about a cluster in such an outage, even if a majority works.'
    " Keep a rule of safety, such as at most one leader, in a property of its own."
)


def outage_exemption(
    report: Report, result: Result, *, tries_restarts: bool = False
) -> Iterator[str]:
    """The advice for one result, if it applies. Code is on indented lines of its own.

    tries_restarts: whether other searches of the check restart a crashed node.
    """
    prop = result.property
    plan = report.plan
    is_suspected = prop.tests_retries and result.bounds
    if not (result.verdict is Verdict.VIOLATED or is_suspected) or not asks_for_progress(prop):
        return
    if plan.lacks_detector:
        # The verdict names that likelier cause.
        return
    if lines := node_exemption(report, result):
        yield from lines
        return
    # The form that needs a majority has other arguments than the function that the author edits.
    prop = prop.declared
    name = prop.name
    # A shipped property of quiescent states is mostly one of safety, which no outage excuses.
    if prop.is_shipped and (is_shipped(type(plan.protocol)) or not prop.is_progress):
        return
    system = result.system or report.system
    if _is_conflict(system, result):
        yield (
            f"No majority works at the end of the run of {name}. That does not excuse it, because the"
            " nodes conflict or are in a state that it forbids, and do not merely lack progress. If"
            " one side has only not learnt something yet, compare just the nodes that have."
        )
        return
    if prop.holds and not prop.is_shipped:
        # The author has said when it is required.
        return
    if not _is_due_to_outage(system, result):
        return
    assert result.run
    _, last = result.run[-1]
    if _do_sides_conflict(system, prop, last):
        yield (
            f"{name} is true of each side of the partition, but not of both together. That is a"
            " conflict, which an exemption would hide."
        )
        return
    outages = "down, cut off or paused"
    is_about_running_nodes = bool(
        names_read(prop, {*map(type, system.views(last))}) & {"up", "down"}
    )
    if is_about_running_nodes:
        if not (last.world.blocked or last.world.paused):
            return
        outages = "cut off or paused"
    elif last.world.dead() and not (tries_restarts or plan.environment.budget.restarts):
        yield (
            f"{name} fails while a node is down, and no node restarts in this scope. If it is"
            " required only of running nodes, skip those in world.down. If it is required only"
            " after a restart, allow one with --restarts 1."
        )
        return
    yield f"{name} fails while a node is {outages}, and such an outage need never end."
    if is_about_running_nodes or prop.is_shipped:
        # "Every correct process decides" says nothing if `holds=` exempts each crash. An exemption
        # inside the function would hide the run from every later report.
        yield "If the model need not survive that, declare a known limit, as a deep check shows."
    else:
        yield from _declaration(plan.protocol, prop, system.situation(last))


def _declaration(protocol: Protocol, prop: Property, world: Situation) -> Iterator[str]:
    """The declaration that excuses this outage, and as few others as possible."""
    if not lacks_voters(protocol) and Quorum.of_voters(protocol).is_lost(world):
        yield "If it needs a majority, write:"
        yield f"    {declaring_decorator(prop, 'with-majority')}"
        return
    yield "If it is not required during one, write:"
    yield f"    {declaring_decorator(prop, 'with-all-nodes')}"
    yield _SAYS_NOTHING


def _is_conflict(system: System, result: Result) -> bool:
    """Without a majority, only a conflict is reported, and the exemption would hide it."""
    excuse = result.property.excuse
    if not (isinstance(excuse, SidesExcuse) and result.run):
        return False
    _, last = result.run[-1]
    return excuse.may_apply(system.situation(last))


def _do_sides_conflict(system: System, prop: Property, state: ClusterState) -> bool:
    if not system.subject.has_plain_states:
        return False
    seen = Monitor(system, (), system.folds).observation(prop, state)
    return ConflictTest(prop, system.protocol).is_between_sides(seen)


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
