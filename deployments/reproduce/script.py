"""Translates a counterexample into inputs to apply and milestones to wait for.

An input is a fault, a repair or a request. The servers take the steps between two inputs by
themselves; a change that lasts until the next input is a milestone. The servers are also faster than
a trace, so steps that it omits are prevented by added faults.
"""

from collections.abc import Hashable, Iterable, Iterator
from typing import Any, Literal

from attrs import frozen

from splitbrain.errors import UsageError
from splitbrain.reproduce.counterexample import Counterexample
from splitbrain.reproduce.driver import Driver, Expected
from splitbrain.reproduce.hosts import Link
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.traces.formats.schedule import event_line

FAULTS = ("crash", "disk-lost", "cut", "pause", "terminate", "stop")
REPAIRS = ("restart", "heal", "resume", "ready")


@frozen
class Milestone:
    """A change to wait for."""

    node: str
    change: Literal[
        "leads", "steps down", "follows", "stores", "is in sync", "is out of sync", "has the voters"
    ]
    #: The node that it follows, the key that it stores, or its voters.
    value: str = ""
    #: Nodes that may win the election instead, because nothing distinguishes them.
    rivals: tuple[str, ...] = ()


@frozen
class Step:
    """One model step."""

    number: int
    text: str
    action: Action
    #: A fault, a repair, write, read or command; "" for a server's own step.
    input: str
    milestones: tuple[Milestone, ...] = ()
    #: The added faults in force after the step: blocked links and isolated nodes.
    held: frozenset[Link] = frozenset()
    idle: frozenset[str] = frozenset()
    #: Seconds to wait afterwards, for timeouts that no milestone shows.
    delay: float = 0
    #: The links that are blocked from this step on, as `Driver.silences` requires.
    silenced: frozenset[Link] = frozenset()
    #: The nodes that are first started for this step.
    starts: tuple[str, ...] = ()


@frozen
class Script:
    """The steps that reproduce a counterexample."""

    property: str
    #: Of the initial state.
    leader: Milestone | None
    steps: tuple[Step, ...]
    #: Nodes to start at the end, because the property assumes it or because no step has.
    restarts: tuple[str, ...]
    #: Nodes that stay isolated while the client probes.
    isolated: frozenset[str]


def key_of(number: int) -> str:
    """Return the key that a step writes."""
    return f"step{number}"


def input_of(driver: Driver[Any], action: Action) -> str:
    """Classify an action as `Step.input` does."""
    return action.kind if action.kind in FAULTS + REPAIRS else driver.requests.get(action.name, "")


def links_of(pairs: Iterable[tuple[object, object]]) -> frozenset[Link]:
    """Return pairs of processes as pairs of node names."""
    return frozenset((str(a), str(b)) for a, b in pairs)


def project(driver: Driver[Any], state: ClusterState) -> dict[str, Expected]:
    """Return the observable state of each process that is up."""
    return {
        str(id): driver.expected(memory(local))
        for id, local in zip(driver.model.processes(), state.locals, strict=False)
        if id not in state.world.down
    }


def script_of(example: Counterexample, driver: Driver[Any]) -> Script:
    """Derive the script. Raises UsageError if the trace cannot be staged."""
    _check_stageable(example, driver)
    timeline = _Timeline(example, driver)
    trace = example.trace
    texts = [event_line(step.action, trace.lanes) for step in trace.steps if step.action]
    steps = tuple(
        Step(
            at,
            text,
            action,
            timeline.inputs[at],
            tuple(timeline.milestones(at)),
            timeline.held(at),
            timeline.idle(at) | timeline.seceded(at),
            timeline.delay(at),
            timeline.silenced[at],
            timeline.starts(at),
        )
        for at, (text, action) in enumerate(zip(texts, example.actions, strict=True), 1)
    )
    leaders = (timeline.election(0, n) for n, state in timeline.states[0].items() if state.leads)
    world = example.states[-1].world
    restarts = world.down - world.dead() if "restart" in example.plan.properties[0].after else ()
    absent = {*map(str, restarts), *timeline.unstarted.difference(timeline.actors)}
    restarted = tuple(sorted(absent))
    isolated = timeline.seceded(len(steps))
    return Script(trace.property, next(leaders, None), steps, restarted, isolated)


def _check_stageable(example: Counterexample, driver: Driver[Any]) -> None:
    if example.trace.property not in driver.symptoms:
        raise UsageError(
            f"a client cannot observe {example.trace.property}; record a trace of"
            f" {', '.join(driver.symptoms)}"
        )
    for at, action in enumerate(example.actions, 1):
        if problem := _step_objection(example, driver, at):
            raise UsageError(f"step {at} ({action.name}) cannot be staged: {problem}")
    if problem := driver.objection(example.actions):
        raise UsageError(f"the trace cannot be staged: {problem}")


def _step_objection(example: Counterexample, driver: Driver[Any], at: int) -> str:
    action = example.actions[at - 1]
    before, after = example.states[at - 1 : at + 1]
    if action.kind == "crash" and example.plan.environment.storage == "write-back":
        return "it is a power loss, and a killed process keeps its unsynced writes"
    if action.kind == "ready" and "rejoined" not in driver.gates:
        return "the driver has no readiness probe"
    # "heartbeats" only chooses between two readings of the model's failure detector.
    if before.world != after.world and not (
        input_of(driver, action) or action.kind == "heartbeats"
    ):
        return f"the supported inputs are {', '.join((*FAULTS, *REPAIRS, *driver.requests))}"
    if action.kind == "restart":
        index = example.system.ids.index(action.process)
        old, new = (driver.expected(memory(state.locals[index])) for state in (before, after))
        if old.writes - new.writes:
            return driver.loss_objection(str(action.process))
    return ""


@frozen
class _Write:
    step: int
    writer: str
    id: Hashable


class _Timeline:
    """Looks ahead in a counterexample. All lists are indexed by step number."""

    def __init__(self, example: Counterexample, driver: Driver[Any]) -> None:
        self.example = example
        self.driver = driver
        self.states = [project(driver, state) for state in example.states]
        self.inputs = ["", *(input_of(driver, action) for action in example.actions)]
        self.actors = ["", *(str(action.process) for action in example.actions)]
        self.last = len(example.actions)
        formed = any(state.leads for state in self.states[0].values())
        self.unstarted = set(driver.nodes() if driver.starts_on_demand and not formed else ())
        locals_ = [
            dict(zip(example.system.ids, map(memory, state.locals), strict=True))
            for state in example.states
        ]
        self.silenced = [frozenset[Link](), *driver.silences(example.actions, locals_)]
        self.writes = [
            _Write(at, node, id)
            for at, node in enumerate(self.actors)
            if self.inputs[at] == "write"
            for id in self.states[at][node].writes - self.states[at - 1][node].writes
        ]

    def phase_end(self, at: int) -> int:
        """Return the last step before the next input."""
        return next((n for n in range(at, self.last) if self.inputs[n + 1]), self.last)

    def starts(self, at: int) -> tuple[str, ...]:
        """Return the node whose first step this is, if it has not been started with the cluster."""
        node = self.actors[at]
        return (node,) if node in self.unstarted and self.actors.index(node) == at else ()

    def holders(self, at: int, write: _Write) -> set[str]:
        return {node for node, state in self.states[at].items() if write.id in state.writes}

    def leads(self, at: int, node: str) -> bool:
        return node in self.states[at] and self.states[at][node].leads

    def milestones(self, at: int) -> Iterator[Milestone]:
        end = self.phase_end(at)
        for node, now in self.states[at].items():
            before = self.states[at - 1].get(node, Expected(False, now.writes, now.follows))
            later = [states[node] for states in self.states[at : end + 1]]
            if all(state.leads != before.leads for state in later):
                yield self.election(at, node) if now.leads else Milestone(node, "steps down")
            if node == str(self.example.states[at].world.rollout.process("terminating")):
                continue  # The server may have exited already.
            if before.leads and all(
                s.leads and s.voters == now.voters != before.voters for s in later
            ):
                yield Milestone(node, "has the voters", " ".join(sorted(now.voters)))
            if now.follows and all(s.follows == now.follows != before.follows for s in later):
                yield Milestone(node, "follows", now.follows)
            # A leader that steps down forgets its in-sync replicas, but removes none.
            if node in self.states[at - 1] and all(s.leads == before.leads for s in later):
                yield from self.sync_changes(at, before, later)
            copied = frozenset.intersection(*(state.writes for state in later)) - before.writes
            for write in self.writes:
                if write.id in copied and write.step < at and node not in self.lagging(at, write):
                    yield Milestone(node, "stores", key_of(write.step))

    def sync_changes(self, at: int, before: Expected, later: list[Expected]) -> Iterator[Milestone]:
        """A replica that a silenced link removes is awaited even if it soon returns."""
        for node in sorted(before.in_sync - later[0].in_sync):
            silenced = any(node in link for link in self.silenced[at])
            if silenced or all(node not in state.in_sync for state in later):
                yield Milestone(node, "is out of sync")
        for node in sorted(later[0].in_sync - before.in_sync):
            if all(node in state.in_sync for state in later):
                yield Milestone(node, "is in sync")

    def election(self, at: int, node: str) -> Milestone:
        rivals = (other for other in self.driver.data_nodes() if self.equivalent(at, node, other))
        return Milestone(node, "leads", rivals=tuple(rivals))

    def equivalent(self, at: int, node: str, other: str) -> bool:
        """Whether two nodes have the same settings and data, and no fault separates them."""
        states = self.states[at]
        world = self.example.states[at].world
        if other not in states or states[other].leads or other in map(str, world.paused):
            return False
        swap = {node: other, other: node}
        blocked = links_of(world.blocked)
        return (
            self.driver.profile(node) == self.driver.profile(other)
            and states[node].writes == states[other].writes
            and not any(self.leads(n, other) for n in range(at))
            and blocked == {(swap.get(a, a), swap.get(b, b)) for a, b in blocked}
        )

    def lagging(self, at: int, write: _Write) -> set[str]:
        """Return the nodes that must not receive a write before the next input."""
        since = range(write.step, at + 1)
        if not since or not all(self.leads(n, write.writer) for n in since):
            return set()
        nodes = set(self.driver.data_nodes()) - {write.writer}
        end = self.phase_end(at)
        reads = [n for n in range(write.step, self.last + 1) if self.inputs[n] == "read"]
        if reads:
            # Only readers have to lag; the others may be needed for the acknowledgement.
            return nodes & {self.actors[n] for n in reads if n > at}
        reached = (self.holders(n, write) for n in range(write.step, end + 1))
        return nodes.difference(*reached) & self.states[at].keys()

    def held(self, at: int) -> frozenset[Link]:
        links = {
            (source, node)
            for write in self.writes
            for node in self.lagging(at, write)
            for source in (self.holders(self.phase_end(at), write) | {write.writer}) - {node}
        }
        if self.inputs[at] in FAULTS and at < self.last and self.inputs[at + 1] in FAULTS:
            links |= self.held(at - 1)
        return frozenset(links) - links_of(self.example.states[at].world.blocked)

    def idle(self, at: int) -> frozenset[str]:
        """Return the nodes whose copy of a write would win an election that they miss in the trace."""
        active = {str(id) for a in self.example.actions[at - 1 :] for id in (a.process, a.peer)}
        idle: set[str] = set()
        for write in self.writes:
            crashed = any(write.writer not in states for states in self.states[write.step : at + 1])
            lacking = self.states[-1].keys() - self.holders(self.last, write) - {write.writer}
            if crashed and any(self.leads(self.last, node) for node in lacking):
                idle |= self.holders(at, write) - active
        return frozenset(idle)

    def seceded(self, at: int) -> frozenset[str]:
        """Return the nodes that restart and become a second leader without contacting any peer.

        The first message would end that state, so only an invariant may be observed this way.
        """
        leaders = {node for node in self.states[-1] if self.leads(self.last, node)}
        if len(leaders) < 2 or self.example.plan.properties[0].kind != "invariant":
            return frozenset()
        restarts = {self.actors[n]: n for n in range(at + 1) if self.inputs[n] == "restart"}
        return frozenset(
            node
            for node in leaders & restarts.keys()
            if not any(node in _correspondents(a) for a in self.example.actions[restarts[node] :])
        )

    def delay(self, at: int) -> float:
        """Return the time for a long timeout, or for quiescence if the next input finds that."""
        before, after = self.example.states[at - 1 : at + 1]
        if self.inputs[at] or self.phase_end(at) == self.last:
            return 0
        changes = zip(map(memory, before.locals), map(memory, after.locals), strict=True)
        seconds = max(self.driver.duration(old, new) for old, new in changes)
        disturbed = any(input in FAULTS for input in self.inputs[:at])
        if disturbed and self.inputs[at + 1] and self.example.system.at_rest(after):
            return max(seconds, self.driver.settle)
        return seconds


def _correspondents(action: Action) -> set[str]:
    other = action.envelope.src if action.envelope else action.peer
    return {str(action.process), str(other)} if other else set()
